package io.quorate.migration.zookeeper;

import io.quorate.protocol.zookeeper.jute.JuteReader;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.apache.jute.BinaryOutputArchive;
import org.apache.jute.Record;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.server.DataNode;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.Request;
import org.apache.zookeeper.server.util.SerializeUtils;
import org.apache.zookeeper.txn.CloseSessionTxn;
import org.apache.zookeeper.txn.CreateContainerTxn;
import org.apache.zookeeper.txn.CreateSessionTxn;
import org.apache.zookeeper.txn.CreateTTLTxn;
import org.apache.zookeeper.txn.CreateTxn;
import org.apache.zookeeper.txn.DeleteTxn;
import org.apache.zookeeper.txn.ErrorTxn;
import org.apache.zookeeper.txn.MultiTxn;
import org.apache.zookeeper.txn.SetACLTxn;
import org.apache.zookeeper.txn.SetDataTxn;
import org.apache.zookeeper.txn.Txn;
import org.apache.zookeeper.txn.TxnDigest;
import org.apache.zookeeper.txn.TxnHeader;
import org.jspecify.annotations.Nullable;

/**
 * Applies random transactions to ZooKeeper's own {@link DataTree} and produces the messages that a
 * leader would send for it, including fuzzy snapshots taken while transactions commit.
 */
final class DataTreeRig {
  static final long EPOCH = 5L << 32;
  private static final List<String> NAMES = List.of("a", "b", "c", "ä");

  final DataTree tree = new DataTree();
  final Map<Long, Integer> sessions = new TreeMap<>();
  private final Random random;
  private final List<EnsembleMessage> unsentMessages = new ArrayList<>();

  /** Every transaction so far, in the form in which a ZooKeeper server logs it. */
  final List<Request> loggedRequests = new ArrayList<>();

  private long zxid = EPOCH;
  private long timeMs = 1_700_000_000_000L;

  DataTreeRig(Random random) {
    this.random = random;
    tree.addConfigNode();
  }

  /** Returns and clears the transactions committed since the last call. */
  List<EnsembleMessage> drainMessages() {
    var messages = List.copyOf(unsentMessages);
    unsentMessages.clear();
    return messages;
  }

  /** Returns a fuzzy snapshot, followed by the transactions that committed while it was taken. */
  List<EnsembleMessage> fuzzySnapshot() throws IOException {
    var messages = new ArrayList<EnsembleMessage>();
    messages.add(new EnsembleMessage(EnsembleMessage.Kind.SNAPSHOT, zxid));
    unsentMessages.clear();
    var bytes = new ByteArrayOutputStream();
    var archive =
        new BinaryOutputArchive(new DataOutputStream(bytes)) {
          @Override
          public void writeString(String text, String tag) throws IOException {
            if ("path".equals(tag)) {
              for (int i = random.nextInt(4); i > 1; i--) {
                commitRandomTransaction();
              }
            }
            super.writeString(text, tag);
          }
        };
    SerializeUtils.serializeSnapshot(tree, archive, new TreeMap<>(sessions));
    ZooKeeperSnapshotReader.split(new JuteReader(bytes.toByteArray()), messages::add);
    messages.addAll(drainMessages());
    messages.add(new EnsembleMessage(EnsembleMessage.Kind.UP_TO_DATE, EPOCH));
    return messages;
  }

  /** Commits a random transaction. */
  void commitRandomTransaction() throws IOException {
    zxid++;
    timeMs += random.nextInt(1000);
    long session = 0x1000_0000_0000_0000L + random.nextInt(4);
    var header = new TxnHeader(session, random.nextInt(100), zxid, timeMs, OpCode.error);
    Record body = new ErrorTxn(-101);
    if (random.nextInt(12) == 0) {
      if (sessions.remove(session) == null) {
        sessions.put(session, 10_000);
        header.setType(OpCode.createSession);
        body = new CreateSessionTxn(10_000);
      } else {
        header.setType(OpCode.closeSession);
        body = new CloseSessionTxn(new ArrayList<>(tree.getEphemerals(session)));
      }
    } else if (random.nextInt(12) == 0) {
      // A multi of two independent operations.
      var txns = new ArrayList<Txn>();
      txns.add(
          new Txn(OpCode.setData, serialize(new SetDataTxn("/", randomData(), 1 + version("/")))));
      txns.add(
          random.nextInt(3) == 0
              ? new Txn(OpCode.error, serialize(new ErrorTxn(-103)))
              : new Txn(
                  OpCode.create,
                  serialize(
                      new CreateTxn(
                          "/m" + zxid,
                          randomData(),
                          randomAcl(),
                          false,
                          1 + node("/").stat.getCversion()))));
      header.setType(OpCode.multi);
      body = new MultiTxn(txns);
    } else {
      String path = randomPath();
      if (node(path) == null) {
        String parent = parent(path);
        if (node(parent) != null && node(parent).stat.getEphemeralOwner() == 0) {
          body = randomCreateTxn(path, 1 + node(parent).stat.getCversion(), session, header);
        }
      } else if (random.nextInt(3) == 0 && node(path).getChildren().isEmpty()) {
        header.setType(OpCode.delete);
        body = new DeleteTxn(path);
      } else if (random.nextBoolean()) {
        header.setType(OpCode.setData);
        body = new SetDataTxn(path, randomData(), 1 + version(path));
      } else {
        header.setType(OpCode.setACL);
        body = new SetACLTxn(path, randomAcl(), 1 + node(path).stat.getAversion());
      }
    }
    commit(header, body);
  }

