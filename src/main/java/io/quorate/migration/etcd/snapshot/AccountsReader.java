package io.quorate.migration.etcd.snapshot;

import static io.quorate.migration.etcd.snapshot.InvalidSnapshotException.corrupt;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.security.auth.EtcdPasswords;
import io.quorate.security.auth.EtcdTokens;
import io.quorate.state.bytes.MalformedException;
import io.quorate.state.bytes.ProtobufMessage;
import io.quorate.state.mvcc.auth.Accounts;
import io.quorate.state.mvcc.auth.PasswordHash;
import io.quorate.state.mvcc.auth.Permission;
import io.quorate.state.mvcc.auth.Role;
import io.quorate.state.mvcc.auth.User;
import io.quorate.state.tree.Bytes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Reads the users and roles of an etcd snapshot. Not thread-safe.
 *
 * <pre>
 * User        1 name, 2 bcrypt hash, 3 roles, 4 options {1 no password}
 * Role        1 name, 2 permissions
 * Permission  1 type, 2 key, 3 range end
 * </pre>
 */
final class AccountsReader {
  private final Consumer<String> warnings;
  private Accounts accounts = Accounts.NONE;
  private boolean enabled;
  private long authRevision;

  AccountsReader(BoltReader database, Consumer<String> warnings) throws IOException {
    this.warnings = warnings;
    database.forEach(Buckets.AUTH, this::readSetting);
    database.forEach(Buckets.USERS, entry -> add(entry, this::addUser));
    database.forEach(Buckets.ROLES, entry -> add(entry, this::addRole));
    if (accounts.sizeBytes() > 0 || enabled || authRevision > 1) {
      accounts = accounts.withRevision(revision());
    }
    if (enabled) {
      // etcd's tokens are not in its snapshots, so clients authenticate again.
      accounts =
          accounts.withSettings(new Accounts.Settings(true, EtcdTokens.newSecret(), revision()));
    }
  }

  /** Unlike the constructor, applies no limits: a cluster may hold more than it would import. */
  static List<String> usersWithUnmatchablePassword(BoltReader database) throws IOException {
    var names = new ArrayList<String>();
    database.forEach(
        Buckets.USERS,
        entry -> {
          Bytes hash = EtcdSnapshot.parse(entry.value(), Buckets.USERS).bytes(2);
          if (hash.equals(Buckets.UNMATCHABLE_PASSWORD.hash())) {
            names.add(new String(entry.key().backingArray(), UTF_8));
          }
        });
    return names;
  }

  Accounts accounts() {
    return accounts;
  }

  long authRevision() {
    return authRevision;
  }

  /** etcd's auth revision starts at 1, that of {@link Accounts} at 0. */
  private long revision() {
    return Math.max(1, authRevision - 1);
  }

  private void readSetting(BoltReader.Entry entry) throws IOException {
    Bytes value = entry.value();
    if (entry.key().equals(Buckets.AUTH_ENABLED)
        && value.size() == 1
        && (value.buffer().get() & ~1) == 0) {
      enabled = value.buffer().get() == 1;
    } else if (entry.key().equals(Buckets.AUTH_REVISION)
        && value.size() == Long.BYTES
        && value.buffer().getLong() >= 0) {
      authRevision = value.buffer().getLong();
    } else {
      // Ignoring it could turn authentication off.
      throw corrupt("bucket auth has an invalid entry");
    }
  }

  @FunctionalInterface
  private interface AccountParser {
    void parse(String name, ProtobufMessage fields) throws MalformedException, IOException;
  }

  private void add(BoltReader.Entry entry, AccountParser parser) throws IOException {
    try {
      ProtobufMessage fields = ProtobufMessage.parse(entry.value(), "account");
      if (!fields.bytes(1).equals(entry.key())) {
        throw new MalformedException("it is stored under another name");
      }
      parser.parse(decodeName(entry.key()), fields);
    } catch (MalformedException e) {
      throw corrupt("a user or role is invalid (" + e.getMessage() + ")");
    }
    if (accounts.sizeBytes() > Accounts.MAX_BYTES) {
      throw new InvalidSnapshotException(
          "the users and roles of the etcd snapshot exceed the limit of "
              + (Accounts.MAX_BYTES >> 20)
              + " MB; in etcd, delete some or grant prefixes instead of single keys, and take a"
              + " new snapshot");
    }
  }

  private void addUser(String name, ProtobufMessage fields) throws MalformedException, IOException {
    var roles = new ArrayList<String>();
    for (Bytes role : fields.repeated(3)) {
      roles.add(decodeName(role));
    }
    boolean noPassword = ProtobufMessage.parse(fields.bytes(4), "options").number(1) != 0;
    PasswordHash password = noPassword ? PasswordHash.NONE : passwordOf(name, fields.bytes(2));
    accounts = accounts.withUser(name, new User(password, revision(), roles));
  }

  private PasswordHash passwordOf(String user, Bytes stored) {
    String hash = new String(stored.backingArray(), ISO_8859_1);
    Optional<PasswordHash> parsed =
        hash.startsWith("$") ? EtcdPasswords.parse(hash) : Optional.empty();
    if (parsed.isEmpty()) {
      warnings.accept(
          ("The password of user %s was not imported, because its hash is not bcrypt with a cost of"
                  + " at most %d. Set it again with etcdctl user passwd")
              .formatted(user, EtcdPasswords.MAX_COST));
    }
    return parsed.orElse(Buckets.UNMATCHABLE_PASSWORD);
  }

  private void addRole(String name, ProtobufMessage fields) throws MalformedException {
    List<Permission> permissions = new ArrayList<>();
    for (Bytes encoded : fields.repeated(2)) {
      ProtobufMessage permission = ProtobufMessage.parse(encoded, "permission");
      long type = permission.number(1);
      if (type >= 0 && type < Permission.Type.values().length) { // etcd ignores other types
        permissions.add(
            new Permission(
                Permission.Type.values()[(int) type], permission.bytes(2), permission.bytes(3)));
      }
    }
    accounts = accounts.withRole(name, new Role(permissions));
  }

  private static String decodeName(Bytes encoded) throws InvalidSnapshotException {
    String name = new String(encoded.backingArray(), UTF_8);
    if (!Bytes.utf8(name).equals(encoded) || name.length() > Accounts.MAX_NAME_CHARS) {
      throw new InvalidSnapshotException(
          ("the etcd snapshot has a user or role whose name is not UTF-8 of at most %d characters"
                  + " (it starts with \"%.40s\"); replace it in etcd and take a new snapshot")
              .formatted(Accounts.MAX_NAME_CHARS, name.replaceAll("\\p{Cc}", "?")));
    }
    return name;
  }
}
