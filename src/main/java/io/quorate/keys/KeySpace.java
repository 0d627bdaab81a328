package io.quorate.keys;

import io.quorate.tree.Bytes;
import io.quorate.tree.ZooVector;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * All keys and leases at one point of the log, and their past; immutable.
 *
 * <p>The past is the events of its revisions, in their order. Reads find them by an index of the
 * keys ({@link Changes}).
 *
 * @param revision one more for each command that changed a key; the first, without keys, is 1
 * @param compacted the oldest revision that can be read; 0 as long as none was forgotten
 * @param keys the newest
 * @param leased every key that has a lease; follows from the keys
 * @param pasts revisions from {@code compacted} on, with the newest
 * @param changes the marks of the revisions after {@code compacted}; follows from the pasts
 * @param accounts users and roles, in a form that only the port for etcd's clients knows; the keys
 *     themselves are open
 * @param digest the sum of the hashes of all keys: equal on all members that have equal keys
 * @param currentBytes size of the keys and values of the newest revision
 * @param pastBytes of what the newest revision does not have any more
 */
public record KeySpace(
    long revision,
    long compacted,
    KeyMap keys,
    ZooVector<Long, Lease> leases,
    ZooVector<Leased, KeyValue> leased,
    ZooVector<Long, Past> pasts,
    Changes changes,
    Bytes accounts,
    Retention retention,
    long digest,
    long currentBytes,
    long pastBytes) {

  /** What each change of a key counts for itself in {@link Retention#bytes}. */
  public static final long CHANGE_BYTES = 256;

  private static final long FIRST = 1;

  /** A hundredth of the revisions may be kept beyond what was asked for. */
  private static final long TRIMMED_PART = 100;

  private static final ZooVector<Long, Past> NO_PASTS =
      ZooVector.empty(Comparator.<Long>naturalOrder());

  /** More than a group makes in the time that a backup may be old. */
  private static final long REVISIONS_BETWEEN_GROUPS = 1_000_000_000;

  /** No key was ever put, no lease granted. */
  public static final KeySpace EMPTY =
      new KeySpace(
          FIRST,
          0,
          KeyMap.EMPTY,
          ZooVector.empty(Comparator.<Long>naturalOrder()),
          ZooVector.empty(Comparator.<Leased>naturalOrder()),
          NO_PASTS.put(FIRST, Past.of(List.of(), 0)),
          Changes.NONE,
          Bytes.EMPTY,
          Retention.DEFAULT,
          0,
          0,
          0);

  /** A key's place in the order by lease, then key. */
  public record Leased(long lease, KeyValue key) implements Comparable<Leased> {
    static Leased of(KeyValue key) {
      return new Leased(key.lease(), key);
    }

    @Override
    public int compareTo(Leased other) {
      int byLease = Long.compare(lease, other.lease);
      return byLease != 0 ? byLease : key.compareKeys(other.key);
    }
  }

  /**
   * What a command made of the keys.
   *
   * @param looks keys that it had to look at
   */
  public record Applied(KeySpace after, KeyOutcome outcome, long looks) {}

  /** Whether nobody has used it. Then it needs no room anywhere. */
  public boolean isUnused() {
    return revision == FIRST
        && compacted == 0
        && leases.isEmpty()
        && accounts.size() == 0
        && retention.equals(Retention.DEFAULT);
  }

  /** The keys after {@code command}; the same when it is refused. */
  public Applied apply(KeyCommand command) {
    return switch (command) {
      case KeyCommand.Transact transact -> new TxnWork(this).apply(transact.txn());
      case KeyCommand.Compact compact -> compact(compact.revision());
      case KeyCommand.Grant grant -> grant(grant.id(), grant.ttlSeconds());
      case KeyCommand.Revoke revoke ->
          leases.get(revoke.id()) == null
              ? refused(KeyError.LEASE_NOT_FOUND)
              : new TxnWork(this).end(revoke.id());
      case KeyCommand.Expire expire ->
          leases.get(expire.id()) == null ? done(this) : new TxnWork(this).end(expire.id());
      case KeyCommand.NoteLeft noted -> done(with(next -> next.leases = noted(noted.leases())));
      case KeyCommand.Retain retain ->
          done(with(next -> next.retention = retain.retention()).trimmed());
      case KeyCommand.SetAccounts set ->
          set.before().equals(accounts)
              ? done(with(next -> next.accounts = set.after()))
              : refused(KeyError.ACCOUNTS_CHANGED);
    };
  }

  /** The same but for what {@code change} sets. */
  KeySpace with(Consumer<Draft> change) {
    var next = new Draft(this);
    change.accept(next);
    return next.finished();
  }

  /** Answers a transaction that changes nothing. */
  public Applied read(Txn txn) {
    if (!txn.isReadOnly()) {
      throw new IllegalArgumentException("a transaction that writes");
    }
    return new TxnWork(this).apply(txn);
  }

  private static Applied done(KeySpace after) {
    return new Applied(after, KeyOutcome.DONE, 1);
  }

  private Applied refused(KeyError error) {
    return new Applied(this, new KeyOutcome.Refused(error), 1);
  }

  private Applied compact(long to) {
    if (to <= compacted) {
      return refused(KeyError.COMPACTED);
    }
    return to > revision ? refused(KeyError.FUTURE_REVISION) : done(forgetBefore(to));
  }

  private KeySpace forgetBefore(long to) {
    var gone = new ArrayList<Long>();
    var done = new ArrayList<KeyEvent>(); // no read undoes them any more
    long bytes = 0;
    ZooVector.Cursor<Long, Past> cursor = pasts.cursor();
    while (cursor.next() && cursor.key() <= to) {
      done.addAll(Changes.marks(cursor.value().events()));
      if (cursor.key() < to) {
        gone.add(cursor.key());
        bytes += cursor.value().bytes();
      }
    }
    long goneBytes = bytes;
    return with(
        next -> {
          next.compacted = to;
          next.pasts = gone.size() == 1 ? pasts.remove(gone.getFirst()) : pasts.removeAll(gone);
          next.changes = changes.after(to, done);
          next.pastBytes -= goneBytes;
        });
  }

  /**
   * The same keys for another group, which goes on far behind the revisions that clients of this
   * one may have seen after it.
   */
  public KeySpace forNewGroup() {
    if (isUnused()) {
      return this;
    }
    long begin = revision + REVISIONS_BETWEEN_GROUPS;
    return with(
        next -> {
          next.revision = begin;
          next.compacted = begin;
          next.pasts = NO_PASTS.put(begin, Past.of(List.of(), digest));
          next.changes = Changes.NONE;
          next.pastBytes = 0;
        });
  }

  /** Without the oldest revisions that are over the limits. */
  KeySpace trimmed() {
    long oldest = Math.max(FIRST, compacted);
    long to = Math.max(oldest, revision - retention.revisions());
    long bytes = pastBytes;
    if (to - oldest <= retention.revisions() / TRIMMED_PART && bytes <= retention.bytes()) {
      return this; // many are forgotten at once: each alone would cost as much as a put
    }
    ZooVector.Cursor<Long, Past> cursor = pasts.cursor();
    while (cursor.next()
        && cursor.key() < revision
        && (cursor.key() < to || bytes > retention.bytes() - retention.bytes() / TRIMMED_PART)) {
      bytes -= cursor.value().bytes();
      to = Math.max(to, cursor.key() + 1);
    }
    return to == oldest ? this : forgetBefore(to);
  }

  private Applied grant(long id, long ttlSeconds) {
    if (ttlSeconds > Lease.MAX_TTL_SECONDS) {
      return refused(KeyError.LEASE_TTL_TOO_LARGE);
    }
    if (leases.get(id) != null) {
      return refused(KeyError.LEASE_EXISTS);
    }
    Lease lease = Lease.granted(id, Math.max(Lease.MIN_TTL_SECONDS, ttlSeconds));
    return new Applied(
        with(next -> next.leases = leases.put(id, lease)), new KeyOutcome.Granted(lease), 1);
  }

  private ZooVector<Long, Lease> noted(List<KeyCommand.Left> lefts) {
    ZooVector<Long, Lease> after = leases;
    for (KeyCommand.Left left : lefts) {
      Lease lease = after.get(left.id());
      if (lease != null) {
        after = after.put(left.id(), new Lease(left.id(), lease.ttlSeconds(), left.seconds()));
      }
    }
    return after;
  }

  /** The keys that end with a lease, in order. */
  public List<Bytes> keysOf(long lease) {
    var owned = new ArrayList<Bytes>();
    var lowest = new KeyValue(Bytes.EMPTY, Bytes.EMPTY, 0, 0, 0, lease);
    ZooVector.Cursor<Leased, KeyValue> cursor = leased.from(Leased.of(lowest));
    while (cursor.next() && cursor.key().lease() == lease) {
      owned.add(cursor.value().key());
    }
    return owned;
  }

  // The past

  /**
   * The keys as they were at a revision, or why they can not be told.
   *
   * @param at 0 or less for the newest
   */
  Optional<KeyError> faultOf(long at) {
    if (at > revision) {
      return Optional.of(KeyError.FUTURE_REVISION);
    }
    return at > 0 && at < compacted ? Optional.of(KeyError.COMPACTED) : Optional.empty();
  }

  /** A revision that has no {@link #faultOf}. */
  KeysAt keysAt(long at) {
    if (at <= 0 || at == revision) {
      return KeysAt.newest(keys);
    }
    if (pasts.get(at) == null) {
      throw new IllegalStateException("revision " + at + " is not kept");
    }
    return new KeysAt(keys, changes, pasts, at);
  }

  /**
   * {@link #digest} at an earlier revision.
   *
   * @return empty when it is not kept
   */
  public Optional<Long> digestAt(long at) {
    return Optional.ofNullable(pasts.get(at)).map(Past::digest);
  }

  /** Size of what revisions after {@code earlier} have replaced or deleted. */
  public long replacedBytesAfter(long earlier) {
    long bytes = 0;
    if (revision > earlier) {
      ZooVector.Cursor<Long, Past> cursor = pasts.after(earlier);
      while (cursor.next()) {
        bytes += cursor.value().replacedBytes();
      }
    }
    return bytes;
  }

  /**
   * What revisions have done, the oldest first.
   *
   * @param from at least {@link #compacted}
   */
  public Events eventsFrom(long from) {
    return new Events(pasts.from(from));
  }

  /** The events of one revision after the other. For one thread. */
  public static final class Events {
    private final ZooVector.Cursor<Long, Past> cursor;

    private Events(ZooVector.Cursor<Long, Past> cursor) {
      this.cursor = cursor;
    }

    /** Goes to the next revision; the first, when there was none yet. */
    public boolean next() {
      return cursor.next();
    }

    public long revision() {
      return cursor.key();
    }

    /** In the order in which the operations did them. */
    public List<KeyEvent> events() {
      return cursor.value().events();
    }
  }
}
