package io.quorate.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.quorate.client.Acl;
import io.quorate.client.Quorate;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.apache.commons.logging.LogFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.actuate.endpoint.StatusAggregator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.cloud.context.scope.refresh.RefreshScopeRefreshedEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.test.context.DynamicPropertyRegistrar;
import org.springframework.test.context.support.DynamicPropertyRegistrarBeanInitializer;

/**
 * Starts applications that import their configuration from the members at {@code -Dquorate.url}.
 */
@EnabledIfSystemProperty(named = "quorate.url", matches = ".+")
@ExtendWith(OutputCaptureExtension.class)
class ConfigImportTest {
  private static final String URLS = System.getProperty("quorate.url");

  private final String root = "/config-" + UUID.randomUUID();
  private final Quorate admin = Quorate.to(URLS).user("ann", "secret").connect();
  private final SpringApplication application = new SpringApplication(Shop.class);
  private ConfigurableApplicationContext context;
  private Pool pool;

  @ConfigurationProperties("pool")
  public static class Pool {
    private volatile int size = 1;
    private volatile List<String> hosts = List.of();
    private final Map<String, String> tags = new ConcurrentHashMap<>();
    private final List<Integer> assignedSizes = new CopyOnWriteArrayList<>();

    public int getSize() {
      return size;
    }

    public void setSize(int size) {
      assignedSizes.add(size);
      this.size = size;
    }

    public List<String> getHosts() {
      return hosts;
    }

    public void setHosts(List<String> hosts) {
      this.hosts = hosts;
    }

    public Map<String, String> getTags() {
      return tags;
    }
  }

  @EnableAutoConfiguration
  @EnableConfigurationProperties(Pool.class)
  static class Shop {
    /** The properties {@code a} and {@code b} at each refresh. */
    private final List<String> refreshes = new CopyOnWriteArrayList<>();

    private final Environment environment;

    Shop(Environment environment) {
      this.environment = environment;
    }

    @Bean
    @RefreshScope
    Supplier<Integer> limit(@Value("${limit:0}") int limit) {
      return () -> limit;
    }

    @EventListener(RefreshScopeRefreshedEvent.class)
    void onRefresh() {
      refreshes.add(environment.resolvePlaceholders("${a:}=${b:}"));
    }
  }

  @AfterEach
  void close() {
    if (context != null) {
      context.close();
    }
    try (admin) {
      if (admin.exists(root)) {
        admin.deleteTree(root);
      }
    }
    assertThat(Thread.getAllStackTraces().keySet())
        .noneMatch(thread -> thread.getName().endsWith(root));
  }

  @Test
  void filesProfilesAndValuesApplyInOrderOfPrecedence() {
    set("application.yml", "{a: yml, b: yml, c: yml, d: yml, e: yml, f: yml, g: yml}");
    set("application.properties", "b=properties\nc=properties");
    set("web-shop.yaml", "{c: named, d: named}");
    set("application-prod.yml", "{d: prod, e: prod}");
    set("db-eu.properties", "e=eu\nf=eu");
    set("f", "value\n");
    set("g", "value");
    set("application-pre-prod.yml", "{broken");

    start("--spring.profiles.active=prod,eu", "--spring.application.name=web-shop", "--g=argument");

    assertThat(resolve("${a} ${b} ${c} ${d} ${e} ${f} ${g}"))
        .isEqualTo("yml properties named prod eu value argument");
  }

  @ParameterizedTest
  @ValueSource(strings = {"feature-flags.yml", "flags/application.yml"})
  void skippedFileFailsTheStartupUnlessItIsImportedToo(String name) {
    set("pool/size", "2");
    set(name, "a: flag");
    String location = "quorate:" + root + "/" + name;

    assertThatThrownBy(this::start).hasMessageContaining("add " + location);
    startWithImport("quorate:" + root + "," + location);

    refreshAfter(() -> set("pool/size", "3"));
    assertThat(resolve("${a} ${pool.size}")).isEqualTo("flag 3");
  }

  @ParameterizedTest
  @CsvSource({
    "application.yml, {broken: hunter2, is not valid YAML",
    "application.yml, limit: hunter2, cannot create the bean",
    "feature-flags.yml, a: hunter2, would skip"
  })
  void rejectedConfigurationDegradesHealthButFailsNoProbe(
      String name, String value, String reason) {
    set("pool/size", "2");
    start();
    var meters = new SimpleMeterRegistry();
    context.getBean(QuorateGauges.class).bindTo(meters);
    var rejected = meters.get("quorate.client.config.rejected").tag("path", root).gauge();

    set(name, value);

    awaitTrue(() -> health().getStatus().getCode().equals("DEGRADED"));
    assertThat(health().getDetails().toString()).contains(root, reason).doesNotContain("hunter2");
    assertThat(StatusAggregator.getDefault().getAggregateStatus(health().getStatus(), Status.UP))
        .isEqualTo(Status.UP);
    assertThat(rejected.value()).isEqualTo(1);
    admin.delete(root + "/" + name);
    awaitTrue(() -> health().getStatus().equals(Status.UP));
    assertThat(rejected.value()).isZero();
  }

