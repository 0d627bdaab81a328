package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.State;
import io.quorate.state.tree.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/** The model of named values and all their changes, for znodes by zxid and for keys by revision. */
final class Registers {
  static final String DELETED = "deleted";
  static final int COUNT = 6;

  final TreeMap<String, String> current = new TreeMap<>();
  final List<Update> updates = new ArrayList<>();
  private final TreeMap<Long, Version> versions = new TreeMap<>();
  private final List<Long> positions = new ArrayList<>();
  private final Set<String> purged = new HashSet<>();
  private final Requests requests;
  private final int maxValueBytes;
  private long purgeZxid;
  private int nextValue;

  record Update(String name, String value) {}

  private record Version(Map<String, String> values, int updateCount) {}

  Registers(Requests requests, long firstPosition, int maxValueBytes) {
    this.requests = requests;
    this.maxValueBytes = maxValueBytes;
    commit(firstPosition);
  }

  /** Returns a unique number, padded with spaces. It is valid JSON unless it has a prefix. */
  Bytes newValue(String prefix) {
    return Bytes.utf8(
        prefix
            + nextValue++
            + " ".repeat(requests.random.nextInt(requests.oneIn(3) ? maxValueBytes : 20)));
  }

  /** Returns the start of a value without its padding. */
  static String text(Bytes bytes) {
    return new String(bytes.backingArray(), 0, Math.min(12, bytes.size()), StandardCharsets.UTF_8)
        .strip();
  }

  void put(String name, Bytes value) {
    current.put(name, text(value));
    updates.add(new Update(name, text(value)));
  }

  void delete(String name) {
    if (current.remove(name) != null) {
      updates.add(new Update(name, DELETED));
    }
  }

  void commit(long position) {
    if (!versions.containsKey(position)) {
      versions.put(position, new Version(new TreeMap<>(current), updates.size()));
      positions.add(position);
    }
  }

  /** Records a purge in the entry that is being applied. */
  void purge() {
    updates.forEach(update -> purged.add(update.value));
    purged.removeAll(current.values());
    purgeZxid = Long.MAX_VALUE;
  }

  void onEntry(long zxid) {
    purgeZxid = Math.min(purgeZxid, zxid);
  }

  /** Checks values that {@code source} gave for an earlier position. */
  void checkPast(
      Map<String, String> values, long position, State source, Predicate<String> isLeftOut) {
    var expected = new TreeMap<>(at(position));
    expected.keySet().removeIf(isLeftOut);
    values.keySet().removeIf(isLeftOut);
    assertThat(values).as("values at the past position %d", position).isEqualTo(expected);
    if (source.zxid() >= purgeZxid) {
      assertThat(values.values()).as("values after a purge").noneMatch(purged::contains);
    }
  }

  /** Returns the highest position that any member has applied. */
  long position() {
    return versions.lastKey();
  }

  long randomPosition() {
    return requests.pickRecent(positions, requests.oneIn(2) ? 8 : 60);
  }

  Map<String, String> at(long position) {
    return versions.floorEntry(position).getValue().values;
  }

  int updateCountAt(long position) {
    return versions.floorEntry(position).getValue().updateCount;
  }
}
