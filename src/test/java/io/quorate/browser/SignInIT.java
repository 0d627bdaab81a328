package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.cli.client.CliJson;
import io.quorate.testing.MemberProcess;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/**
 * Signs in with a real provider from the console, Swagger UI and the CLI. Only the group {@code
 * payments} may access {@code /pay}.
 */
@NullUnmarked
@Tag("campaign")
@Requires({Prerequisite.BROWSER, Prerequisite.NODE, Prerequisite.NPM, Prerequisite.UNIX_TOOLS})
class SignInIT {
  private static final String JWT = "--spring.security.oauth2.resourceserver.jwt.";
  private static final String BROWSER_GRANT = "JSON.parse(sessionStorage.getItem('sso grant'))";

  /**
   * Clients treat these tokens as valid for 2 s, and the member, with its 60 s of skew, for 7 s.
   */
  private static final String SHORT_TOKENS = "lifetime=2&backdate=55";

  private static final HttpClient HTTP = HttpClient.newHttpClient();

  @TempDir static Path dir;
  private static Child provider;
  private static URI issuer;
  private static MemberProcess member;
  private static Chromium browser;

  @TempDir Path home;
  private final List<Child> commands = new ArrayList<>();

  private record Child(Process process, Path log) implements AutoCloseable {
    static Child start(ProcessBuilder builder) throws IOException {
      Path log = Files.createTempFile(dir, "output", ".txt");
      return new Child(builder.redirectErrorStream(true).redirectOutput(log.toFile()).start(), log);
    }

    String awaitOutput(String text) throws IOException {
      poll().until(() -> !process.isAlive() || Files.readString(log).contains(text));
      assertThat(log).content().contains(text);
      return Files.readString(log);
    }

    String awaitExit(int status) throws IOException {
      poll().until(() -> !process.isAlive());
      String output = Files.readString(log);
      assertThat(process.exitValue()).as(output).isEqualTo(status);
      assertThat(output).as("no JWT is printed").doesNotContain("eyJhbGci");
      return output;
    }

    @Override
    public void close() {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly().onExit().join();
    }
  }

  @BeforeAll
  static void start() throws Exception {
    int port = MemberProcess.freePort();
    issuer = URI.create("http://127.0.0.1:" + port);
    provider = Child.start(new ProcessBuilder("tools/oidc-provider/run", String.valueOf(port)));
    member =
        MemberProcess.start(
            dir.resolve("data"),
            MemberProcess.freePort(),
            List.of(
                ConsoleTestBase.CACHE_STATIC_FILES,
                JWT + "issuer-uri=" + issuer,
                JWT + "audiences=quorate",
                "--quorate.login.client-id=quorate",
                "--quorate.login.provider-origins=http://localhost:" + port,
                "--quorate.operators=group:ops"));
    browser = Chromium.start(dir);
    browser.setViewport(1440, 900, false, false);
    provider.awaitOutput("Start a member");
    member.awaitReady();
    for (String name : List.of("rate", "draft")) {
      send(
          "PUT",
          member.uri("/znodes/pay/" + name + "?parents=true"),
          "initial",
          "Content-Type",
          "text/plain");
    }
    String policy = "{\"grants\":[{\"who\":\"group:payments\",\"perms\":[\"all\"]}]}";
    assertThat(
            send(
                    "PUT",
                    member.uri("/policies?path=/pay"),
                    policy,
                    "Content-Type",
                    "application/json")
                .statusCode())
        .isLessThan(300);
  }

  @AfterAll
  static void stop() throws Exception {
    for (AutoCloseable started : Arrays.asList(provider, member, browser)) {
      if (started != null) {
        started.close();
      }
    }
  }

  @AfterEach
  void reset() throws Exception {
    commands.forEach(Child::close);
    configureProvider("");
    browser.open(member.uri("/login"));
    browser.run("sessionStorage.clear();");
  }

  @Test
  void consoleReturnsToItsPageAndWritesAsTheUser() throws Exception {
    beginConsoleSignIn("#/pay/rate");
    click("#allow");
    edit("by the console");
    click("#save");

    assertThat(browser.text("location.href")).isEqualTo(member.uri("/#/pay/rate").toString());
    String token = browser.text(BROWSER_GRANT + ".accessToken");
    poll()
        .untilAsserted(
            () ->
                assertThat(get("/znodes/pay/rate?view=history", token).body())
                    .contains("jwt:alice"));
    click("#credentials");
    awaitText("Signed in as alice. Groups: payments.");
    browser.screenshot(Path.of("target/console-sso.png"));
    click("#sign-out");
    awaitText("Permission denied");
    assertThat(browser.text(BROWSER_GRANT)).isEqualTo("null");
    assertThat(member.output()).doesNotContain(token);
  }

