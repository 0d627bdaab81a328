package io.quorate.security.auth;

import io.quorate.state.tree.Identity;
import io.quorate.storage.files.TextFile;
import io.quorate.storage.files.TextValues;
import io.quorate.storage.files.UserEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import javax.security.auth.Subject;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.AppConfigurationEntry.LoginModuleControlFlag;
import javax.security.auth.login.Configuration;
import javax.security.auth.login.LoginContext;
import javax.security.auth.login.LoginException;
import javax.security.sasl.AuthorizeCallback;
import javax.security.sasl.RealmCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.jspecify.annotations.Nullable;

/**
 * SASL authentication for ZooKeeper clients: DIGEST-MD5 with a password file, and Kerberos with a
 * keytab. Both files are reread for each login.
 *
 * <p>Thread-safe. A login does blocking file I/O, so it must not run on an event loop.
 *
 * <p>Source: ZooKeeper's {@code ZooKeeperSaslServer} and {@code SaslServerCallbackHandler}.
 */
public final class SaslAuthenticator {
  /** The DIGEST-MD5 service name, which all clients send regardless of the server's name. */
  private static final String SERVICE = "zookeeper";

  private static final String DIGEST_HOST = "zk-sasl-md5";

  /** First byte of the initial GSS-API token. DIGEST-MD5 starts with an empty token. */
  private static final int GSS_TOKEN = 0x60;

  private static final int ROOT_UID = 0;

  /** All group and other permission bits. */
  private static final Set<PosixFilePermission> GROUP_AND_OTHER_PERMISSIONS =
      PosixFilePermissions.fromString("---rwxrwx");

  private final Optional<Path> users;
  private final Optional<Service> service;

  /**
   * This member's Kerberos service credentials.
   *
   * @param principal the service principal, such as {@code zookeeper/host@REALM}
   * @param strippedParts the parts removed from a client principal ({@code worker/host@REALM})
   *     before it is matched against ACLs
   */
  public record Kerberos(Path keytab, String principal, Set<NamePart> strippedParts) {
    public Kerberos {
      strippedParts = Set.copyOf(strippedParts);
    }

    public Kerberos(Path keytab, String principal) {
      this(keytab, principal, Set.of());
    }

    /** The principal's primary component, which clients request as the service name. */
    private String serviceName() {
      return principal.split("[/@]", 2)[0];
    }
  }

  /** The parts of a Kerberos principal that follow its primary component. */
  public enum NamePart {
    HOST,
    REALM;

    private String stripFrom(String name) {
      return name.replaceFirst(this == HOST ? "/[^@]*" : "@.*", "");
    }
  }

  /** This member's logged-in Kerberos service. */
  private record Service(Kerberos kerberos, Subject subject) {}

  private SaslAuthenticator(Optional<Path> users, Optional<Service> service) {
    this.users = users;
    this.service = service;
  }

  /**
   * @param users a file of {@code name:password} lines, readable only by its owner
   * @throws IOException with a message that names the file and the problem
   */
  public static SaslAuthenticator open(Optional<Path> users, Optional<Kerberos> kerberos)
      throws IOException {
    var authenticator =
        new SaslAuthenticator(
            users,
            kerberos.isPresent()
                ? Optional.of(new Service(kerberos.get(), logIn(kerberos.get())))
                : Optional.empty());
    if (users.isPresent()) {
      passwords(users.get()); // reports an invalid file at startup
    }
    return authenticator;
  }

  /** Starts a SASL exchange with a client. */
  public Login newLogin() {
    return new Login();
  }

  /** One client's SASL exchange: tokens alternate until it is complete. Not thread-safe. */
  public final class Login {
    private @Nullable SaslServer server;

    private Login() {}

    /**
     * Evaluates the client's next token.
     *
     * @return the token to send back; null if there is none
     * @throws SaslException if authentication fails
     */
    public byte @Nullable [] evaluate(byte[] token) throws SaslException {
      SaslServer current = server;
      if (current == null) {
        current = token.length > 0 && token[0] == GSS_TOKEN ? kerberos() : newDigestServer();
        server = current;
      }
      return current.evaluateResponse(token);
    }

    /** The client's authenticated identity; empty until the exchange is complete. */
    public Optional<Identity> identity() {
      SaslServer current = server;
      return current != null && current.isComplete()
          ? Optional.of(new Identity("sasl", current.getAuthorizationID()))
          : Optional.empty();
    }
  }

  private SaslServer newDigestServer() throws SaslException {
    if (users.isEmpty()) {
      throw new SaslException("DIGEST-MD5 requires quorate.sasl.users");
    }
    try {
      return requireSupported(
          Sasl.createSaslServer(
              "DIGEST-MD5",
              SERVICE,
              DIGEST_HOST,
              null,
              new ServerCallbackHandler(passwords(users.get()), Set.of())));
    } catch (IOException e) {
      throw new SaslException(e.getMessage(), e);
    }
  }

