package io.quorate.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.testing.MemberProcess;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the examples in {@code docs/using/embedded.md} work. */
class EmbeddedDocsIT {
  private static final Path PAGE = Path.of("docs/using/embedded.md");

  private static List<String> javaBlocks() throws Exception {
    return Pattern.compile("```java\n(.*?)```", Pattern.DOTALL)
        .matcher(Files.readString(PAGE))
        .results()
        .map(match -> match.group(1))
        .toList();
  }

  @Test
  void documentedTestMatchesLeaderTest() throws Exception {
    assertThat(Files.readString(Path.of("src/test/java/io/quorate/junit/LeaderTest.java")))
        .endsWith(javaBlocks().getFirst());
  }

  /** {@code tools/compat/maven/run} runs that test. */
  @Test
  void documentedSpringBootTestMatchesTheSampleApplications() throws Exception {
    Path test = Path.of("tools/compat/maven/program/src/test/java/shop/ShopTest.java");

    assertThat(Files.readString(test)).endsWith(javaBlocks().get(1));
  }

  /** The class path has only the embedded jar and the ZooKeeper client, and no Spring. */
  @Test
  void documentedProgramRuns(@TempDir Path directory) throws Exception {
    Path program = directory.resolve("Program.java");
    Files.writeString(program, javaBlocks().getLast());
    Path output = directory.resolve("output");
    String clientClassPath =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(
                entry ->
                    entry.matches(".*/(zookeeper|zookeeper-jute|slf4j-api|netty-[a-z-]+)-\\d.*"))
            .collect(Collectors.joining(File.pathSeparator));

    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Xmx256m",
                "-cp",
                MemberProcess.embeddedJar() + File.pathSeparator + clientClassPath,
                program.toString(),
                directory.resolve("data").toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(process.waitFor(120, TimeUnit.SECONDS)).isTrue();
    } finally {
      process.destroyForcibly();
    }

    assertThat(Files.readString(output)).contains("[a, zookeeper]");
    assertThat(process.exitValue()).isZero();
  }
}
