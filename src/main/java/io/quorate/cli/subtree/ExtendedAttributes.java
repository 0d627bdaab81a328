package io.quorate.cli.subtree;

import java.io.Closeable;
import java.io.IOException;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Copies the extended attributes of Linux, which include the POSIX ACL and the SELinux label.
 * Thread-safe.
 *
 * <p>This uses the JDK's internal system calls, which the jar's manifest opens. The public API
 * covers only {@code user.*} attributes, {@code Files.copy} keeps an inherited ACL and hides
 * failures, and {@code java.lang.foreign} needs Java 22.
 */
final class ExtendedAttributes {
  private static final byte[] ACL = "system.posix_acl_access".getBytes(StandardCharsets.US_ASCII);
  private static final int ENODATA = 61;
  private static final int EOPNOTSUPP = 95;

  private final Method open = method("UnixPath", "openForAttributeAccess", boolean.class);
  private final Method close = method("UnixNativeDispatcher", "close", int.class);
  private final Method get =
      method("UnixNativeDispatcher", "fgetxattr", int.class, byte[].class, long.class, int.class);
  private final Method remove =
      method("UnixNativeDispatcher", "fremovexattr", int.class, byte[].class);
  private final Method copyAll =
      method("UnixUserDefinedFileAttributeView", "copyExtendedAttributes", int.class, int.class);
  private final Method errno = method("UnixException", "errno");

  private ExtendedAttributes() throws ReflectiveOperationException {}

  /** Returns empty if this JVM denies access to the system calls. Call it only on Linux. */
  static Optional<ExtendedAttributes> load() {
    try {
      return Optional.of(new ExtendedAttributes());
    } catch (ReflectiveOperationException | InaccessibleObjectException e) {
      return Optional.empty();
    }
  }

  /**
   * Gives {@code target} the ACL of {@code source}, or none if that has none, and the other
   * attributes that this user may set.
   */
  void copy(Path source, Path target) throws IOException {
    try (var from = new OpenFile(source);
        var to = new OpenFile(target)) {
      if (to.hasAcl()) {
        call(remove, null, to.descriptor, ACL);
      }
      call(copyAll, null, from.descriptor, to.descriptor);
      if (from.hasAcl() && !to.hasAcl()) {
        throw new IOException("its ACL was rejected; check the free space and the IDs in the ACL");
      }
    }
  }

  boolean hasAcl(Path path) throws IOException {
    try (var file = new OpenFile(path)) {
      return file.hasAcl();
    }
  }

  private static Method method(String type, String name, Class<?>... parameters)
      throws ReflectiveOperationException {
    Method method = Class.forName("sun.nio.fs." + type).getDeclaredMethod(name, parameters);
    method.setAccessible(true);
    return method;
  }

  /** Returns 0 for a void method. The cause of a failure is the JDK's {@code UnixException}. */
  private static int call(Method method, @Nullable Object receiver, Object... arguments)
      throws IOException {
    try {
      return method.invoke(receiver, arguments) instanceof Integer result ? result : 0;
    } catch (InvocationTargetException e) {
      throw new IOException(e.getTargetException().getMessage(), e.getTargetException());
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  private final class OpenFile implements Closeable {
    final int descriptor;

    OpenFile(Path path) throws IOException {
      descriptor = call(open, path, false); // does not follow a symbolic link
    }

    boolean hasAcl() throws IOException {
      try {
        return call(get, null, descriptor, ACL, 0L, 0) > 0;
      } catch (IOException e) {
        int error = call(errno, e.getCause());
        if (error == ENODATA || error == EOPNOTSUPP) {
          return false;
        }
        throw e;
      }
    }

    @Override
    public void close() throws IOException {
      call(close, null, descriptor);
    }
  }
}
