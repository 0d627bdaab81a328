package io.quorate.state.codec;

import io.quorate.state.bytes.ByteReader;
import io.quorate.state.bytes.ByteWriter;
import io.quorate.state.bytes.MalformedException;
import io.quorate.state.bytes.ValueCodec;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.mvcc.RangeQuery;
import io.quorate.state.mvcc.RevisionRetention;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.mvcc.auth.Accounts;
import io.quorate.state.tree.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Encodes {@link KeyCommand}s, transactions and key-value pairs. The type tags are persisted in the
 * Raft log: add new ones, but never change or reuse one.
 */
final class KeyCodec {
  // Flags of a put.
  private static final int HAS_VALUE = 1;
  private static final int HAS_LEASE = 2;
  private static final int NO_LEASE = 4;
  private static final int INCLUDE_PREVIOUS = 8;

  private KeyCodec() {}

  static void write(ByteWriter out, KeyCommand command) {
    switch (command) {
      case KeyCommand.Transact transact -> write(out.writeByte(1), transact.txn());
      case KeyCommand.Compact compact -> out.writeByte(2).writeSigned(compact.revision());
      case KeyCommand.Grant grant ->
          out.writeByte(3).writeFixed64(grant.id()).writeSigned(grant.ttlSeconds());
      case KeyCommand.Revoke revoke -> out.writeByte(4).writeFixed64(revoke.id());
      case KeyCommand.Expire expire ->
          out.writeByte(5).writeFixed64(expire.id()).writeSigned(expire.term());
      case KeyCommand.CheckpointLeases checkpoint -> {
        out.writeByte(6).writeVarint(checkpoint.leases().size());
        for (KeyCommand.RemainingTtl remaining : checkpoint.leases()) {
          out.writeFixed64(remaining.id()).writeSigned(remaining.seconds());
        }
      }
      case KeyCommand.SetRetention retain ->
          out.writeByte(7)
              .writeSigned(retain.retention().revisions())
              .writeSigned(retain.retention().bytes());
      case KeyCommand.SetAccounts set ->
          out.writeByte(8).writeBytes(set.before()).writeBytes(set.after().encoded());
      case KeyCommand.ChangeAccounts change ->
          AccountChangeCodec.write(
              out.writeByte(9).writeByte(change.byLocalOperator() ? 1 : 0), change.change());
    }
  }

  static KeyCommand readCommand(ByteReader in) throws MalformedException {
    int kind = in.readByte();
    return switch (kind) {
      case 1 -> new KeyCommand.Transact(readTxn(in));
      case 2 -> new KeyCommand.Compact(in.readSigned());
      case 3 -> new KeyCommand.Grant(in.readFixed64(), in.readSigned());
      case 4 -> new KeyCommand.Revoke(in.readFixed64());
      case 5 -> new KeyCommand.Expire(in.readFixed64(), in.readSigned());
      case 6 -> {
        int count = in.readCount();
        var leases = new ArrayList<KeyCommand.RemainingTtl>(count);
        for (int i = 0; i < count; i++) {
          leases.add(new KeyCommand.RemainingTtl(in.readFixed64(), in.readSigned()));
        }
        yield new KeyCommand.CheckpointLeases(leases);
      }
      case 7 ->
          new KeyCommand.SetRetention(new RevisionRetention(in.readSigned(), in.readSigned()));
      case 8 ->
          new KeyCommand.SetAccounts(
              ValueCodec.readRequiredBytes(in), Accounts.decode(ValueCodec.readRequiredBytes(in)));
      case 9 -> {
        boolean byLocalOperator = in.readBoolean();
        yield new KeyCommand.ChangeAccounts(AccountChangeCodec.read(in), byLocalOperator);
      }
      default -> throw new MalformedException("unknown key command " + kind);
    };
  }

  // Transactions

