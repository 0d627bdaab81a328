package io.quorate.cli.process;

import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A child that {@link NativeProgram} has started. A thread waits until it exits. It has no {@link
 * ProcessHandle}, because /proc may hide a setuid program. Thread-safe.
 */
final class NativeProcess extends Process {
  private static final int EINTR = 4;
  private static final int UNKNOWN_STATUS = 255;

  private final int pid;
  private final CountDownLatch exited = new CountDownLatch(1);
  private volatile int status = UNKNOWN_STATUS;

  NativeProcess(int pid) {
    this.pid = pid;
    Thread.ofPlatform().daemon().name("quorate-wait").start(this::reap);
  }

  private void reap() {
    try (var memory = new NativeMemory()) {
      ByteBuffer result = memory.structure();
      while (Libc.call("waitpid", pid(), Libc.address(result)) < 0) {
        if (Libc.errno() != EINTR) {
          return;
        }
      }
      int signal = result.getInt(0) & 0x7f;
      status = signal == 0 ? (result.getInt(0) >> 8) & 0xff : 128 + signal;
    } finally {
      exited.countDown();
    }
  }

  @Override
  public long pid() {
    return pid;
  }

  @Override
  public boolean isAlive() {
    return exited.getCount() > 0;
  }

  @Override
  public int waitFor() throws InterruptedException {
    exited.await();
    return status;
  }

  @Override
  public boolean waitFor(long timeout, TimeUnit unit) throws InterruptedException {
    return exited.await(timeout, unit);
  }

  @Override
  public int exitValue() {
    if (isAlive()) {
      throw new IllegalThreadStateException("the process has not exited");
    }
    return status;
  }

  @Override
  public void destroy() {
    if (isAlive()) {
      Libc.call("kill", pid, Signals.TERM);
    }
  }

  @Override
  public OutputStream getOutputStream() {
    return OutputStream.nullOutputStream();
  }

  @Override
  public InputStream getInputStream() {
    return InputStream.nullInputStream();
  }

  @Override
  public InputStream getErrorStream() {
    return InputStream.nullInputStream();
  }
}
