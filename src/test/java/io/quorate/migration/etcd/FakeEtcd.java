package io.quorate.migration.etcd;

import io.quorate.migration.etcd.snapshot.EtcdSnapshotWriter;
import io.quorate.protocol.etcd.client.EtcdCluster;
import io.quorate.protocol.etcd.client.EtcdEndpoint;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyEvent;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.mvcc.Lease;
import io.quorate.state.mvcc.rows.EtcdHash;
import io.quorate.state.mvcc.rows.RowLayout;
import io.quorate.state.tree.Bytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/** An in-memory etcd of three members, e1 to e3, at {@code http://e1:2379} and so on. */
final class FakeEtcd implements EtcdCluster {
  static final String URLS = "http://e1:2379,http://e2:2379,http://e3:2379";
  static final List<Long> MEMBER_IDS = List.of(1L, 2L, 3L);

  /** Members that refuse connections. */
  final Set<Long> stopped = ConcurrentHashMap.newKeySet();

  /** Members whose connections time out. */
  final Set<Long> unreachable = ConcurrentHashMap.newKeySet();

  final Set<Long> alarms = ConcurrentHashMap.newKeySet();
  final Map<String, Long> membersByUrl =
      new ConcurrentHashMap<>(
          Map.of("http://e1:2379", 1L, "http://e2:2379", 2L, "http://e3:2379", 3L));
  final AtomicInteger snapshots = new AtomicInteger();

  /** Makes the hash wrong while an alarm is active. */
  volatile boolean corruptsFrozenHash;

  /** URLs that every member advertises before its own. */
  volatile List<String> sharedUrls = List.of();

  /** A revision that no watch delivers; 0 for none. */
  volatile long undeliverableRevision;

  volatile boolean servesV2;

  private volatile KeySpace keys = KeySpace.EMPTY;

  KeySpace keys() {
    return keys;
  }

  /** Returns false if an alarm rejects the write. Like etcd, accepts account changes regardless. */
  synchronized boolean write(KeyCommand command) {
    boolean isAccepted = alarms.isEmpty() || command instanceof KeyCommand.ChangeAccounts;
    keys = isAccepted ? keys.apply(command).after() : keys;
    return isAccepted;
  }

  @Override
  public EtcdEndpoint endpoint(String url) {
    return new Endpoint(url);
  }

  @Override
  public void close() {}

  private final class Endpoint implements EtcdEndpoint {
    private final String url;

    Endpoint(String url) {
      this.url = url;
    }

    private KeySpace local() throws IOException {
      Long id = membersByUrl.get(url);
      if (id != null && unreachable.contains(id)) {
        throw new IOException(url + " timed out");
      }
      if (id == null || stopped.contains(id)) {
        throw new ConnectionRefusedException(url + " refused the connection");
      }
      return keys;
    }

    private KeySpace linearizable() throws IOException {
      KeySpace current = local();
      if (stopped.size() > 1) {
        throw new ErrorResponseException(url + " responded: etcdserver: no leader");
      }
      return current;
    }

    @Override
    public String url() {
      return url;
    }

    @Override
    public Header identify() throws IOException {
      long revision = local().revision();
      return new Header(42, membersByUrl.getOrDefault(url, 0L), revision);
    }

    @Override
    public long revision() throws IOException {
      return linearizable().revision();
    }

    @Override
    public boolean isCompacted(long revision) throws IOException {
      return revision < local().compactRevision();
    }

    @Override
    public List<Member> members() throws IOException {
      local();
      return MEMBER_IDS.stream()
          .map(
              id ->
                  new Member(
                      id,
                      "e" + id,
                      Stream.concat(sharedUrls.stream(), Stream.of("http://e" + id + ":2379"))
                          .toList()))
          .toList();
    }

    @Override
    public Hash hash() throws IOException {
      KeySpace current = local();
      int hash =
          EtcdHash.of(current, current.revision(), current.compactRevision(), RowLayout.NONE);
      boolean isCorrupt = corruptsFrozenHash && !alarms.isEmpty();
      return new Hash(isCorrupt ? ~hash : hash, current.revision(), current.compactRevision());
    }

    @Override
    public OptionalLong authVersion() throws IOException {
      return OptionalLong.of(linearizable().accounts().revision());
    }

    @Override
    public long keyCount() throws IOException {
      return linearizable().keys().size();
    }

    @Override
    public boolean isAuthEnabled() throws IOException {
      return linearizable().accounts().enabled();
    }

    @Override
    public boolean hasAccounts() throws IOException {
      return !linearizable().accounts().isUnused();
    }

    @Override
    public boolean servesV2() {
      return servesV2;
    }

    @Override
    public Set<Long> corruptAlarms() throws IOException {
      linearizable();
      return Set.copyOf(alarms);
    }

    @Override
    public void activateCorruptAlarm(long memberId) throws IOException {
      synchronized (FakeEtcd.this) {
        linearizable();
        alarms.add(memberId);
      }
    }

    @Override
    public void deactivateCorruptAlarm(long memberId) throws IOException {
      linearizable();
      alarms.remove(memberId);
    }

    @Override
    public List<Long> leaseIds() throws IOException {
      var ids = new ArrayList<Long>();
      for (var cursor = local().leases().cursor(); cursor.next(); ) {
        ids.add(cursor.key());
      }
      return ids;
    }

    @Override
    public List<Lease> leases(List<Long> ids) throws IOException {
      var leases = new ArrayList<Lease>();
      for (var cursor = linearizable().leases().cursor(); cursor.next(); ) {
        if (ids.contains(cursor.key())) {
          leases.add(cursor.value());
        }
      }
      return leases;
    }

    @Override
    public void snapshot(SnapshotSink sink) throws IOException {
      var file = new ByteArrayOutputStream();
      EtcdSnapshotWriter.write(local(), file);
      snapshots.incrementAndGet();
      sink.accept(file.toByteArray(), 0);
    }

    @Override
    public Watch watch(long fromRevision) {
      return new Watch() {
        private long next = fromRevision;

        @Override
        public List<Event> nextRevision(long timeoutMs) throws IOException {
          KeySpace current = local();
          if (next < current.compactRevision()) {
            throw new CompactedException("compacted");
          }
          KeySpace.RevisionCursor history = current.eventsFrom(next);
          if (next == undeliverableRevision || !history.next()) {
            MigrationLog.sleep(Math.min(timeoutMs, 10));
            return List.of();
          }
          next++;
          return history.events().stream().map(FakeEtcd::toEvent).toList();
        }

        @Override
        public void close() {}
      };
    }
  }

  private static EtcdEndpoint.Event toEvent(KeyEvent event) {
    return event instanceof KeyEvent.Put
        ? new EtcdEndpoint.Event(event.keyValue(), false)
        : new EtcdEndpoint.Event(
            new KeyValue(event.key(), Bytes.EMPTY, 0, event.revision(), 0, 0), true);
  }
}
