package io.quorate.state.bytes;

import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.IllegalPathException;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.Stat;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes paths, ACLs, identities, lifetimes, stats and znodes. */
public final class ValueCodec {
  /**
   * The index of a scheme is its persisted code, so never reorder this list. Code 0 stands for any
   * other scheme, whose name follows.
   */
  private static final List<String> SCHEMES =
      List.of("", "world", "auth", "digest", "ip", "x509", "super");

  private ValueCodec() {}

  public static void write(ByteWriter out, ZPath path) {
    out.writeString(path.toString());
  }

  public static ZPath readPath(ByteReader in) throws MalformedException {
    try {
      return ZPath.of(in.readString());
    } catch (IllegalPathException e) {
      throw new MalformedException(e.getMessage() == null ? "invalid path" : e.getMessage());
    }
  }

  public static Bytes readRequiredBytes(ByteReader in) throws MalformedException {
    Bytes bytes = in.readBytes();
    if (bytes == null) {
      throw new MalformedException("a required byte string is null");
    }
    return bytes;
  }

  public static void write(ByteWriter out, Acl acl) {
    if (acl.equals(Acl.OPEN)) {
      out.writeByte(0);
    } else {
      writeEntries(out, acl);
    }
  }

  /**
   * Writes the ACL that a command gives to a new znode. {@link Acl#UNSPECIFIED} is the long form of
   * the open ACL, which no log below level 12 has.
   */
  public static void writeRequested(ByteWriter out, Acl acl) {
    if (acl.isUnspecified()) {
      writeEntries(out, acl);
    } else {
      write(out, acl);
    }
  }

  /** The inverse of {@link #writeRequested}. */
  public static Acl readRequestedAcl(ByteReader in) throws MalformedException {
    Acl acl = readAcl(in);
    boolean isLongFormOfOpen = acl != Acl.OPEN && acl.equals(Acl.OPEN);
    return isLongFormOfOpen ? Acl.UNSPECIFIED : acl;
  }

  private static void writeEntries(ByteWriter out, Acl acl) {
    out.writeVarint(acl.entries().size() + 1L);
    for (Acl.Entry entry : acl.entries()) {
      out.writeSigned(entry.perms());
      writeScheme(out, entry.scheme());
      out.writeString(entry.id());
    }
  }

  public static Acl readAcl(ByteReader in) throws MalformedException {
    int countPlusOne = in.readCount();
    if (countPlusOne == 0) {
      return Acl.OPEN;
    }
    var entries = new ArrayList<Acl.Entry>(countPlusOne - 1);
    for (int i = 1; i < countPlusOne; i++) {
      entries.add(new Acl.Entry(in.readSignedInt(), readScheme(in), in.readString()));
    }
    return new Acl(entries);
  }

  public static void write(ByteWriter out, Identity identity) {
    writeScheme(out, identity.scheme());
    out.writeString(identity.id());
  }

  public static Identity readIdentity(ByteReader in) throws MalformedException {
    return new Identity(readScheme(in), in.readString());
  }

  private static void writeScheme(ByteWriter out, String scheme) {
    int code = Math.max(0, SCHEMES.indexOf(scheme));
    out.writeByte(code);
    if (code == 0) {
      out.writeString(scheme);
    }
  }

  private static String readScheme(ByteReader in) throws MalformedException {
    int code = in.readByte();
    if (code >= SCHEMES.size()) {
      throw new MalformedException("unknown scheme " + code);
    }
    return code == 0 ? in.readString() : SCHEMES.get(code);
  }

  public static void write(ByteWriter out, Lifetime lifetime) {
    switch (lifetime) {
      case Lifetime.Persistent p -> out.writeByte(0);
      case Lifetime.Ephemeral e -> out.writeByte(1).writeFixed64(e.sessionId());
      case Lifetime.Container c -> out.writeByte(2);
      case Lifetime.Ttl t -> out.writeByte(3).writeVarint(t.ttlMs());
    }
  }

  public static Lifetime readLifetime(ByteReader in) throws MalformedException {
    int kind = in.readByte();
    return switch (kind) {
      case 0 -> Lifetime.PERSISTENT;
      case 1 -> new Lifetime.Ephemeral(in.readFixed64());
      case 2 -> Lifetime.CONTAINER;
      case 3 -> toTtl(in.readVarint());
      default -> throw new MalformedException("unknown lifetime " + kind);
    };
  }

