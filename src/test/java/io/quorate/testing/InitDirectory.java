package io.quorate.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.security.tls.CertificateChainAndKey;
import io.quorate.security.tls.Pem;
import io.quorate.security.tls.TlsManagers;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import tools.jackson.databind.json.JsonMapper;

/**
 * The output of {@code quorate init}: the members' configuration, and the identities of an
 * operator, of named clients and of a stranger. Tests override addresses and data directories, but
 * no security setting. Thread-safe.
 */
public final class InitDirectory {
  private static final JsonMapper JSON = new JsonMapper();
  private static final String STRANGER = "stranger";

  private final Path directory;
  private final Map<String, ClientIdentity> identities = new ConcurrentHashMap<>();

  /** The grants so far, by path and client. Guarded by {@code this}. */
  private final Map<String, Map<String, Object>> policies = new HashMap<>();

  private InitDirectory(Path directory) {
    this.directory = directory;
  }

  /** Runs {@code quorate init} on a new directory in {@code parent}, with one member per host. */
  public static InitDirectory create(Path parent, List<String> hosts, String... clients) {
    Path directory = parent.resolve("init").toAbsolutePath();
    try {
      MemberProcess.command(initArguments(directory, hosts, clients));
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
    return new InitDirectory(directory);
  }

  /** Like {@link #create}, with the CLI of an earlier release. */
  public static InitDirectory createWithRelease(
      String release, Path parent, List<String> hosts, String... clients)
      throws IOException, InterruptedException {
    Path directory = parent.resolve("init").toAbsolutePath();
    MemberProcess.commandOfRelease(release, initArguments(directory, hosts, clients));
    return new InitDirectory(directory);
  }

  private static String[] initArguments(Path directory, List<String> hosts, String... clients) {
    var arguments = new ArrayList<>(List.of("init", directory.toString(), "--client", STRANGER));
    hosts.forEach(host -> arguments.addAll(List.of("--member", host)));
    Stream.of(clients).forEach(client -> arguments.addAll(List.of("--client", client)));
    return arguments.toArray(String[]::new);
  }

  /** Uses the output of an earlier run, which must have a client named {@code stranger}. */
  public static InitDirectory existing(Path directory) {
    return new InitDirectory(directory);
  }

  /** Returns the argument of {@code quorate server --config}. */
  public Path member(int id) {
    return directory.resolve("member-" + id);
  }

  /** Starts a member from its configuration. The other arguments are {@link MemberProcess}'s. */
  public MemberProcess start(
      int id,
      List<String> prefix,
      String host,
      Path dataDir,
      int httpsPort,
      List<String> options,
      Map<String, String> environment) {
    return MemberProcess.start(
            prefix, host, dataDir, httpsPort, serverArguments(id, options), environment)
        .overHttps(stranger());
  }

  /** Starts a member of an earlier release from its configuration, on loopback. */
  public MemberProcess startRelease(
      int id, String release, Path dataDir, int httpsPort, List<String> options) {
    return MemberProcess.startRelease(release, dataDir, httpsPort, serverArguments(id, options))
        .overHttps(stranger());
  }

  private List<String> serverArguments(int id, List<String> options) {
    var arguments = new ArrayList<>(List.of("server", "--config", member(id).toString()));
    arguments.addAll(options);
    if (options.stream()
        .noneMatch(option -> option.startsWith("--quorate.zookeeper.secure-port"))) {
      arguments.add("--quorate.zookeeper.secure-port=-1");
    }
    return arguments;
  }

  public ClientIdentity operator() {
    return client("admin");
  }

  public ClientIdentity client(String name) {
    return identities.computeIfAbsent(name, key -> new ClientIdentity(directory.resolve(key)));
  }

  /** Returns a client with a valid certificate and without a grant. */
  public ClientIdentity stranger() {
    return client(STRANGER);
  }

  /** Returns a context that trusts the members and presents no certificate. */
  public SSLContext anonymous() {
    return TlsManagers.context(null, trustManager(operator().authority()));
  }

  /** Returns a context with member 1's certificate, for a proxy that terminates TLS. */
  public SSLContext serverContext() {
    return sslContext(
        operator().authority(), member(1).resolve("member.crt"), member(1).resolve("member.key"));
  }

  /** Creates a znode if it is missing, and sets a client's permissions in its policy. */
  public synchronized void grant(URI member, String client, String path, String... permissions) {
    Map<String, Object> grants = policies.computeIfAbsent(path, key -> new TreeMap<>());
    grants.put(client, Map.of("who", client(client).principal(), "perms", List.of(permissions)));
    String query = "?path=" + URLEncoder.encode(path, UTF_8).replace("+", "%20");
    if (sendAsOperator("HEAD", member.resolve("/znodes" + query), "").statusCode() == 404) {
      administer("PUT", member.resolve("/znodes" + query + "&parents=true"), "");
    }
    administer(
        "PUT",
        member.resolve("/policies" + query),
        JSON.writeValueAsString(Map.of("grants", grants.values())));
  }

  /** Enables etcd authentication, with a role that lets a client read and write one range. */
  public void grantKeys(URI etcdPort, String client, String from, String end) {
    for (String user : List.of("root", client)) {
      callAuth(etcdPort, "user/add", Map.of("name", user, "options", Map.of("no_password", true)));
      callAuth(etcdPort, "role/add", Map.of("name", user));
      callAuth(etcdPort, "user/grant", Map.of("user", user, "role", user));
    }
    var range =
        Map.of(
            "permType",
            "READWRITE",
            "key",
            EtcdGateway.base64(from),
            "range_end",
            EtcdGateway.base64(end));
    callAuth(etcdPort, "role/grant", Map.of("name", client, "perm", range));
    callAuth(etcdPort, "enable", Map.of());
  }

  private void callAuth(URI etcdPort, String route, Map<String, ?> body) {
    administer("POST", etcdPort.resolve("/v3/auth/" + route), JSON.writeValueAsString(body));
  }

  private void administer(String method, URI uri, String body) {
    HttpResponse<String> response = sendAsOperator(method, uri, body);
    assertThat(response.statusCode()).as("%s: %s", uri, response.body()).isBetween(200, 204);
  }

  /** Retries during an election, and until the port is open. */
  private HttpResponse<String> sendAsOperator(String method, URI uri, String body) {
    return await(method + " " + uri)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> operator().send(method, uri, body), response -> response.statusCode() < 503);
  }

  static SSLContext sslContext(Path trusted, Path certificate, Path key) {
    try {
      CertificateChainAndKey identity =
          CertificateChainAndKey.find(
                  Pem.certificates(Files.readAllBytes(certificate)), Files.readAllBytes(key))
              .orElseThrow();
      return TlsManagers.context(TlsManagers.keyManager(identity, "own"), trustManager(trusted));
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  private static TrustManager trustManager(Path trusted) {
    try {
      return TlsManagers.trustManager(Pem.certificates(Files.readAllBytes(trusted)));
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }
}
