package io.quorate.backup;

import io.quorate.backup.Bucket.ObjectInfo;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The objects of one archive file in a bucket, as one listing shows them.
 *
 * <p>The object {@code FILE/ATTEMPT-BEGIN-END} holds the bytes from BEGIN to END. Only the highest
 * attempt counts, and its parts may overlap. The object {@code FILE} holds the whole file and
 * supersedes all attempts: a backup, or a changes file that an earlier release has re-encrypted.
 */
record FileParts(List<FileParts.Part> all) {
  static final FileParts NONE = new FileParts(List.of());

  /**
   * One object.
   *
   * @param end the end that the key declares
   * @param storedEnd less than {@code end} if the object is truncated
   */
  record Part(String key, int attempt, long begin, long end, long storedEnd) {
    private static final int WHOLE = Integer.MAX_VALUE;
    private static final Pattern NAME = Pattern.compile("(\\d{1,9})-(\\d{1,18})-(\\d{1,18})");

    static Part whole(ObjectInfo object) {
      return new Part(object.key(), WHOLE, 0, object.sizeBytes(), object.sizeBytes());
    }

    /** Returns empty if {@code name}, the last segment of the key, is not that of a part. */
    static Optional<Part> parse(ObjectInfo object, String name) {
      Matcher numbers = NAME.matcher(name);
      if (!numbers.matches()) {
        return Optional.empty();
      }
      long begin = Long.parseLong(numbers.group(2));
      long end = Long.parseLong(numbers.group(3));
      return Optional.of(
          new Part(
              object.key(),
              Integer.parseInt(numbers.group(1)),
              begin,
              end,
              Math.min(end, begin + object.sizeBytes())));
    }

    static String key(String fileKey, int attempt, long begin, long end) {
      return fileKey + "/" + attempt + "-" + begin + "-" + end;
    }

    boolean isWhole() {
      return attempt == WHOLE;
    }
  }

  boolean hasWholeObject() {
    return attempt() == Part.WHOLE;
  }

  /** Returns the attempt that counts, or 0 if there is no part. */
  int attempt() {
    return all.stream().mapToInt(Part::attempt).max().orElse(0);
  }

  /** Returns the parts of the attempt that counts, by offset and the longest first. */
  List<Part> current() {
    int attempt = attempt();
    return all.stream()
        .filter(part -> part.attempt == attempt)
        .sorted(Comparator.comparingLong(Part::begin).thenComparingLong(part -> -part.storedEnd))
        .toList();
  }

  /** Returns the size of the file, including any bytes that are missing. */
  long sizeBytes() {
    return current().stream().mapToLong(Part::end).max().orElse(0);
  }

  /** Returns the part that holds the byte at {@code offset} and reaches furthest. */
  Optional<Part> at(long offset) {
    int attempt = attempt();
    return all.stream()
        .filter(part -> part.attempt == attempt && part.begin <= offset && offset < part.storedEnd)
        .max(Comparator.comparingLong(Part::storedEnd));
  }

  /** Returns the parts that can be deleted: merged ones, and those of a replaced attempt. */
  List<Part> superseded() {
    var superseded = new ArrayList<Part>();
    List<Part> current = current();
    long coveredEnd = -1;
    for (Part part : current) {
      if (part.end <= coveredEnd) {
        superseded.add(part);
      }
      coveredEnd = Math.max(coveredEnd, part.storedEnd);
    }
    if (current.stream().anyMatch(part -> part.begin == 0 && part.storedEnd == part.end)) {
      int attempt = attempt();
      all.stream().filter(part -> part.attempt != attempt).forEach(superseded::add);
    }
    return superseded;
  }
}