  static void write(ByteWriter out, Txn txn) {
    out.writeVarint(txn.compares().size());
    for (Txn.Compare compare : txn.compares()) {
      write(out, compare.range());
      out.writeByte(tagOf(compare.relation()));
      switch (compare.operand()) {
        case Txn.Operand.Version version -> out.writeByte(1).writeSigned(version.version());
        case Txn.Operand.CreateRevision createRevision ->
            out.writeByte(2).writeSigned(createRevision.revision());
        case Txn.Operand.ModRevision modified -> out.writeByte(3).writeSigned(modified.revision());
        case Txn.Operand.Lease lease -> out.writeByte(4).writeFixed64(lease.lease());
        case Txn.Operand.Value value -> out.writeByte(5).writeBytes(value.value());
      }
    }
    writeAll(out, txn.success());
    writeAll(out, txn.failure());
  }

  static Txn readTxn(ByteReader in) throws MalformedException {
    int count = in.readCount();
    var compares = new ArrayList<Txn.Compare>(count);
    for (int i = 0; i < count; i++) {
      compares.add(new Txn.Compare(readRange(in), toRelation(in.readByte()), readOperand(in)));
    }
    return new Txn(compares, readOps(in), readOps(in));
  }

  private static int tagOf(Txn.Relation relation) {
    return switch (relation) {
      case EQUAL -> 0;
      case GREATER -> 1;
      case LESS -> 2;
      case NOT_EQUAL -> 3;
    };
  }

  private static Txn.Relation toRelation(int tag) throws MalformedException {
    return switch (tag) {
      case 0 -> Txn.Relation.EQUAL;
      case 1 -> Txn.Relation.GREATER;
      case 2 -> Txn.Relation.LESS;
      case 3 -> Txn.Relation.NOT_EQUAL;
      default -> throw new MalformedException("unknown relation " + tag);
    };
  }

  private static Txn.Operand readOperand(ByteReader in) throws MalformedException {
    int kind = in.readByte();
    return switch (kind) {
      case 1 -> new Txn.Operand.Version(in.readSigned());
      case 2 -> new Txn.Operand.CreateRevision(in.readSigned());
      case 3 -> new Txn.Operand.ModRevision(in.readSigned());
      case 4 -> new Txn.Operand.Lease(in.readFixed64());
      case 5 -> new Txn.Operand.Value(ValueCodec.readRequiredBytes(in));
      default -> throw new MalformedException("unknown operand " + kind);
    };
  }

  private static void writeAll(ByteWriter out, List<Txn.Op> ops) {
    out.writeVarint(ops.size());
    for (Txn.Op op : ops) {
      switch (op) {
        case Txn.Range range -> write(out.writeByte(1), range.query());
        case Txn.Put put -> write(out.writeByte(2), put);
        case Txn.DeleteRange delete -> {
          write(out.writeByte(3), delete.range());
          out.writeByte(delete.previous() == Txn.Previous.INCLUDE ? 1 : 0);
        }
        case Txn.Nested nested -> write(out.writeByte(4), nested.txn());
      }
    }
  }

  private static List<Txn.Op> readOps(ByteReader in) throws MalformedException {
    int count = in.readCount();
    var ops = new ArrayList<Txn.Op>(count);
    for (int i = 0; i < count; i++) {
      int kind = in.readByte();
      ops.add(
          switch (kind) {
            case 1 -> new Txn.Range(readQuery(in));
            case 2 -> readPut(in);
            case 3 -> new Txn.DeleteRange(readRange(in), toPrevious(in.readBoolean()));
            case 4 -> new Txn.Nested(readTxn(in));
            default -> throw new MalformedException("unknown transaction operation " + kind);
          });
    }
    return ops;
  }

  private static Txn.Previous toPrevious(boolean include) {
    return include ? Txn.Previous.INCLUDE : Txn.Previous.OMIT;
  }

