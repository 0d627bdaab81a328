package io.quorate.client;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/**
 * Compiles each README example as a separate file, runs it against a member, and compares its
 * output with the comments after its {@code println} calls. Arguments: the README and the member's
 * address.
 */
public final class Examples {
  private static final Pattern EXAMPLE = Pattern.compile("(?ms)^```java\n(.*?)^```$");
  private static final Pattern PRINTED = Pattern.compile("println\\(.*\\); // (.*)");
  private static final Pattern CLASS = Pattern.compile("class (\\w+)");
  private static final Pattern IMPORT = Pattern.compile("(?m)^import .*$");
  private static final String FAILED = "example failed";
  private static final String MAIN_TEMPLATE =
      """
      import io.quorate.client.*;
      import java.nio.charset.StandardCharsets;
      import java.time.Duration;
      import java.util.List;
      %s

      class Example {
        public static void main(String[] args) throws Exception {
          try (var q = Quorate.connect("http://localhost:8080")) {
      %s
          }
        }
      }
      """;

  private Examples() {}

  public static void main(String[] args) throws Exception {
    Matcher examples = EXAMPLE.matcher(Files.readString(Path.of(args[0])));
    boolean passed = true;
    while (examples.find()) {
      passed &= passes(examples.group(1), args[1]);
    }
    System.exit(passed ? 0 : 1);
  }

  private static boolean passes(String example, String address) throws Exception {
    String code = example.contains("static void main") ? example : toProgram(example);
    Matcher name = CLASS.matcher(code);
    name.find();
    Path directory = Files.createTempDirectory("example");
    Path source = directory.resolve(name.group(1) + ".java");
    Path classes = Files.createDirectory(directory.resolve("classes"));
    try {
      Files.writeString(source, code.replace("http://localhost:8080", address));
      String classPath = System.getProperty("java.class.path");
      int compilerStatus =
          ToolProvider.getSystemJavaCompiler()
              .run(null, null, null, "-d", classes.toString(), "-cp", classPath, source.toString());
      List<String> printed = compilerStatus == 0 ? run(classes, name.group(1)) : List.of();
      List<String> expected = PRINTED.matcher(example).results().map(r -> r.group(1)).toList();
      boolean passed =
          compilerStatus == 0 && printed.containsAll(expected) && !printed.contains(FAILED);
      if (!passed) {
        System.err.printf("This example does not print %s:%n%s%n%s%n", expected, example, printed);
      }
      return passed;
    } finally {
      try (Stream<Path> files = Files.walk(directory)) {
        files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
      }
    }
  }

  private static String toProgram(String statements) {
    String imports =
        IMPORT.matcher(statements).results().map(r -> r.group()).collect(Collectors.joining("\n"));
    return MAIN_TEMPLATE.formatted(imports, IMPORT.matcher(statements).replaceAll(""));
  }

  /**
   * Runs an example and returns its output. The last line is {@link #FAILED} if it throws or times
   * out.
   */
  private static List<String> run(Path classes, String name) throws Exception {
    var output = new ByteArrayOutputStream();
    PrintStream stdout = System.out;
    System.setOut(new PrintStream(output, true, StandardCharsets.UTF_8));
    try (var loader = new URLClassLoader(new URL[] {classes.toUri().toURL()})) {
      Method main = loader.loadClass(name).getDeclaredMethod("main", String[].class);
      main.setAccessible(true);
      var finished = new CompletableFuture<Void>();
      Thread.ofPlatform()
          .daemon()
          .start(
              () -> {
                try {
                  main.invoke(null, (Object) new String[0]);
                  finished.complete(null);
                } catch (ReflectiveOperationException e) {
                  finished.completeExceptionally(e);
                }
              });
      finished.get(1, TimeUnit.MINUTES);
    } catch (ExecutionException | TimeoutException e) {
      e.printStackTrace();
      System.out.println(FAILED);
    } finally {
      System.setOut(stdout);
    }
    return output.toString(StandardCharsets.UTF_8).lines().toList();
  }
}
