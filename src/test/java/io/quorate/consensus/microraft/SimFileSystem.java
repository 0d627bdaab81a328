package io.quorate.consensus.microraft;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.StandardOpenOption;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import org.h2.store.fs.FileBaseDefault;
import org.h2.store.fs.FilePath;
import org.h2.store.fs.disk.FilePathDisk;

/**
 * Presents a {@link SimDisk} as one directory to NIO and to H2, as far as the checkpoint store
 * needs it.
 */
final class SimFileSystem extends FileSystem {
  private final SimDisk disk;
  private final String scheme;
  private final Provider provider = new Provider();

  SimFileSystem(SimDisk disk, String scheme) {
    this.disk = disk;
    this.scheme = scheme;
    FilePath.register(new H2Path(""));
  }

  @Override
  public void close() {
    FilePath.unregister(new H2Path(""));
  }

  /** Returns a file, or the directory for the empty name. */
  @Override
  public Path getPath(String name, String... more) {
    return implement(
        Path.class,
        (self, method, arguments) ->
            switch (method.getName()) {
              case "getFileSystem" -> this;
              case "resolve" -> getPath((String) arguments[0]);
              case "getFileName" -> Path.of(name);
              case "getParent" -> getPath("");
              case "toRealPath", "toAbsolutePath" -> self;
              case "toString" -> scheme + ":" + name;
              case "hashCode" -> name.hashCode();
              case "equals" ->
                  arguments[0] instanceof Path other
                      && other.getFileSystem() == this
                      && nameOf(other).equals(name);
              default -> throw new AssertionError("not simulated: " + method);
            });
  }

  static <T> T implement(Class<T> type, java.lang.reflect.InvocationHandler handler) {
    return type.cast(
        Proxy.newProxyInstance(
            SimFileSystem.class.getClassLoader(), new Class<?>[] {type}, handler));
  }

  private static String nameOf(Path path) {
    return path.getFileName().toString();
  }

  @Override
  public FileSystemProvider provider() {
    return provider;
  }

  @Override
  public PathMatcher getPathMatcher(String pattern) {
    return FileSystems.getDefault().getPathMatcher(pattern);
  }

  @Override
  public boolean isOpen() {
    throw new UnsupportedOperationException();
  }

  @Override
  public boolean isReadOnly() {
    throw new UnsupportedOperationException();
  }

  @Override
  public String getSeparator() {
    throw new UnsupportedOperationException();
  }

  @Override
  public Iterable<Path> getRootDirectories() {
    throw new UnsupportedOperationException();
  }

  @Override
  public Iterable<FileStore> getFileStores() {
    throw new UnsupportedOperationException();
  }

  @Override
  public Set<String> supportedFileAttributeViews() {
    return Set.of("basic", "posix");
  }

  @Override
  public UserPrincipalLookupService getUserPrincipalLookupService() {
    throw new UnsupportedOperationException();
  }

  @Override
  public WatchService newWatchService() {
    throw new UnsupportedOperationException();
  }

  private final class H2Path extends FilePathDisk {
    H2Path(String name) {
      this.name = name;
    }

    @Override
    public String getScheme() {
      return scheme;
    }

    @Override
    public FilePathDisk getPath(String path) {
      return new H2Path(path.substring(scheme.length() + 1));
    }

    @Override
    public FileChannel open(String mode) {
      return new SimChannel(name);
    }
  }

  private final class SimChannel extends FileBaseDefault {
    private final String name;

    SimChannel(String name) {
      this.name = name;
    }

    @Override
    public int read(ByteBuffer destination, long position) throws IOException {
      return position >= size() ? -1 : disk.open(name).read(destination, position);
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
      int count = source.remaining();
      if (count > disk.usableBytes) {
        throw new IOException("No space left on device");
      }
      disk.open(name).write(source, position);
      return count;
    }

    @Override
    public long size() throws IOException {
      return disk.open(name).size();
    }

    @Override
    protected void implTruncate(long size) throws IOException {
      disk.truncate(name, (int) size);
    }

    @Override
    public void force(boolean metadata) throws IOException {
      if (name.isEmpty()) {
        disk.syncDirectory();
      } else {
        disk.open(name).force();
      }
    }

    @Override
    public FileLock tryLock(long position, long size, boolean shared) {
      return new FileLock(this, position, size, shared) {
        @Override
        public boolean isValid() {
          return true;
        }

        @Override
        public void release() {}
      };
    }
  }

  private final class Provider extends FileSystemProvider {
    @Override
    public FileChannel newFileChannel(
        Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
        throws IOException {
      String name = nameOf(path);
      if (!disk.list().contains(name)
          && (options.contains(StandardOpenOption.CREATE)
              || options.contains(StandardOpenOption.CREATE_NEW))) {
        disk.create(name);
      }
      checkAccess(path);
      if (options.contains(StandardOpenOption.TRUNCATE_EXISTING)) {
        disk.truncate(name, 0);
      }
      return new SimChannel(name);
    }

    @Override
    public SeekableByteChannel newByteChannel(
        Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
        throws IOException {
      return newFileChannel(path, options);
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(
        Path directory, DirectoryStream.Filter<? super Path> filter) throws IOException {
      var files = new ArrayList<Path>();
      for (String name : disk.list()) {
        if (filter.accept(directory.resolve(name))) {
          files.add(directory.resolve(name));
        }
      }
      return new DirectoryStream<>() {
        @Override
        public Iterator<Path> iterator() {
          return files.iterator();
        }

        @Override
        public void close() {}
      };
    }

    @Override
    public void delete(Path path) throws IOException {
      checkAccess(path);
      disk.delete(nameOf(path));
    }

    @Override
    public void move(Path source, Path target, CopyOption... options) throws IOException {
      disk.rename(nameOf(source), nameOf(target));
    }

    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
      if (!nameOf(path).isEmpty()) {
        disk.open(nameOf(path)).close();
      }
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(
        Path path, Class<A> type, LinkOption... options) throws IOException {
      checkAccess(path);
      return implement(
          type,
          (self, method, arguments) ->
              switch (method.getName()) {
                case "isDirectory" -> nameOf(path).isEmpty();
                case "size" -> disk.open(nameOf(path)).size();
                case "permissions" -> PosixFilePermissions.fromString("rwx------");
                default -> throw new AssertionError("not simulated: " + method);
              });
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String names, LinkOption... options) {
      throw new UnsupportedOperationException();
    }

    @Override
    public String getScheme() {
      throw new UnsupportedOperationException();
    }

    @Override
    public FileSystem newFileSystem(URI uri, Map<String, ?> settings) {
      throw new UnsupportedOperationException();
    }

    @Override
    public FileSystem getFileSystem(URI uri) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Path getPath(URI uri) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void createDirectory(Path path, FileAttribute<?>... attributes) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void copy(Path source, Path target, CopyOption... options) {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean isSameFile(Path first, Path second) {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean isHidden(Path path) {
      throw new UnsupportedOperationException();
    }

    @Override
    public FileStore getFileStore(Path path) {
      throw new UnsupportedOperationException();
    }

    @Override
    public <V extends FileAttributeView> V getFileAttributeView(
        Path path, Class<V> type, LinkOption... options) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void setAttribute(Path path, String name, Object value, LinkOption... options) {
      throw new UnsupportedOperationException();
    }
  }
}
