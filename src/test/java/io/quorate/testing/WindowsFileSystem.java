package io.quorate.testing;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A view of the local file system with the rules that Java has on Windows: no POSIX attributes, no
 * reserved characters in names, a directory cannot be opened, and an open file cannot be replaced.
 * Code that converts a path to a string or a {@link java.io.File}, as H2 does, bypasses the rules.
 * Thread-safe.
 */
public final class WindowsFileSystem extends FileSystem {
  private static final FileSystem LOCAL = FileSystems.getDefault();

  private final Provider provider = new Provider();
  private final Map<FileChannel, Path> opened = new ConcurrentHashMap<>();
  private volatile @Nullable FileChannel briefReader;

  /** Returns the path in this view. */
  public Path wrap(Path local) {
    Path name = local.getFileName();
    if (name != null && name.toString().matches("(?s).*[<>:\"|?*].*")) {
      throw new InvalidPathException(local.toString(), "Illegal char");
    }
    return (Path)
        Proxy.newProxyInstance(
            Path.class.getClassLoader(), new Class<?>[] {Path.class}, new PathHandler(local));
  }

  /** Simulates a virus scanner, whose {@code reader} is in the way only once. */
  public void closeAfterRejectedMove(FileChannel reader) {
    briefReader = reader;
  }

  /** Returns the files that are open, which a temporary directory's deletion may fail for. */
  public List<Path> openFiles() {
    opened.keySet().removeIf(channel -> !channel.isOpen());
    return List.copyOf(opened.values());
  }

  private static Path unwrap(Path path) {
    return Proxy.isProxyClass(path.getClass())
        ? ((PathHandler) Proxy.getInvocationHandler(path)).local
        : path;
  }

  private final class PathHandler implements InvocationHandler {
    private final Path local;

    PathHandler(Path local) {
      this.local = local;
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments)
        throws Throwable {
      if (method.getName().equals("getFileSystem")) {
        return WindowsFileSystem.this;
      }
      if (arguments != null && arguments[0] instanceof Path other) {
        arguments[0] = unwrap(other);
      }
      try {
        Object result = method.invoke(local, arguments);
        return result instanceof Path path ? wrap(path) : result;
      } catch (InvocationTargetException e) {
        throw e.getTargetException();
      }
    }
  }

  private final class Provider extends FileSystemProvider {
    @Override
    public FileChannel newFileChannel(
        Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
        throws IOException {
      requireNone(attributes);
      if (Files.isDirectory(path)) {
        throw new AccessDeniedException(path.toString());
      }
      FileChannel channel = FileChannel.open(unwrap(path), options);
      opened.put(channel, unwrap(path).toAbsolutePath());
      return channel;
    }

    @Override
    public void move(Path source, Path target, CopyOption... options) throws IOException {
      Path from = unwrap(source).toAbsolutePath();
      Path to = unwrap(target).toAbsolutePath();
      if (openFiles().stream()
          .anyMatch(open -> open.equals(to) || open.startsWith(from) && !open.equals(from))) {
        FileChannel reader = briefReader;
        if (reader != null) {
          reader.close();
        }
        throw new AccessDeniedException(from.toString(), to.toString(), null);
      }
      Files.move(from, to, options);
      opened.replaceAll((channel, open) -> open.equals(from) ? to : open);
    }

    @Override
    public void createDirectory(Path directory, FileAttribute<?>... attributes) throws IOException {
      requireNone(attributes);
      Files.createDirectory(unwrap(directory));
    }

    private static void requireNone(FileAttribute<?>... attributes) {
      if (attributes.length > 0) {
        throw new UnsupportedOperationException(attributes[0].name());
      }
    }

    @Override
    public <V extends FileAttributeView> @Nullable V getFileAttributeView(
        Path path, Class<V> type, LinkOption... options) {
      return type == BasicFileAttributeView.class
          ? Files.getFileAttributeView(unwrap(path), type, options)
          : null;
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(
        Path path, Class<A> type, LinkOption... options) throws IOException {
      if (type != BasicFileAttributes.class) {
        throw new UnsupportedOperationException(type.getName());
      }
      return Files.readAttributes(unwrap(path), type, options);
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String names, LinkOption... options)
        throws IOException {
      if (names.contains(":")) {
        throw new UnsupportedOperationException(names);
      }
      return Files.readAttributes(unwrap(path), names, options);
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(
        Path directory, DirectoryStream.Filter<? super Path> filter) throws IOException {
      var entries = new ArrayList<Path>();
      try (DirectoryStream<Path> local =
          Files.newDirectoryStream(unwrap(directory), entry -> filter.accept(wrap(entry)))) {
        local.forEach(entry -> entries.add(wrap(entry)));
      }
      return new DirectoryStream<>() {
        @Override
        public Iterator<Path> iterator() {
          return entries.iterator();
        }

        @Override
        public void close() {}
      };
    }

    @Override
    public SeekableByteChannel newByteChannel(
        Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
        throws IOException {
      return newFileChannel(path, options, attributes);
    }

    @Override
    public void delete(Path path) throws IOException {
      Files.delete(unwrap(path));
    }

    @Override
    public void copy(Path source, Path target, CopyOption... options) throws IOException {
      Files.copy(unwrap(source), unwrap(target), options);
    }

    @Override
    public boolean isSameFile(Path first, Path second) throws IOException {
      return Files.isSameFile(unwrap(first), unwrap(second));
    }

    @Override
    public boolean isHidden(Path path) {
      return false;
    }

    @Override
    public FileStore getFileStore(Path path) throws IOException {
      return Files.getFileStore(unwrap(path));
    }

    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
      LOCAL.provider().checkAccess(unwrap(path), modes);
    }

    @Override
    public void setAttribute(Path path, String name, Object value, LinkOption... options) {
      throw new UnsupportedOperationException(name);
    }

    @Override
    public String getScheme() {
      return "windows";
    }

    @Override
    public FileSystem newFileSystem(URI uri, Map<String, ?> environment) {
      throw new UnsupportedOperationException();
    }

    @Override
    public FileSystem getFileSystem(URI uri) {
      return WindowsFileSystem.this;
    }

    @Override
    public Path getPath(URI uri) {
      return wrap(Path.of(uri));
    }
  }

  @Override
  public Set<String> supportedFileAttributeViews() {
    return Set.of("basic");
  }

  @Override
  public FileSystemProvider provider() {
    return provider;
  }

  @Override
  public Path getPath(String first, String... more) {
    return wrap(LOCAL.getPath(first, more));
  }

  @Override
  public PathMatcher getPathMatcher(String pattern) {
    return path -> LOCAL.getPathMatcher(pattern).matches(unwrap(path));
  }

  @Override
  public String getSeparator() {
    return LOCAL.getSeparator();
  }

  @Override
  public Iterable<Path> getRootDirectories() {
    return LOCAL.getRootDirectories();
  }

  @Override
  public Iterable<FileStore> getFileStores() {
    return LOCAL.getFileStores();
  }

  @Override
  public UserPrincipalLookupService getUserPrincipalLookupService() {
    return LOCAL.getUserPrincipalLookupService();
  }

  @Override
  public WatchService newWatchService() {
    throw new UnsupportedOperationException();
  }

  @Override
  public boolean isOpen() {
    return true;
  }

  @Override
  public boolean isReadOnly() {
    return false;
  }

  @Override
  public void close() {
    throw new UnsupportedOperationException();
  }
}
