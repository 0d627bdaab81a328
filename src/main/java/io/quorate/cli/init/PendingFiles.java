package io.quorate.cli.init;

import io.quorate.security.tls.CertificateChainAndKey;
import io.quorate.security.tls.Pem;
import io.quorate.storage.files.AtomicFiles;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Files that stay in memory until all have been generated, so that a failure before that writes
 * nothing. Not thread-safe.
 */
final class PendingFiles {
  private final Map<Path, byte[]> files = new LinkedHashMap<>();
  private final List<Path> deletions = new ArrayList<>();

  /** Fails unless {@code directory} or its nearest existing ancestor is writable. */
  private static void checkWritable(Path directory) throws IOException {
    Path existing = directory.toAbsolutePath();
    while (!Files.exists(existing)) {
      existing = parent(existing);
    }
    if (!Files.isDirectory(existing)) {
      throw new NotDirectoryException(existing.toString());
    }
    if (!Files.isWritable(existing)) {
      throw new AccessDeniedException(existing.toString());
    }
  }

  void add(Path file, byte[] contents) throws IOException {
    if (!Files.isReadable(file) || !Arrays.equals(Files.readAllBytes(file), contents)) {
      checkWritable(parent(file));
      files.put(file, contents);
    }
  }

  void add(Path file, String text) throws IOException {
    add(file, text.getBytes(StandardCharsets.UTF_8));
  }

  /** A member that reloads between the two files detects the mismatch and reads them again. */
  void addCredentials(Path folder, String name, CertificateChainAndKey credentials)
      throws IOException {
    add(folder.resolve(name + ".key"), Pem.encodeEcKey(credentials));
    add(folder.resolve(name + ".crt"), Pem.encodeCertificate(credentials));
  }

  void delete(Path file) {
    deletions.add(file);
  }

  /** Writes the files, and returns them. The deletions follow last. */
  List<Path> commit(Comparator<Path> order) throws IOException {
    List<Path> paths = files.keySet().stream().sorted(order).toList();
    for (Path file : paths) {
      write(file);
    }
    for (Path file : deletions) {
      Files.deleteIfExists(file);
    }
    return paths;
  }

  /** Writes a file atomically. Only its owner can read a new one. */
  private void write(Path file) throws IOException {
    if (!Files.isDirectory(parent(file))) {
      OwnerOnlyFiles.ensureDirectory(parent(file));
    }
    // A member that runs as another user must still be able to read a renewed file.
    PosixFileAttributeView view = Files.getFileAttributeView(file, PosixFileAttributeView.class);
    PosixFileAttributes old = view != null && Files.exists(file) ? view.readAttributes() : null;
    Path tempFile = file.resolveSibling("." + file.getFileName() + ".tmp");
    AtomicFiles.replace(file, tempFile, Objects.requireNonNull(files.get(file)));
    if (old != null) {
      view.setGroup(old.group());
      view.setPermissions(old.permissions());
      view.setOwner(old.owner());
    }
  }

  private static Path parent(Path file) {
    return Objects.requireNonNull(file.toAbsolutePath().getParent());
  }
}
