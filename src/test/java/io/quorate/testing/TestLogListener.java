package io.quorate.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Redirects {@code System.out} and {@code System.err} to one file per test class, and prints a
 * test's part of it only if the test fails. Unlike a buffer, a file outlives a killed JVM and does
 * not affect tests that measure the heap.
 *
 * <p>JUnit loads this listener through {@code META-INF/services}. It is active if {@code
 * quorate.test-logs} names a directory. Tests must run sequentially, but any thread may write.
 */
public final class TestLogListener implements TestExecutionListener {
  private final Redirect redirect = new Redirect();

  /** The log's size at the start of the running test and of each of its containers. */
  private final Deque<Long> startOffsets = new ArrayDeque<>();

  private @Nullable Path directory;
  private @Nullable Path log;
  private PrintStream originalOut = System.out;
  private PrintStream originalErr = System.err;

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    directory =
        plan.getConfigurationParameters().get("quorate.test-logs").map(Path::of).orElse(null);
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    if (directory != null
        && log == null
        && test.getSource().orElse(null) instanceof ClassSource source) {
      open(directory, source.getClassName());
    }
    if (log != null) {
      startOffsets.push(log.toFile().length());
      System.out.println("--- " + test.getDisplayName());
    }
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (log == null) {
      return;
    }
    long startOffset = startOffsets.pop();
    try {
      if (result.getStatus() == TestExecutionResult.Status.FAILED) {
        print(log, startOffset);
      }
      if (startOffsets.isEmpty()) {
        close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void open(Path parent, String className) {
    try {
      Path file = Files.createDirectories(parent).resolve(className + ".log");
      // Not a channel, which an interrupted writer would close.
      redirect.switchTo(new FileOutputStream(file.toFile()));
      log = file;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    originalOut = System.out;
    originalErr = System.err;
    System.setOut(new PrintStream(redirect, true, UTF_8));
    System.setErr(System.out);
  }

  private void print(Path file, long offset) throws IOException {
    try (var in = new FileInputStream(file.toFile())) {
      in.skipNBytes(offset);
      String output = new String(in.readAllBytes(), UTF_8);
      originalOut.println("Output of a failed test, from " + file + ":\n" + output);
    }
  }

  private void close() throws IOException {
    log = null;
    System.setOut(originalOut);
    System.setErr(originalErr);
    redirect.switchTo(OutputStream.nullOutputStream());
  }

  /** Follows the current file, for loggers that keep the stream of an earlier test class. */
  private static final class Redirect extends OutputStream {
    private OutputStream target = nullOutputStream();

    synchronized void switchTo(OutputStream next) throws IOException {
      target.close();
      target = next;
    }

    @Override
    public synchronized void write(int value) throws IOException {
      target.write(value);
    }

    @Override
    public synchronized void write(byte[] bytes, int offset, int length) throws IOException {
      target.write(bytes, offset, length);
    }
  }
}
