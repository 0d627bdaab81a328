package io.quorate.consensus.microraft.node;

import io.quorate.consensus.microraft.frame.AddressChange;
import io.quorate.consensus.microraft.frame.OperationCodec;
import io.quorate.consensus.wal.AtomicFile;
import io.quorate.consensus.wal.Disk;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

/**
 * The persistent {@link AddressChange}s that this member knows. They spread with {@code Hello}
 * frames and not through the log, because a member needs the addresses to receive the log.
 *
 * <p>Not thread-safe.
 */
public final class AddressBook {
  private final AtomicFile file;
  private Map<Integer, AddressChange> changes = new TreeMap<>();

  public AddressBook(Disk disk) throws IOException {
    file = new AtomicFile(disk, "addresses");
    Optional<byte[]> stored = file.read();
    if (stored.isPresent()) {
      AddressChange.readAll(OperationCodec.input(stored.get()))
          .forEach(change -> changes.put(change.id(), change));
    }
  }

  /** Returns the address that this member binds and advertises; empty if it has no peers. */
  public Optional<String> localAddress(ConsensusConfig config) {
    return config
        .address()
        .map(
            configured ->
                get(config.id()).map(change -> change.applyTo(configured)).orElse(configured));
  }

  Optional<AddressChange> get(int id) {
    return Optional.ofNullable(changes.get(id));
  }

  List<AddressChange> all() {
    return List.copyOf(changes.values());
  }

  /** Adopts the changes that are newer than the known ones, once they are durable. */
  void merge(Collection<AddressChange> received) throws IOException {
    var merged = new TreeMap<>(changes);
    received.forEach(
        change -> merged.merge(change.id(), change, BinaryOperator.maxBy(AddressChange.ORDER)));
    if (!merged.equals(changes)) {
      file.write(OperationCodec.toBytes(out -> AddressChange.writeAll(out, merged.values())));
      changes = merged;
    }
  }
}