  @Test
  void signInBehindALoadBalancerOutlastsAFailedRequest() throws Exception {
    try (var balancer = new LoadBalancer(List.of(member.httpPort()))) {
      browser.open(balancer.uri("/#/pay/rate"));
      awaitText("Permission denied");
      click("#credentials");
      click("#sso");
      balancer.failOnce("GET /identity");

      click("#allow");

      awaitText("Subtree");
      assertThat(balancer.hasPendingFaults()).isFalse();
      assertThat(browser.text("location.href")).isEqualTo(balancer.uri("/#/pay/rate").toString());
      assertThat(browser.text(BROWSER_GRANT + ".user")).isEqualTo("alice");
    }
  }

  @Test
  void swaggerUiSendsARefreshedToken() throws Exception {
    configureProvider("lifetime=1");
    browser.open(member.uri("/swagger-ui/index.html#/policies/identity"));
    click("#sso");
    click("#allow");
    awaitText("Signed in as alice. Groups: payments.");
    String first = browser.text(BROWSER_GRANT + ".accessToken");
    browser.await("Date.now() > " + BROWSER_GRANT + ".expiresAtMs");

    click(".try-out__btn");
    click(".execute");

    awaitText("jwt:alice");
    assertThat(browser.text(BROWSER_GRANT + ".accessToken")).isNotEqualTo(first);
    assertThat(browser.text("document.body.innerText")).doesNotContain("eyJhbGci");
    browser.run("scrollTo(0, 0);");
    browser.screenshot(Path.of("target/swagger-sso.png"));
  }

  @Test
  void deviceSignInWritesAsTheUserUntilLogout() throws Exception {
    Child login = beginCliSignIn("login", "--device");
    click("#confirm");
    click("#allow");

    assertThat(login.awaitExit(0)).contains("signed in as alice; groups: payments");
    cli("set", "/pay/cli", "1").awaitExit(0);
    assertThat(get("/znodes/pay/cli?view=history", cliToken()).body()).contains("jwt:alice");
    String refreshToken = cliGrant().path("refreshToken").asString();
    assertThat(cli("logout").awaitExit(0)).contains("signed out");
    assertThat(cli("get", "/pay/cli").awaitExit(1)).contains("NOAUTH");
    assertThat(postForm("/token", "grant_type=refresh_token&refresh_token=" + refreshToken))
        .contains("invalid_grant");
  }

  @Test
  @Tag("scheduled")
  @Tag("exclusive") // a starting JVM must send its first request before its token expires
  void watchLockAndDraftOutlastThreeTokensAndAnOutageUntilRevocation() throws Exception {
    Child login = beginCliSignIn("login");
    configureProvider(SHORT_TOKENS);
    click("#allow");
    login.awaitExit(0);
    Child watch = cli("watch", "/pay", "--since", "0x1");
    Child holder = cli("lock", "/pay/lock", "--", "sh", "-c", "echo holding; read line; echo done");
    beginConsoleSignIn("#/pay/draft");
    click("#allow");
    edit("unsaved");
    holder.awaitOutput("holding");
    watch.awaitOutput("/pay/lock");
    for (int i = 0; i < 2; i++) {
      String previous = cliToken();
      poll().until(() -> !cliToken().equals(previous));
    }

    configureProvider("down=yes");
    poll().until(() -> get("/identity", cliToken()).statusCode() == 401);
    assertThat(watch.awaitOutput("waiting for a valid token"))
        .contains("provider cannot be reached");
    awaitText("The token cannot be refreshed");
    browser.screenshot(Path.of("target/console-sso-outage.png"));
    configureProvider(SHORT_TOKENS);
    cli("set", "/pay/draft/after-outage", "1").awaitExit(0);

    watch.awaitOutput("after-outage");
    awaitText("after-outage");
    assertThat(browser.text("document.querySelector('#draft').value")).isEqualTo("unsaved");

    postForm("/token/revocation", "token=" + cliGrant().path("refreshToken").asString());
    postForm("/token/revocation", "token=" + browser.text(BROWSER_GRANT + ".refreshToken"));

    awaitText("alice: sign in again");
    browser.screenshot(Path.of("target/console-sso-revoked.png"));
    assertThat(watch.awaitExit(1)).contains("rejected the refresh token", "quorate login");
    holder.process.getOutputStream().close();
    assertThat(holder.awaitExit(0)).contains("done");
  }

  @ParameterizedTest
  @CsvSource({
    "tamper=state, #allow, state, wrong state",
    "tamper=iss, #allow, issuer, wrong issuer",
    "audience=another, #allow, aud claim, aud claim",
    "'', #deny, access_denied, access_denied"
  })
  void failedSignInIsExplainedAndStoresNoToken(
      String fault, String button, String consoleError, String cliError) throws Exception {
    configureProvider(fault);

    Child login = beginCliSignIn("login");
    click(button);
    assertThat(login.awaitExit(1)).contains(cliError);
    beginConsoleSignIn("#/pay/rate");
    click(button);

    awaitText("Sign-in failed");
    awaitText("Permission denied");
    assertThat(browser.text("document.querySelector('dialog .problem').textContent"))
        .contains(consoleError);
    assertThat(browser.text(BROWSER_GRANT)).isEqualTo("null");
    assertThat(tokenFile()).doesNotExist();
  }

