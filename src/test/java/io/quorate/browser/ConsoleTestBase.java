package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.testing.MemberProcess;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.StoreScope;
import org.springframework.util.FileSystemUtils;

/**
 * Base class of the console tests: provides a browser and a running member. All test classes in a
 * JVM share both, so each class writes under its own paths.
 */
@NullUnmarked // the extension initializes the fields before the first test class
@ExtendWith(ConsoleTestBase.SharedFixtureExtension.class)
@Requires(Prerequisite.BROWSER)
abstract class ConsoleTestBase {
  /**
   * For a member that serves many page loads. By default, each load revalidates every module of the
   * console, which takes most of a test's CPU time.
   */
  static final String CACHE_STATIC_FILES = "--spring.web.resources.cache.period=1h";

  private static final HttpClient CLIENT = HttpClient.newHttpClient();

  static MemberProcess member;
  static Chromium browser;

  /** The cluster of the running test; null if it runs on the open member. */
  static SecureConsole secure;

  private static MemberProcess openMember;
  private static Chromium openBrowser;
  private static Path dataDir;

  /**
   * Starts the browser and the member before the first test class that needs them, and stops them
   * after the last. The root context's store would not do: Maven gives each class its own.
   */
  static final class SharedFixtureExtension implements BeforeAllCallback {
    @Override
    public void beforeAll(ExtensionContext context) {
      context
          .getStore(StoreScope.LAUNCHER_SESSION, Namespace.create(ConsoleTestBase.class))
          .computeIfAbsent(Fixture.class, key -> Fixture.start());
    }
  }

  private record Fixture(Path dir) implements AutoCloseable {
    static Fixture start() {
      try {
        var fixture = new Fixture(Files.createTempDirectory("quorate-console"));
        openBrowser = Chromium.start(fixture.dir);
        dataDir = fixture.dir.resolve("data");
        openMember = startOpenMember(MemberProcess.freePort());
        useOpenMember();
        createSharedZnodes();
        return fixture;
      } catch (IOException | InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }

    @Override
    public void close() throws IOException {
      openMember.close();
      openBrowser.close();
      FileSystemUtils.deleteRecursively(dir);
    }
  }

  private static MemberProcess startOpenMember(int port) throws InterruptedException {
    return MemberProcess.start(dataDir, port, List.of(CACHE_STATIC_FILES)).awaitReady();
  }

  static void useOpenMember() {
    secure = null;
    member = openMember;
    browser = openBrowser;
  }

  static void useSecureCluster(SecureConsole console) {
    secure = console;
    member = console.cluster().member(1);
    browser = console.browser();
  }

  static void createSharedZnodes() throws IOException, InterruptedException {
    put("/shop/colour", "blue");
    put("/shop/limits/rate", "10");
    put("/shop/limits/burst", "{\"port\":8080,\"name\":\"burst\"}");
    put("/team/notes", "a long note about the blue paint ".repeat(40));
    for (int i = 0; i < 12; i++) {
      put("/fleet/host-" + i, "x".repeat(37 * i));
    }
  }

  /** Returns a client that may do everything on the running test's cluster. */
  static HttpClient operator() {
    return secure == null ? CLIENT : secure.cluster().operator().http();
  }

  /** Kills the member, runs {@code action}, and restarts the member on the same port. */
  static void whileMemberIsDown(Runnable action) throws InterruptedException {
    int port = member.httpPort();
    member.kill();
    action.run();
    if (secure == null) {
      openMember = startOpenMember(port);
      member = openMember;
    } else {
      member = secure.cluster().start(1).awaitReady();
    }
    // Discard the connection errors that the browser logged while the member was down.
    browser.drainErrors();
  }

  @BeforeEach
  void useDesktopViewport() {
    browser.setViewport(1440, 900, false, false);
  }

  /**
   * All tests share one tab, whose drafts outlast a page load. An open editor stores its draft on
   * unload.
   */
  @AfterEach
  void dropDrafts() {
    browser.run(
        """
        if (location.protocol.startsWith('http')) {
          const drop = () => Object.keys(sessionStorage).filter((key) => key.startsWith('draft ')).forEach((key) => sessionStorage.removeItem(key));
          drop();
          addEventListener('pagehide', drop);
        }""");
  }

  @AfterEach
  void assertNoBrowserErrors() {
    assertThat(browser.drainErrors()).isEmpty();
  }

  /**
   * Takes light, dark and phone screenshots for manual review, and asserts that the phone layout
   * does not overflow horizontally.
   */
  static void captureAndCheckLayout(String name) {
    if (secure != null) {
      return; // the test's run on the open member does it
    }
    browser.screenshot(Path.of("target/console-" + name + ".png"));
    browser.setViewport(1440, 900, false, true);
    browser.screenshot(Path.of("target/console-" + name + "-dark.png"));
    browser.setViewport(390, 844, true, false);
    browser.screenshot(Path.of("target/console-" + name + "-phone.png"));
    assertThat(browser.run("return document.documentElement.scrollWidth;").asInt())
        .as(name)
        .isLessThanOrEqualTo(390);
    browser.setViewport(1440, 900, false, false);
  }

  static void open(String hash) {
    browser.open(member.uri("/" + hash));
  }

  static void type(String selector, String text) {
    browser.await("document.querySelector('" + selector + "')");
    browser.run(
        "const field = document.querySelector('" + selector + "'); field.focus(); field.select();");
    browser.type(text);
  }

  static void put(String path, String value) throws IOException, InterruptedException {
    HttpRequest.Builder put =
        request(path + "?parents=true").PUT(HttpRequest.BodyPublishers.ofString(value));
    assertThat(send(put).statusCode()).isIn(200, 201);
  }

  static HttpRequest.Builder post(String resource, String json) {
    return HttpRequest.newBuilder(member.uri(resource))
        .header("Content-Type", "application/json")
        .POST(HttpRequest.BodyPublishers.ofString(json));
  }

  static HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(member.uri("/znodes" + path));
  }

  static HttpResponse<String> send(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    return operator().send(request.build(), HttpResponse.BodyHandlers.ofString());
  }
}
