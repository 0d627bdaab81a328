package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cluster.SecureCluster;
import io.quorate.testing.Prerequisite;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.StoreScope;
import org.springframework.util.FileSystemUtils;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A cluster from {@code quorate init}, and a browser with the certificate of the client {@code
 * shop}. Requests outside the browser are the operator's. All tests in a JVM share one.
 */
record SecureConsole(Path dir, SecureCluster cluster, Chromium browser) implements AutoCloseable {
  private static final String CLIENT = "shop";

  /** Points {@link ConsoleTestBase} at the secure cluster for one test, then revokes all grants. */
  static final class Selector implements BeforeEachCallback, AfterEachCallback {
    @Override
    public void beforeEach(ExtensionContext context) throws Exception {
      Prerequisite.NSS_TOOLS.assume();
      SecureConsole console =
          context
              .getStore(StoreScope.LAUNCHER_SESSION, Namespace.create(SecureConsole.class))
              .computeIfAbsent(SecureConsole.class, key -> start(), SecureConsole.class);
      ConsoleTestBase.useSecureCluster(console);
      ConsoleTestBase.createSharedZnodes();
      OnBothClusters grants = context.getRequiredTestMethod().getAnnotation(OnBothClusters.class);
      if (grants != null) {
        console.grant(grants.value());
      }
    }

    @Override
    public void afterEach(ExtensionContext context) throws Exception {
      SecureConsole console = ConsoleTestBase.secure;
      if (console != null) {
        ConsoleTestBase.useOpenMember();
        console.browser.open(URI.create("about:blank#idle"));
        console.revokeAll();
      }
    }
  }

  /** Grants permissions to the browser, each given as in {@code /shop=read,write}. */
  void grant(String... grants) {
    for (String grant : grants) {
      String[] parts = grant.split("=", 2);
      cluster.grant(CLIENT, parts[0], parts[1].split(",", -1));
    }
  }

  void revokeAll() throws IOException, InterruptedException {
    String policies = cluster.send(cluster.operator(), 1, "GET", "/policies", "").body();
    for (JsonNode policy : JsonMapper.shared().readTree(policies).required("policies")) {
      String target = "/policies?path=" + policy.path("path").asString();
      assertThat(cluster.send(cluster.operator(), 1, "DELETE", target, "").statusCode())
          .isEqualTo(204);
    }
  }

  @Override
  public void close() throws IOException {
    cluster.close();
    browser.close();
    FileSystemUtils.deleteRecursively(dir);
  }

  private static SecureConsole start() {
    try {
      Path dir = Files.createTempDirectory("quorate-secure-console");
      SecureCluster cluster =
          SecureCluster.start(dir, 1, List.of(ConsoleTestBase.CACHE_STATIC_FILES), CLIENT);
      try {
        Path home = dir.resolve("browser");
        return new SecureConsole(dir, cluster, Chromium.startAs(home, cluster.client(CLIENT)));
      } catch (IOException | InterruptedException | RuntimeException e) {
        cluster.close();
        throw e;
      }
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