  private SaslServer kerberos() throws SaslException {
    if (service.isEmpty()) {
      throw new SaslException("Kerberos requires quorate.sasl.keytab and quorate.sasl.principal");
    }
    Kerberos credentials = service.get().kerberos;
    try {
      // No host name: accept any name for which the keytab has a key.
      return requireSupported(
          Subject.callAs(
              service.get().subject,
              () ->
                  Sasl.createSaslServer(
                      "GSSAPI",
                      credentials.serviceName(),
                      null,
                      null,
                      new ServerCallbackHandler(Map.of(), credentials.strippedParts()))));
    } catch (CompletionException e) {
      throw new SaslException("Kerberos initialization failed: " + e.getCause(), e);
    }
  }

  private static SaslServer requireSupported(@Nullable SaslServer server) throws SaslException {
    if (server == null) {
      throw new SaslException("this JVM does not support the SASL mechanism");
    }
    return server;
  }

  /** Handles the callbacks of the JDK's SASL mechanisms. */
  private record ServerCallbackHandler(Map<String, String> passwords, Set<NamePart> strippedParts)
      implements CallbackHandler {
    @Override
    public void handle(Callback[] callbacks) throws IOException, UnsupportedCallbackException {
      String name = "";
      for (Callback callback : callbacks) {
        switch (callback) {
          case NameCallback request -> {
            name = String.valueOf(request.getDefaultName());
            request.setName(name);
          }
          case PasswordCallback request -> {
            String password = passwords.get(name);
            if (password != null) {
              request.setPassword(password.toCharArray());
            }
          }
          case RealmCallback request -> request.setText(request.getDefaultText());
          // A client must not impersonate another one.
          case AuthorizeCallback request -> {
            String client = request.getAuthenticationID();
            request.setAuthorized(client.equals(request.getAuthorizationID()));
            for (NamePart part : strippedParts) {
              client = part.stripFrom(client);
            }
            request.setAuthorizedID(client);
          }
          default -> throw new UnsupportedCallbackException(callback);
        }
      }
    }
  }

  /**
   * Reads the passwords by user name. Of several lines for one user, the last applies. A user with
   * an empty password is left out, because anyone could log in as that user.
   */
  private static Map<String, String> passwords(Path file) throws IOException {
    requireOwnerOnly(file);
    var passwords = new HashMap<String, String>();
    try (TextFile text = TextFile.open(file)) {
      for (String line = text.next(); line != null; line = text.next()) {
        String content = TextValues.strip(line);
        if (content.isBlank() || content.startsWith("#")) {
          continue;
        }
        Optional<UserEntry> user = UserEntry.parse(line);
        if (user.isEmpty()) {
          throw new IOException(
              "line " + text.lineNumber() + " is not in the format name:password");
        }
        passwords.put(user.get().name(), user.get().password());
      }
    } catch (IOException e) {
      throw new IOException(file + " cannot be read: " + e.getMessage(), e);
    }
    passwords.values().removeIf(String::isEmpty);
    return passwords;
  }

  /**
   * Requires that only the owner can access the file. Group read access is allowed if root owns it,
   * because it is then deliberate: that is how Kubernetes mounts a Secret for a non-root process,
   * which cannot change the mode. PostgreSQL applies the same rule to its private key.
   */
  private static void requireOwnerOnly(Path file) throws IOException {
    if (!Files.exists(file)) {
      throw new IOException(file + " does not exist");
    }
    if (!file.getFileSystem().supportedFileAttributeViews().contains("unix")) {
      return;
    }
    Set<PosixFilePermission> excess = EnumSet.copyOf(GROUP_AND_OTHER_PERMISSIONS);
    if (Files.getAttribute(file, "unix:uid").equals(ROOT_UID)) {
      excess.remove(PosixFilePermission.GROUP_READ);
    }
    excess.retainAll(Files.getPosixFilePermissions(file));
    if (!excess.isEmpty()) {
      throw new IOException(
          file
              + " is accessible to users other than its owner; run: chmod 600 "
              + file
              + ", or for a Kubernetes Secret, set defaultMode: 0440 next to its name");
    }
  }

  /** Binds the service principal to its keytab, without contacting the KDC. */
  private static Subject logIn(Kerberos kerberos) throws IOException {
    if (!Files.isReadable(kerberos.keytab())) {
      throw new IOException(kerberos.keytab() + " cannot be read");
    }
    var entry =
        new AppConfigurationEntry(
            "com.sun.security.auth.module.Krb5LoginModule",
            LoginModuleControlFlag.REQUIRED,
            Map.of(
                "useKeyTab", "true",
                "keyTab", kerberos.keytab().toString(),
                "principal", kerberos.principal(),
                "storeKey", "true",
                "doNotPrompt", "true",
                "isInitiator", "false"));
    var subject = new Subject();
    try {
      new LoginContext(
              "quorate",
              subject,
              null,
              new Configuration() {
                @Override
                public AppConfigurationEntry[] getAppConfigurationEntry(String name) {
                  return new AppConfigurationEntry[] {entry};
                }
              })
          .login();
    } catch (LoginException e) {
      throw new IOException(
          "Kerberos login failed for "
              + kerberos.principal()
              + " with keytab "
              + kerberos.keytab()
              + ": "
              + e.getMessage(),
          e);
    }
    return subject;
  }
}