  private static Lifetime toTtl(long ttlMs) throws MalformedException {
    if (ttlMs < 1 || ttlMs > Lifetime.MAX_TTL_MS) {
      throw new MalformedException("TTL out of range: " + ttlMs + " ms");
    }
    return new Lifetime.Ttl(ttlMs);
  }

  public static void write(ByteWriter out, Stat stat) {
    out.writeSigned(stat.czxid())
        .writeSigned(stat.mzxid())
        .writeSigned(stat.ctime())
        .writeSigned(stat.mtime())
        .writeSigned(stat.version())
        .writeSigned(stat.cversion())
        .writeSigned(stat.aversion())
        .writeFixed64(stat.ephemeralOwner())
        .writeSigned(stat.dataLength())
        .writeSigned(stat.numChildren())
        .writeSigned(stat.pzxid());
  }

  public static Stat readStat(ByteReader in) throws MalformedException {
    return new Stat(
        in.readSigned(),
        in.readSigned(),
        in.readSigned(),
        in.readSigned(),
        in.readSignedInt(),
        in.readSignedInt(),
        in.readSignedInt(),
        in.readFixed64(),
        in.readSignedInt(),
        in.readSignedInt(),
        in.readSigned());
  }

  /**
   * Writes a znode. Its later zxids and mtime are usually close to czxid and ctime, so they are
   * delta-encoded.
   */
  public static void write(ByteWriter out, Znode node) {
    writeMetadata(out, node);
    out.writeBytes(node.data().orElse(null));
  }

  /**
   * Encodes a znode followed by a checksum (see {@link ByteWriter#finishWithChecksum}), copying its
   * data only once.
   */
  public static byte[] encodeWithChecksum(Znode node, byte[] context) {
    var out = new ByteWriter(64);
    writeMetadata(out, node);
    return out.writeLastBytes(node.data().orElse(null)).finishWithChecksum(context);
  }

  private static void writeMetadata(ByteWriter out, Znode node) {
    out.writeSigned(node.czxid())
        .writeSigned(node.mzxid() - node.czxid())
        .writeSigned(node.pzxid() - node.czxid())
        .writeSigned(node.ctime())
        .writeSigned(node.mtime() - node.ctime())
        .writeSigned(node.version())
        .writeSigned(node.childCreations())
        .writeSigned(node.numChildren())
        .writeSigned(node.aversion());
    write(out, node.lifetime());
    write(out, node.acl());
    out.writeNullableString(node.contentType().orElse(null));
  }

  /**
   * Decodes znodes and interns their ACLs and content types, since even millions of znodes have
   * only a few distinct ones. Not thread-safe.
   */
  public static final class ZnodeReader {
    private final TreeMap<byte[], Acl> acls = new TreeMap<>(Arrays::compareUnsigned);
    private final TreeMap<String, String> contentTypes = new TreeMap<>();

    public Znode read(ByteReader in) throws MalformedException {
      long czxid = in.readSigned();
      long mzxid = czxid + in.readSigned();
      long pzxid = czxid + in.readSigned();
      long ctime = in.readSigned();
      long mtime = ctime + in.readSigned();
      int version = in.readSignedInt();
      int childCreations = in.readSignedInt();
      int numChildren = in.readSignedInt();
      int aversion = in.readSignedInt();
      Lifetime lifetime = readLifetime(in);
      Acl acl = readInternedAcl(in);
      String contentType = intern(in.readNullableString());
      Bytes data = in.readBytes();
      var stat =
          new Stat(czxid, mzxid, ctime, mtime, version, 0, aversion, 0, 0, numChildren, pzxid);
      return Znode.restore(data, contentType, acl, lifetime, stat, childCreations);
    }

    public Acl readInternedAcl(ByteReader in) throws MalformedException {
      Acl acl = readAcl(in);
      if (acl == Acl.OPEN) {
        return acl;
      }
      var key = new ByteWriter(64);
      write(key, acl);
      Acl existing = acls.putIfAbsent(key.toArray(), acl);
      return existing == null ? acl : existing;
    }

    private @Nullable String intern(@Nullable String contentType) {
      if (contentType == null) {
        return null;
      }
      String existing = contentTypes.putIfAbsent(contentType, contentType);
      return existing == null ? contentType : existing;
    }
  }
}
