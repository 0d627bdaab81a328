package io.quorate.server.cluster;

import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers a number that each member last reported, also while that member is down.
 *
 * <p>The values are persisted in a file of {@code id=value} lines and reach new members with the
 * status reports. A corrupt file loses only the values that no other member knows.
 *
 * <p>Thread-safe, but only one thread may call {@link #save}.
 */
abstract class LastReportedValues {
  static final int NONE = -1;

  private static final Logger LOG = LoggerFactory.getLogger(LastReportedValues.class);
  private static final Pattern LINE = Pattern.compile("(\\d{1,3})=(-1|\\d{1,9})");

  private final Map<Integer, Integer> values = new TreeMap<>();
  private @Nullable Path file;
  private boolean changed;

  /** Loads the values from {@code path}, which is also where {@link #save} writes. */
  synchronized void load(Path path) {
    file = path;
    try {
      for (String line : Files.readAllLines(path, StandardCharsets.ISO_8859_1)) {
        Matcher entry = LINE.matcher(line.strip());
        if (entry.matches()) {
          values.put(Integer.parseInt(entry.group(1)), Integer.parseInt(entry.group(2)));
        } else if (!line.isBlank()) {
          LOG.warn("Ignoring a line that is not id=value: file={}", path);
        }
      }
    } catch (NoSuchFileException firstStart) {
      // Status reports will supply the values.
    } catch (IOException e) {
      LOG.warn("Cannot read the members' last reports: file={}, error={}", path, e.toString());
    }
  }

  /** Returns the member's value, or {@link #NONE} if it has never reported. */
  synchronized int get(int id) {
    return values.getOrDefault(id, NONE);
  }

  /** Records a member's own report. */
  synchronized void put(int id, int value) {
    Integer previous = values.put(id, value);
    changed |= value != (previous == null ? NONE : previous);
  }

  synchronized void write(DataOutputStream out) throws IOException {
    out.writeShort(values.size());
    for (Map.Entry<Integer, Integer> entry : values.entrySet()) {
      out.writeInt(entry.getKey());
      out.writeInt(entry.getValue());
    }
  }

  /** Merges another member's entries, without overwriting local ones. */
  synchronized void read(DataInputStream in) throws IOException {
    for (int remaining = in.readUnsignedShort(); remaining > 0; remaining--) {
      int id = in.readInt();
      int value = in.readInt();
      changed |= values.putIfAbsent(id, value) == null && value != NONE;
    }
  }

  /** Replaces the file if a value has changed. No fsync: a hung disk must not delay reports. */
  void save() {
    Path target;
    var lines = new StringBuilder();
    synchronized (this) {
      if (!changed || file == null) {
        return;
      }
      changed = false;
      target = file;
      values.forEach((id, value) -> lines.append(id).append('=').append(value).append('\n'));
    }
    Path tempFile = target.resolveSibling(target.getFileName() + ".new");
    try {
      try (FileChannel channel =
          OwnerOnlyFiles.open(
              tempFile,
              StandardOpenOption.CREATE,
              StandardOpenOption.WRITE,
              StandardOpenOption.TRUNCATE_EXISTING)) {
        channel.write(StandardCharsets.ISO_8859_1.encode(lines.toString()));
      }
      Files.move(tempFile, target, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      LOG.warn("Cannot save the members' last reports: file={}, error={}", target, e.toString());
    }
  }
}