  /** A {@code @DynamicPropertySource} adds its source in an initializer too. */
  @ParameterizedTest
  @CsvSource({
    "quorate.url, http://ann:hunter2@127.0.0.1:1, sets it to http://127.0.0.1:1",
    "quorate.config.layout, config-server, sets it to config-server"
  })
  void originThatChangesAfterTheImportFailsTheStartup(String key, String value, String reason) {
    set("pool/size", "2");
    application.addInitializers(
        starting -> TestPropertyValues.of(key + "=" + value).applyTo(starting));

    assertThatThrownBy(this::start)
        .hasMessageContainingAll(root + " used " + key, reason)
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void urlOfADynamicPropertyRegistrarFailsTheStartup() {
    set("pool/size", "2");
    DynamicPropertyRegistrar registrar =
        properties -> properties.add("quorate.url", () -> "http://127.0.0.1:1");
    application.addInitializers(
        (GenericApplicationContext starting) -> {
          starting.registerBean(DynamicPropertyRegistrar.class, () -> registrar);
          starting.registerBean(DynamicPropertyRegistrarBeanInitializer.class);
        });

    assertThatThrownBy(this::start).hasMessageContainingAll(URLS, "http://127.0.0.1:1");
  }

  @Test
  void optionalImportThatLoadedNothingFollowsTheLaterUrl() {
    set("pool/size", "2");
    application.addInitializers(
        starting ->
            TestPropertyValues.of("quorate.url=" + URLS, "quorate.timeout=30s").applyTo(starting));

    startWithImport(
        "optional:quorate:" + root, "--quorate.url=http://127.0.0.1:1", "--quorate.timeout=200ms");

    assertThat(pool.assignedSizes).containsExactly(2);
    assertThat(refreshes()).isEmpty();
    refreshAfter(() -> set("pool/size", "3"));
    assertThat(pool.getSize()).isEqualTo(3);
  }

  @Test
  void laterUrlMayAddMembers() {
    set("pool/size", "2");
    application.addInitializers(
        starting ->
            TestPropertyValues.of("quorate.url=http://127.0.0.1:1," + URLS).applyTo(starting));

    start();

    assertThat(pool.getSize()).isEqualTo(2);
  }

  @Test
  void locksAndItemsSetNoPropertyAndCauseNoRefresh() {
    set("a", "1");
    set("block-0000000001", "kept");
    admin.queue(root + "/mail").put(new byte[] {-1});
    start();

    try (var lock = admin.lock(root + "/a");
        var periodic = admin.lockOnce(root + "/nightly", Duration.ofHours(1)).orElseThrow()) {
      admin.queue(root + "/mail").put("text");
      refreshAfter(() -> set("b", "2"));

      assertThat(refreshes()).containsExactly("1=2");
      assertThat(context.getBean(ConfigImports.class).all().getFirst().sources())
          .flatMap(source -> source.getSource().keySet())
          .containsExactly("a", "b", "block-0000000001");
    }
  }

  @Test
  void documentAppliesWhileItsConditionHolds() {
    String file =
        """
        pool.hosts: [a, b]
        ---
        spring.config.activate.on-profile: %s
        pool.hosts: [a]
        ---
        spring.config.activate.on-cloud-platform: heroku
        pool.hosts: [c]
        """;
    set("application.yml", file.formatted("prod & !eu"));
    start("--spring.profiles.active=prod");
    assertThat(pool.getHosts()).containsExactly("a");

    refreshAfter(() -> set("application.yml", file.formatted("dev")));

    assertThat(pool.getHosts()).containsExactly("a", "b");
  }

  @Test
  void laterImportKeepsItsPrecedenceAfterAChange() {
    set("common/application.yml", "{a: common, b: common}");
    set("feature-flags.yml", "a: flags");
    startWithImport("quorate:" + root + "/common/,quorate:" + root + "/feature-flags.yml");

    refreshAfter(() -> set("common/application.properties", "a=new\nb=new"));

    assertThat(resolve("${a} ${b}")).isEqualTo("flags new");
  }

  @Test
  void removedPropertyFallsBackToTheFileAndThenToItsDefault() {
    set("application.yml", "{limit: 3, pool: {size: 10, hosts: [a], tags: {x: y}}}");
    set("pool/size", "20");
    set("a", "remains");
    start();

    refreshAfter(() -> admin.delete(root + "/pool/size"));
    assertThat(pool.assignedSizes).containsOnly(20, 10).endsWith(10);
    assertThat(limit()).isEqualTo(3);
    refreshAfter(() -> admin.delete(root + "/application.yml"));

    assertThat(pool.getSize()).isEqualTo(1);
    assertThat(pool.getHosts()).isEmpty();
    assertThat(pool.getTags()).isEmpty();
    assertThat(limit()).isEqualTo(0);
  }

  @Test
  void removedLogLevelIsReset() {
    set("logging/level/shop", "debug");
    set("a", "remains");
    start();
    assertThat(LogFactory.getLog("shop").isDebugEnabled()).isTrue();

    refreshAfter(() -> admin.deleteTree(root + "/logging"));

    assertThat(LogFactory.getLog("shop").isDebugEnabled()).isFalse();
  }

  @Test
  void refreshSeesWholeTransactions() {
    set("application.yml", "a: 0");
    set("b", "0");
    start();

    for (int i = 1; i <= 100; i++) {
      admin
          .transaction()
          .set(root + "/application.yml", ("a: " + i).getBytes(UTF_8))
          .set(root + "/b", ("" + i).getBytes(UTF_8))
          .commit();
    }

    awaitTrue(() -> refreshes().contains("100=100"));
    assertThat(refreshes()).allMatch(pair -> pair.matches("(\\d+)=\\1"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{a: new, pool.size: [hunter2 | application.yml is not valid YAML at line 1",
        "{a: new, pool.size: hunter2} | cannot bind pool.size",
        "{a: new, limit: hunter2} | cannot create the bean scopedTarget.limit"
      })
  void invalidFileKeepsTheLastGoodValuesUntilItIsFixed(
      String file, String reason, CapturedOutput log) {
    set("application.yml", "{a: old, limit: 3, pool.size: 10}");
    start();

    set("application.yml", file);
    awaitTrue(() -> log.getAll().contains(reason));

    assertThat(pool.getSize()).isEqualTo(10);
    assertThat(limit()).isEqualTo(3);
    assertThat(context.getBean(ContextRefresher.class).refresh()).doesNotContain("a");
    assertThat(resolve("${a}")).isEqualTo("old");
    assertThat(log).doesNotContain("hunter2");
    refreshAfter(() -> set("application.yml", "pool.size: 11"));
    assertThat(pool.getSize()).isEqualTo(11);
    assertThat(resolve("${a:unset}")).isEqualTo("unset");
  }

  @ParameterizedTest
  @CsvSource({
    "application.yml, {broken, is not valid YAML",
    "application.yml, spring.profiles.active: prod, sets spring.profiles.active",
    "application.yml, spring.config.import: [a.yml], sets spring.config.import",
    "application.yml, spring.config.activate.on-profile: a & b | c, invalid condition",
    "application.properties, dir=c:\\users, malformed Unicode escape",
    "pool.size, 3, both set pool.size"
  })
  void invalidZnodeFailsTheStartupEvenIfOptional(String name, String value, String reason) {
    set("pool/size", "2");
    set(name, value);

    assertThatThrownBy(() -> startWithImport("optional:quorate:" + root))
        .hasMessageContainingAll(root + "/" + name, reason);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"quorate:", "quorate:config", "quorate://localhost/config", "quorate:/a;/b"})
  void malformedLocationFailsTheStartup(String location) {
    assertThatThrownBy(() -> startWithImport(location))
        .hasMessageContaining("as in quorate:/config/shop");
  }

  @Test
  void fileWithoutExtensionFailsTheStartup() {
    admin.set(root, "pool.size: 2");

    assertThatThrownBy(this::start).hasMessageContaining("unknown format");
  }

  @Test
  void missingSubtreeFailsTheStartup() {
    assertThatThrownBy(this::start).hasMessageContaining(root + " does not exist");
  }

  @Test
  void deletedSubtreeKeepsTheLastGoodValues(CapturedOutput log) {
    set("pool/size", "2");
    start();

    admin.deleteTree(root);

    awaitTrue(() -> log.getAll().contains(root + " does not exist"));
    assertThat(pool.getSize()).isEqualTo(2);
  }

  @Test
  void optionalSubtreeMayBeCreatedAndDeleted() {
    startWithImport("optional:quorate:" + root);

    refreshAfter(() -> set("pool/size", "2"));
    assertThat(pool.getSize()).isEqualTo(2);
    refreshAfter(() -> admin.deleteTree(root));
    assertThat(pool.getSize()).isEqualTo(1);
  }

  @Test
  void outageFailsOnlyARequiredImportAndChangesArriveAfterIt() throws IOException {
    set("pool/size", "2");
    try (var proxy = new TcpProxy(URI.create(URLS.split(",")[0]))) {
      String[] arguments = {"--quorate.url=" + proxy.url(), "--quorate.timeout=1s"};
      assertThatThrownBy(() -> start(arguments)).hasMessageContaining("Check quorate.url");
      startWithImport("optional:quorate:" + root, arguments);

      refreshAfter(proxy::resume);
      proxy.disconnect();
      set("pool/size", "3");
      assertThat(pool.getSize()).isEqualTo(2);
      refreshAfter(proxy::resume);

      assertThat(pool.getSize()).isEqualTo(3);
    }
  }

  @Test
  void secretIsReadWithCredentialsAndNotLogged(CapturedOutput log) {
    setProtected("db/password", "hunter2");
    assertThat(
            admin
                .send(
                    "PUT",
                    "/rules?path=" + root,
                    Map.of("Content-Type", "application/json"),
                    "{\"secret\":true}".getBytes(UTF_8))
                .error())
        .isEmpty();
    try {
      start("--quorate.user=ann", "--quorate.password=secret");
      assertThat(resolve("${db.password}")).isEqualTo("hunter2");

      refreshAfter(() -> set("db/password", "hunter3"));

      assertThat(resolve("${db.password}")).isEqualTo("hunter3");
      assertThat(log).doesNotContain("hunter");
    } finally {
      admin.send("DELETE", "/rules?path=" + root, Map.of(), new byte[0]);
    }
  }

  @Test
  void customizerInTheBootstrapRegistryAuthenticates() {
    setProtected("pool/size", "2");
    application.addBootstrapRegistryInitializer(
        registry ->
            registry.register(
                QuorateCustomizer.class,
                bootstrap -> connection -> connection.user("ann", "secret")));

    start();

    assertThat(pool.getSize()).isEqualTo(2);
  }

  @Test
  void unreadableZnodeFailsTheStartupEvenIfOptional() {
    setProtected("application-prod.yml", "a: not needed");
    setProtected("db/password", "hunter2");

    assertThatThrownBy(() -> startWithImport("optional:quorate:" + root))
        .hasMessageContainingAll(root + "/db/password", "read permission");
  }

  @Test
  void revokedPermissionIsNotARemoval(CapturedOutput log) {
    set("pool/size", "2");
    start();
    refreshAfter(() -> set("pool/size", "3"));

    admin.setAcl(root + "/pool/size", List.of(Acl.creator()));

    awaitTrue(() -> log.getAll().contains("Cannot read configuration"));
    awaitTrue(() -> health().getStatus().getCode().equals("DEGRADED"));
    assertThat(pool.getSize()).isEqualTo(3);
  }

  @Test
  void refreshCanBeDisabled() {
    set("pool/size", "2");

    start("--spring.cloud.refresh.enabled=false");

    assertThat(pool.getSize()).isEqualTo(2);
    assertThat(context.getBeansOfType(ConfigWatcher.class)).isEmpty();
  }

  private void set(String name, String value) {
    admin.set(root + "/" + name, value);
  }

  private void setProtected(String name, String value) {
    set(name, value);
    admin.setAcl(root + "/" + name, List.of(Acl.creator()));
  }

  private void start(String... arguments) {
    startWithImport("quorate:" + root, arguments);
  }

  private void startWithImport(String location, String... arguments) {
    application.setDefaultProperties(
        Map.of("spring.config.import", location, "spring.main.banner-mode", "off"));
    context = application.run(arguments);
    pool = context.getBean(Pool.class);
  }

  private String resolve(String text) {
    return context.getEnvironment().resolvePlaceholders(text);
  }

  private Health health() {
    return context.getBean(QuorateHealthIndicator.class).health();
  }

  private Object limit() {
    return context.getBean("limit", Supplier.class).get();
  }

  private List<String> refreshes() {
    return context.getBean(Shop.class).refreshes;
  }

  private void refreshAfter(Runnable change) {
    int count = refreshes().size();
    change.run();
    awaitTrue(() -> refreshes().size() > count);
  }

  private static void awaitTrue(Callable<Boolean> condition) {
    await().atMost(Duration.ofSeconds(60)).until(condition);
  }
}
