package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringApplicationRunListener;
import org.springframework.boot.bootstrap.ConfigurableBootstrapContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.PriorityOrdered;

/** Pauses a member's startup at one phase, and resumes it once the shutdown cannot advance. */
@Tag("campaign")
@Tag("scheduled")
@Requires(Prerequisite.UNIX_TOOLS)
class ShutdownDuringStartupTest {
  private static final String PAUSED = "startup paused";

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "main, false",
    "starting, false",
    "open, false",
    "refresh, true",
    "ApplicationReadyEvent, true"
  })
  void sigtermPrintsNoStackTrace(String phase, boolean stopsMember) throws Exception {
    Path output = directory.resolve("output");
    Path keyFile = directory.resolve("keys");
    assertThat(new ProcessBuilder("mkfifo", keyFile.toString()).start().waitFor()).isZero();
    Process member =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dphase=" + phase,
                "-cp",
                classPath(),
                PausedStartup.class.getName(),
                "--quorate.data-dir=" + directory.resolve("data"),
                "--server.port=0",
                // Reading a pipe blocks, like the recovery of a long log.
                "--quorate.encryption.key-file=" + (phase.equals("open") ? keyFile : ""),
                "--quorate.zookeeper.port=0",
                "--quorate.etcd.port=-1")
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      Awaitility.await()
          .atMost(Duration.ofMinutes(4))
          .until(() -> !member.isAlive() || Files.readString(output).contains(PAUSED));
      member.destroy();
      int status = member.waitFor();

      String printed = Files.readString(output);
      assertThat(printed).contains(PAUSED).doesNotContain("\tat ", "Exception", "ERROR");
      assertThat(status).isEqualTo(143);
      if (stopsMember) {
        assertThat(printed).contains("Stopped; all acknowledged writes are on disk");
      }
    } finally {
      member.destroyForcibly().waitFor();
    }
  }

  /** Omits the other test classes, in which Spring would find configurations. */
  private String classPath() throws Exception {
    Path tests = Path.of(getClass().getProtectionDomain().getCodeSource().getLocation().toURI());
    Path classes = directory.resolve("classes");
    for (Class<?> type : getClass().getNestMembers()) {
      String file = type.getName().replace('.', '/') + ".class";
      Files.createDirectories(classes.resolve(file).getParent());
      Files.copy(tests.resolve(file), classes.resolve(file));
    }
    return Stream.of(System.getProperty("java.class.path").split(":"))
        .map(entry -> Path.of(entry).toAbsolutePath().equals(tests) ? classes.toString() : entry)
        .collect(Collectors.joining(":"));
  }

  /** The member's process. A phase may also be the name of any event of the context. */
  static final class PausedStartup
      implements SpringApplicationRunListener,
          ApplicationListener<ApplicationEvent>,
          PriorityOrdered {
    private static final String PHASE = System.getProperty("phase");
    private static final String SPRING_HOOK = "SpringApplicationShutdownHook";

    public static void main(String[] args) {
      Thread main = Thread.currentThread();
      if (PHASE.equals("open")) {
        Thread.ofPlatform()
            .daemon()
            .start(
                () -> {
                  await(() -> isIn(main, "EarlyMemberStarter.await"));
                  System.out.println(PAUSED);
                });
      }
      Runtime.getRuntime().addShutdownHook(new Thread(() -> delayExit(main)));
      pauseAt("main");
      SpringApplication.withHook(application -> new PausedStartup(), () -> Main.main(args));
    }

    /** Keeps the JVM alive until the main thread has had every chance to print. */
    private static void delayExit(Thread main) {
      awaitHooksStarted();
      await(() -> threads(SPRING_HOOK).findAny().isEmpty());
      awaitStartup(main);
    }

    private static void awaitStartup(Thread main) {
      await(
          () ->
              !main.isAlive()
                  || isIn(main, "Shutdown.exit")
                  || isIn(main, "CompletableFuture.join"));
    }

    private static void awaitHooksStarted() {
      await(() -> threads("SIGTERM handler").anyMatch(thread -> isIn(thread, "Thread.join")));
    }

    @Override
    public void starting(ConfigurableBootstrapContext context) {
      pauseAt("starting");
    }

    @Override
    public void contextLoaded(ConfigurableApplicationContext context) {
      Thread main = Thread.currentThread();
      // Runs before the handler that stops logging, which would hide a failure.
      SpringApplication.getShutdownHandlers().add(() -> awaitStartup(main));
      context.addApplicationListener(this);
      context.addBeanFactoryPostProcessor(beans -> pauseAt("refresh"));
    }

    @Override
    public void onApplicationEvent(ApplicationEvent event) {
      pauseAt(event.getClass().getSimpleName());
    }

    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }

    private static void pauseAt(String phase) {
      if (phase.equals(PHASE)) {
        System.out.println(PAUSED);
        awaitHooksStarted();
        // Both this class and ShutdownBarrier have an awaitStartup.
        String waitsIn = phase.equals("refresh") ? "ApplicationContext.close" : ".awaitStartup";
        await(() -> threads(SPRING_HOOK).allMatch(hook -> isIn(hook, waitsIn)));
      }
    }

    private static Stream<Thread> threads(String name) {
      return Thread.getAllStackTraces().keySet().stream()
          .filter(thread -> thread.getName().equals(name));
    }

    private static boolean isIn(Thread thread, String method) {
      return Arrays.stream(thread.getStackTrace())
          .anyMatch(frame -> frame.toString().contains(method + "("));
    }

    private static void await(BooleanSupplier condition) {
      while (!condition.getAsBoolean()) {
        LockSupport.parkNanos(10_000_000);
      }
    }
  }
}