  private static void write(ByteWriter out, Txn.Put put) {
    long lease = put.lease().orElse(0);
    out.writeByte(
        (put.value().isPresent() ? HAS_VALUE : 0)
            | (lease != 0 ? HAS_LEASE : put.lease().isPresent() ? NO_LEASE : 0)
            | (put.previous() == Txn.Previous.INCLUDE ? INCLUDE_PREVIOUS : 0));
    if (lease != 0) {
      out.writeFixed64(lease);
    }
    out.writeBytes(put.key());
    put.value().ifPresent(out::writeBytes);
  }

  private static Txn.Put readPut(ByteReader in) throws MalformedException {
    int flags = in.readByte();
    OptionalLong lease =
        (flags & HAS_LEASE) != 0
            ? OptionalLong.of(in.readFixed64())
            : (flags & NO_LEASE) != 0 ? OptionalLong.of(0) : OptionalLong.empty();
    Bytes key = ValueCodec.readRequiredBytes(in);
    Optional<Bytes> value =
        (flags & HAS_VALUE) == 0 ? Optional.empty() : Optional.of(ValueCodec.readRequiredBytes(in));
    return new Txn.Put(key, value, lease, toPrevious((flags & INCLUDE_PREVIOUS) != 0));
  }

  static void write(ByteWriter out, KeyRange range) {
    if (range.isSingleKey()) {
      out.writeByte(0).writeBytes(range.from());
    } else {
      out.writeByte(1).writeBytes(range.from()).writeBytes(range.end().orElse(null));
    }
  }

  static KeyRange readRange(ByteReader in) throws MalformedException {
    return in.readBoolean()
        ? new KeyRange(ValueCodec.readRequiredBytes(in), Optional.ofNullable(in.readBytes()))
        : KeyRange.of(ValueCodec.readRequiredBytes(in));
  }

  private static void write(ByteWriter out, RangeQuery query) {
    write(out, query.range());
    RangeQuery.RevisionFilter filter = query.filter();
    out.writeSigned(query.revision())
        .writeSigned(query.limit())
        .writeByte(query.sorting().target().ordinal())
        .writeByte(query.sorting().order().ordinal())
        .writeByte(query.content().ordinal())
        .writeSigned(filter.minModRevision())
        .writeSigned(filter.maxModRevision())
        .writeSigned(filter.minCreateRevision())
        .writeSigned(filter.maxCreateRevision());
  }

  private static RangeQuery readQuery(ByteReader in) throws MalformedException {
    return new RangeQuery(
        readRange(in),
        in.readSigned(),
        in.readSigned(),
        new RangeQuery.Sorting(
            readEnum(RangeQuery.SortTarget.values(), in),
            readEnum(RangeQuery.SortOrder.values(), in)),
        readEnum(RangeQuery.Content.values(), in),
        new RangeQuery.RevisionFilter(
            in.readSigned(), in.readSigned(), in.readSigned(), in.readSigned()));
  }

  static <T> T readEnum(T[] constants, ByteReader in) throws MalformedException {
    int ordinal = in.readByte();
    if (ordinal >= constants.length) {
      throw new MalformedException("unknown enum ordinal " + ordinal);
    }
    return constants[ordinal];
  }

  // Keys

  /** Writes the metadata and the value, but not the key itself. */
  static void write(ByteWriter out, KeyValue key) {
    out.writeSigned(key.createRevision())
        .writeSigned(key.modRevision() - key.createRevision())
        .writeSigned(key.version());
    if (key.lease() == 0) {
      out.writeByte(0);
    } else {
      out.writeByte(1).writeFixed64(key.lease());
    }
    // Like writeBytes, without a copy of the value.
    out.writeVarint(key.valueBytes() + 1L).writeImmutable(key.readValue(ByteBuffer::wrap));
  }

  static KeyValue readKeyValue(Bytes key, ByteReader in) throws MalformedException {
    long createRevision = in.readSigned();
    long modRevision = createRevision + in.readSigned();
    long version = in.readSigned();
    long lease = in.readBoolean() ? in.readFixed64() : 0;
    return new KeyValue(
        key, ValueCodec.readRequiredBytes(in), createRevision, modRevision, version, lease);
  }
}