  @Test
  void unreachableProviderIsNamed() throws Exception {
    configureProvider("down=yes");

    beginConsoleSignIn("#/pay/rate");

    assertThat(cli("login").awaitExit(1)).contains("the provider cannot be reached at " + issuer);
    awaitText("The provider at " + issuer + " cannot be reached");
    browser.screenshot(Path.of("target/console-sso-failed.png"));
  }

  @Test
  void consoleUsesATokenEndpointOnAnotherOriginOnlyIfItIsListed() throws Exception {
    publishMetadata("token_endpoint", "http://localhost:" + member.uri("").getPort() + "/token");
    beginConsoleSignIn("#/pay/rate");
    click("#allow");
    awaitText("quorate.login.provider-origins");

    publishMetadata("token_endpoint", "http://localhost:" + issuer.getPort() + "/token");
    click("#sso");
    awaitText("prompt=consent");
    click("#allow");

    awaitText("Subtree");
    assertThat(browser.text(BROWSER_GRANT + ".user")).isEqualTo("alice");
  }

  @Test
  void consoleDoesNotForceConsentAtEntraId() throws Exception {
    publishMetadata("cloud_instance_name", "cloud.example");

    beginConsoleSignIn("#/pay/rate");

    awaitText("prompt=default");
  }

  private static void publishMetadata(String name, String value) throws Exception {
    String fields = CliJson.MAPPER.writeValueAsString(Map.of(name, value));
    configureProvider("discovery=" + URLEncoder.encode(fields, StandardCharsets.UTF_8));
  }

  private Child cli(String... arguments) throws IOException {
    var command = new ArrayList<>(List.of(MemberProcess.program().split(" ")));
    command.addAll(List.of(arguments));
    var builder = new ProcessBuilder(command);
    builder
        .environment()
        .putAll(
            Map.of(
                "JAVA_TOOL_OPTIONS",
                "-Duser.home=" + home,
                "BROWSER",
                "true",
                "QUORATE_SERVER",
                member.uri("").toString()));
    commands.add(Child.start(builder));
    return commands.getLast();
  }

  private Child beginCliSignIn(String... arguments) throws IOException {
    Child login = cli(arguments);
    String url =
        login
            .awaitOutput("to sign in, open ")
            .replaceFirst("(?s).*to sign in, open (\\S+).*", "$1");
    browser.run("setTimeout(() => location.assign('" + url + "'));");
    return login;
  }

  private Path tokenFile() {
    return home.resolve(".config/quorate/login/tokens.json");
  }

  private JsonNode cliGrant() throws IOException {
    return CliJson.MAPPER.readTree(Files.readString(tokenFile())).at("/0/grant");
  }

  private String cliToken() throws IOException {
    return cliGrant().at("/access/value").asString();
  }

  private static void beginConsoleSignIn(String hash) {
    browser.open(member.uri("/" + hash));
    awaitText("Permission denied");
    click("#credentials");
    click("#sso");
  }

  private static void edit(String text) {
    click("#edit");
    browser.await("document.querySelector('#draft')");
    browser.run("const draft = document.querySelector('#draft'); draft.focus(); draft.select();");
    browser.type(text);
  }

  private static void click(String selector) {
    String element = "document.querySelector('" + selector + "')";
    pollAcrossPages()
        .untilAsserted(
            () ->
                assertThat(
                        browser
                            .run("return Boolean(" + element + ") || document.body?.innerText;")
                            .asString(""))
                    .as(selector)
                    .isEqualTo("true"));
    browser.click(selector);
  }

  private static void awaitText(String text) {
    pollAcrossPages()
        .untilAsserted(() -> assertThat(browser.text("document.body.innerText")).contains(text));
  }

  /** A navigation fails the script that is running. */
  private static ConditionFactory pollAcrossPages() {
    return poll().ignoreException(IllegalStateException.class);
  }

  private static ConditionFactory poll() {
    return await().pollInterval(Waits.SLOW_POLL);
  }

  private static void configureProvider(String settings) throws Exception {
    postForm("/test?" + settings, "");
  }

  private static String postForm(String path, String form) throws Exception {
    return send(
            "POST",
            issuer.resolve(path),
            "client_id=quorate&" + form,
            "Content-Type",
            "application/x-www-form-urlencoded")
        .body();
  }

  private static HttpResponse<String> get(String target, String token) throws Exception {
    return send("GET", member.uri(target), "", "Authorization", "Bearer " + token);
  }

  private static HttpResponse<String> send(String method, URI url, String body, String... headers)
      throws Exception {
    return HTTP.send(
        HttpRequest.newBuilder(url)
            .version(HttpClient.Version.HTTP_1_1)
            .headers(headers)
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }
}