  private void commit(TxnHeader header, Record body) throws IOException {
    long session = header.getClientId();
    tree.processTxn(header, body);
    var request = new Request(session, header.getCxid(), header.getType(), header, body, zxid);
    request.setTxnDigest(new TxnDigest(2, tree.getTreeDigest()));
    loggedRequests.add(request);
    var bytes = new ByteArrayOutputStream();
    bytes.write(serialize(header));
    bytes.write(serialize(body));
    bytes.write(serialize(new TxnDigest(2, tree.getTreeDigest())));
    unsentMessages.add(
        new EnsembleMessage(EnsembleMessage.Kind.TRANSACTION, zxid, bytes.toByteArray()));
  }

  /** Commits an error transaction for a rejected request. */
  void commitError(long session, int cxid, int error) throws IOException {
    zxid++;
    commit(new TxnHeader(session, cxid, zxid, timeMs, OpCode.error), new ErrorTxn(error));
  }

  void openSession(long session, int cxid, int timeoutMs) throws IOException {
    zxid++;
    sessions.put(session, timeoutMs);
    commit(
        new TxnHeader(session, cxid, zxid, timeMs, OpCode.createSession),
        new CreateSessionTxn(timeoutMs));
  }

  long zxid() {
    return zxid;
  }

  /** Returns a serialized snapshot taken with no concurrent transactions. */
  byte[] consistentSnapshot() throws IOException {
    var bytes = new ByteArrayOutputStream();
    SerializeUtils.serializeSnapshot(
        tree, new BinaryOutputArchive(new DataOutputStream(bytes)), new TreeMap<>(sessions));
    return bytes.toByteArray();
  }

  private Record randomCreateTxn(String path, int parentCversion, long session, TxnHeader header) {
    return switch (random.nextInt(6)) {
      case 0 -> {
        header.setType(OpCode.createContainer);
        yield new CreateContainerTxn(path, randomData(), randomAcl(), parentCversion);
      }
      case 1 -> {
        header.setType(OpCode.createTTL);
        yield new CreateTTLTxn(path, randomData(), randomAcl(), parentCversion, 1_000);
      }
      default -> {
        header.setType(OpCode.create);
        yield new CreateTxn(
            path,
            randomData(),
            randomAcl(),
            sessions.containsKey(session) && random.nextBoolean(),
            parentCversion);
      }
    };
  }

  private static byte[] serialize(Record record) throws IOException {
    var bytes = new ByteArrayOutputStream();
    record.serialize(new BinaryOutputArchive(new DataOutputStream(bytes)), "");
    return bytes.toByteArray();
  }

  private int version(String path) {
    return node(path).stat.getVersion();
  }

  DataNode node(String path) {
    return tree.getNode(path);
  }

  private String randomPath() {
    var path = new StringBuilder();
    for (int depth = 1 + random.nextInt(3); depth > 0; depth--) {
      path.append('/').append(NAMES.get(random.nextInt(NAMES.size())));
    }
    return path.toString();
  }

  private static String parent(String path) {
    return path.substring(0, path.lastIndexOf('/'));
  }

  private byte @Nullable [] randomData() {
    if (random.nextInt(5) == 0) {
      return null;
    }
    var data = new byte[random.nextInt(20)];
    random.nextBytes(data);
    return data;
  }

  private List<ACL> randomAcl() {
    return random.nextBoolean()
        ? ZooDefs.Ids.OPEN_ACL_UNSAFE
        : List.of(new ACL(1 + random.nextInt(31), new Id("digest", "web:" + random.nextInt(9))));
  }
}
