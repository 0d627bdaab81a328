package io.quorate.state.codec;

import io.quorate.state.EtcdMigration;
import io.quorate.state.EtcdMigration.Change;
import io.quorate.state.EtcdMigration.Freeze;
import io.quorate.state.EtcdMigration.Member;
import io.quorate.state.EtcdMigration.Step;
import io.quorate.state.EtcdMigration.TlsPaths;
import io.quorate.state.bytes.ByteReader;
import io.quorate.state.bytes.ByteWriter;
import io.quorate.state.bytes.MalformedException;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes the state and the steps of an {@link EtcdMigration}. The type tags are persisted and must
 * never change.
 */
final class EtcdMigrationCodec {
  private EtcdMigrationCodec() {}

  static void write(ByteWriter out, EtcdMigration etcd) {
    write(out.writeFixed64(etcd.clusterId()), etcd.tls());
    write(out, etcd.members());
    out.writeSigned(etcd.authVersion())
        .writeFixed64(etcd.freeze().alarmId())
        .writeSigned(etcd.freeze().sinceMs())
        .writeByte(etcd.freeze().isVerified() ? 1 : 0)
        .writeString(etcd.cancelReason());
  }

  static EtcdMigration read(ByteReader in) throws MalformedException {
    return new EtcdMigration(
        in.readFixed64(),
        readTls(in),
        readMembers(in),
        in.readSigned(),
        new Freeze(in.readFixed64(), in.readSigned(), in.readBoolean()),
        in.readString());
  }

  static void write(ByteWriter out, Step step) {
    switch (step) {
      case Step.Start start -> {
        MigrationCodec.write(out.writeByte(1), start.source());
        write(out, start.tls());
        write(out.writeFixed64(start.clusterId()), start.members());
      }
      case Step.BeginCutover cutover -> out.writeByte(2);
      case Step.Abandon abandon -> out.writeByte(3);
      case Step.Release release -> out.writeByte(4);
      case Step.Claim claim -> out.writeByte(5).writeVarint(claim.attempt());
      case Step.Advance advance ->
          write(
              out.writeByte(6).writeVarint(advance.attempt()).writeVarint(advance.number()),
              advance.change());
    }
  }

  static Step readStep(ByteReader in) throws MalformedException {
    int kind = in.readByte();
    return switch (kind) {
      case 1 ->
          new Step.Start(
              MigrationCodec.readSource(in), readTls(in), in.readFixed64(), readMembers(in));
      case 2 -> new Step.BeginCutover();
      case 3 -> new Step.Abandon();
      case 4 -> new Step.Release();
      case 5 -> new Step.Claim(in.readNonNegativeInt());
      case 6 -> new Step.Advance(in.readNonNegativeInt(), in.readNonNegativeInt(), readChange(in));
      default -> throw new MalformedException("unknown etcd migration step " + kind);
    };
  }

  private static void write(ByteWriter out, Change change) {
    switch (change) {
      case Change.BeginCopy begin -> out.writeByte(1);
      case Change.Replicate replicate -> KeyStepCodec.writeAll(out.writeByte(2), replicate.steps());
      case Change.EndCopy end -> out.writeByte(3);
      case Change.SetMembers members -> write(out.writeByte(4), members.members());
      case Change.SetAuthVersion auth -> out.writeByte(5).writeSigned(auth.version());
      case Change.Compared compared -> out.writeByte(6).writeByte(compared.isEqual() ? 1 : 0);
      case Change.Freezing freezing -> out.writeByte(7).writeFixed64(freezing.alarmId());
      case Change.Verified verified -> out.writeByte(8).writeSigned(verified.revision());
      case Change.CancelCutover cancel -> out.writeByte(9).writeString(cancel.reason());
      case Change.Unfrozen unfrozen -> out.writeByte(10);
      case Change.TakeOver takeOver -> out.writeByte(11);
    }
  }

  private static Change readChange(ByteReader in) throws MalformedException {
    int kind = in.readByte();
    return switch (kind) {
      case 1 -> new Change.BeginCopy();
      case 2 -> new Change.Replicate(KeyStepCodec.readSteps(in));
      case 3 -> new Change.EndCopy();
      case 4 -> new Change.SetMembers(readMembers(in));
      case 5 -> new Change.SetAuthVersion(in.readSigned());
      case 6 -> new Change.Compared(in.readBoolean());
      case 7 -> new Change.Freezing(in.readFixed64());
      case 8 -> new Change.Verified(in.readSigned());
      case 9 -> new Change.CancelCutover(in.readString());
      case 10 -> new Change.Unfrozen();
      case 11 -> new Change.TakeOver();
      default -> throw new MalformedException("unknown etcd migration change " + kind);
    };
  }

  private static void write(ByteWriter out, TlsPaths tls) {
    out.writeString(tls.cacert()).writeString(tls.cert()).writeString(tls.key());
  }

  private static TlsPaths readTls(ByteReader in) throws MalformedException {
    return new TlsPaths(in.readString(), in.readString(), in.readString());
  }

  private static void write(ByteWriter out, List<Member> members) {
    out.writeVarint(members.size());
    for (Member member : members) {
      out.writeFixed64(member.id()).writeString(member.name()).writeString(member.url());
    }
  }

  private static List<Member> readMembers(ByteReader in) throws MalformedException {
    int count = in.readCount();
    var members = new ArrayList<Member>(count);
    for (int i = 0; i < count; i++) {
      members.add(new Member(in.readFixed64(), in.readString(), in.readString()));
    }
    return members;
  }
}
