package io.quorate.state.mvcc.auth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.quorate.state.bytes.MalformedException;
import io.quorate.state.bytes.ProtobufMessage;
import io.quorate.state.bytes.ProtobufWriter;
import io.quorate.state.tree.Bytes;
import java.util.ArrayList;

/**
 * Serializes {@link Accounts} in the protobuf wire format, which is in use since format level 4.
 * Field numbers must never change.
 *
 * <pre>
 * Accounts    1 enabled, 2 revision, 3 secret, 4 users, 5 roles, 6 secret revision
 * map entry   1 name, 2 value
 * User        1 password hash, 2 salt, 3 roles, 4 password revision
 * Role        1 permissions
 * Permission  1 type, 2 key, 3 range end
 * </pre>
 */
final class AccountsFormat {
  private AccountsFormat() {}

  static Bytes write(Accounts accounts) {
    Accounts.Settings settings = accounts.settings();
    ProtobufWriter out =
        new ProtobufWriter()
            .number(1, settings.enabled() ? 1 : 0)
            .number(2, accounts.revision())
            .bytes(3, settings.secret());
    for (String name : accounts.userNames()) {
      out.element(4, mapEntry(name, encode(requireNonNull(accounts.user(name)))));
    }
    for (String name : accounts.roleNames()) {
      out.element(5, mapEntry(name, encode(requireNonNull(accounts.role(name)))));
    }
    return out.number(6, settings.secretRevision()).toBytes();
  }

  private static Bytes encode(User user) {
    ProtobufWriter out =
        new ProtobufWriter().bytes(1, user.password().hash()).bytes(2, user.password().salt());
    user.roles().forEach(role -> out.element(3, Bytes.utf8(role)));
    return out.number(4, user.passwordRevision()).toBytes();
  }

  private static Bytes encode(Role role) {
    var out = new ProtobufWriter();
    for (Permission permission : role.permissions()) {
      out.element(
          1,
          new ProtobufWriter()
              .number(1, permission.type().ordinal())
              .bytes(2, permission.key())
              .bytes(3, permission.rangeEnd())
              .toBytes());
    }
    return out.toBytes();
  }

  private static Bytes mapEntry(String name, Bytes value) {
    return new ProtobufWriter().element(1, Bytes.utf8(name)).element(2, value).toBytes();
  }

  static Accounts read(Bytes stored) throws MalformedException {
    ProtobufMessage message = parse(stored);
    Accounts accounts =
        Accounts.NONE
            .withSettings(
                new Accounts.Settings(message.number(1) != 0, message.bytes(3), message.number(6)))
            .withRevision(message.number(2));
    for (Bytes encoded : message.repeated(4)) {
      ProtobufMessage entry = parse(encoded);
      accounts = accounts.withUser(decodeUtf8(entry.bytes(1)), readUser(parse(entry.bytes(2))));
    }
    for (Bytes encoded : message.repeated(5)) {
      ProtobufMessage entry = parse(encoded);
      accounts = accounts.withRole(decodeUtf8(entry.bytes(1)), readRole(parse(entry.bytes(2))));
    }
    return accounts;
  }

  private static User readUser(ProtobufMessage user) {
    return new User(
        new PasswordHash(user.bytes(1), user.bytes(2)),
        user.number(4),
        user.repeated(3).stream().map(AccountsFormat::decodeUtf8).toList());
  }

  private static Role readRole(ProtobufMessage role) throws MalformedException {
    var permissions = new ArrayList<Permission>();
    for (Bytes encoded : role.repeated(1)) {
      ProtobufMessage permission = parse(encoded);
      long number = permission.number(1);
      // Format level 4 stored any number and treated an unknown one as READWRITE.
      Permission.Type type =
          number == 0
              ? Permission.Type.READ
              : number == 1 ? Permission.Type.WRITE : Permission.Type.READWRITE;
      permissions.add(new Permission(type, permission.bytes(2), permission.bytes(3)));
    }
    return new Role(permissions);
  }

  private static String decodeUtf8(Bytes bytes) {
    return new String(bytes.backingArray(), UTF_8);
  }

  /** Skips unknown fields: format level 4 stored those of a client's permission message. */
  private static ProtobufMessage parse(Bytes bytes) throws MalformedException {
    return ProtobufMessage.parse(bytes, "etcd users and roles");
  }
}
