package io.quorate.spring;

import static io.quorate.spring.ComparedApplication.awaitProperty;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.client.Quorate;
import jakarta.annotation.PostConstruct;
import jakarta.annotation.PreDestroy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.context.PropertyPlaceholderAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;

/** Tests what requests and tasks in flight observe of a refresh. */
@EnabledIfSystemProperty(named = "quorate.url", matches = ".+")
@ExtendWith(OutputCaptureExtension.class)
class RefreshUnderRequestsTest {
  private static volatile List<String> staticZones;

  private final String root = "/config-" + UUID.randomUUID();
  private final Quorate admin = Quorate.to(System.getProperty("quorate.url")).connect();
  private ConfigurableApplicationContext context;
  private Shop shop;
  private Access access;

  public static class Access {
    private final Set<String> sharedIndex = ConcurrentHashMap.newKeySet();
    private volatile List<String> blocked = new ArrayList<>();
    private volatile Set<String> index = Set.of();
    private volatile String label;
    private volatile Runnable beforeBuild = () -> {};
    private volatile int stops;
    private volatile long timeout = 30;
    private final ConcurrentHashMap<String, Long> limits =
        new ConcurrentHashMap<>(Map.of("read", 2L));
    private final Set<String> zones = new LinkedHashSet<>();
    private Set<String> view;
    private String zone;

    public Map<String, Long> getLimits() {
      return limits;
    }

    public Set<String> getZones() {
      return zones;
    }

    public void setZone(String zone) {
      this.zone = zone;
    }

    public void setTimeout(long timeout) {
      this.timeout = timeout;
    }

    public List<String> getBlocked() {
      return blocked;
    }

    public void setBlocked(List<String> blocked) {
      this.blocked = blocked;
    }

    public Set<String> getIndex() {
      return index;
    }

    public Set<String> getSharedIndex() {
      return sharedIndex;
    }

    public void setLabel(String label) {
      this.label = label;
    }

    @PostConstruct
    void build() {
      beforeBuild.run();
      index = Set.copyOf(blocked);
      sharedIndex.addAll(blocked);
      timeout *= 1000;
      limits.replaceAll((name, seconds) -> seconds * 1000);
      zones.addAll(staticZones);
      zone = staticZones.getFirst();
      view = Collections.unmodifiableSet(sharedIndex);
      if (label == null) {
        label = blocked.getLast();
      }
    }

    @PreDestroy
    void stop() {
      stops++;
    }
  }

  public static class Retry {
    private Long delay;

    public void setDelay(Long delay) {
      this.delay = delay;
    }

    @PostConstruct
    void build() {
      delay = (delay == null ? 5 : delay) * 1000;
    }
  }

  public static class Report {
    private final Set<String> users = ConcurrentHashMap.newKeySet();
    private final Access access;

    Report(Access access) {
      this.access = access;
    }

    public Set<String> getUsers() {
      return users;
    }

    @PostConstruct
    void build() {
      users.addAll(access.blocked);
    }
  }

  public static class Endpoint {
    private String region;
    private String url;

    @Value("${region:east}")
    void useRegion(String region) {
      this.region = region;
    }

    public void setUrl(String url) {
      this.url = url;
    }

    @PostConstruct
    void build() {
      url = url == null ? "https://" + region : url;
    }
  }

  /** Has the bean name and the method of Jasypt's converter. */
  public static class Decryptor {
    public PropertySource<?> makeEncryptable(PropertySource<?> plain) {
      return new MapPropertySource(plain.getName(), ((MapPropertySource) plain).getSource()) {
        @Override
        public Object getProperty(String key) {
          Object value = plain.getProperty(key);
          return value instanceof String text ? text.replaceAll("ENC\\((.*)\\)", "$1") : value;
        }
      };
    }
  }

  @Import(PropertyPlaceholderAutoConfiguration.class)
  static class Shop {
    private final AtomicInteger pools = new AtomicInteger();
    private volatile String reachableHosts = "old";

    @Bean
    @ConfigurationProperties("retry")
    Retry retry() {
      return new Retry();
    }

    @Bean
    @ConfigurationProperties("report")
    Report report(Access access) {
      return new Report(access);
    }

    @Bean
    @ConfigurationProperties("endpoint")
    Endpoint endpoint() {
      return new Endpoint();
    }

    @Bean
    @ConfigurationProperties("access")
    Access access() {
      return new Access();
    }

    @Bean
    @ConfigurationProperties("mail")
    ThreadPoolTaskExecutor mail() {
      return new ThreadPoolTaskExecutor();
    }

    @Bean
    @RefreshScope
    Supplier<Integer> pool() {
      int generation = pools.incrementAndGet();
      return () -> generation;
    }

    @Bean
    @RefreshScope
    Supplier<String> host(@Value("${host}") String host) {
      return () -> host;
    }

    @Bean
    @RefreshScope
    Supplier<String> connection(@Qualifier("host") Supplier<String> host) {
      String address = host.get();
      if (!reachableHosts.contains(address)) {
        throw new IllegalStateException("unreachable");
      }
      return () -> address;
    }
  }

  @BeforeEach
  void start() {
    staticZones = List.of("a", "b");
    admin.set(root + "/host", "old");
    admin.set(root + "/access.blocked", "eve,mallory");
    admin.set(root + "/mail.thread-name-prefix", "${random.uuid}");
    admin.set(root + "/db.password", "${mail.thread-name-prefix}");
    context =
        ComparedApplication.start("quorate:" + root, "spring.main.sources=" + Shop.class.getName());
    shop = context.getBean(Shop.class);
    access = context.getBean(Access.class);
  }

  @AfterEach
  void close() {
    try (admin) {
      context.close();
      admin.deleteTree(root);
    }
  }

  @Test
  void removedEntryLeavesSetsThatInitializationOnlyAddsTo() {
    change("access.blocked", "eve");

    assertThat(access.sharedIndex).containsOnly("eve");
    assertThat(context.getBean(Report.class).users).containsOnly("eve");
  }

  @Test
  void derivedDefaultFollowsAValueThatAMethodReceives() {
    change("region", "west");

    assertThat(context.getBean(Endpoint.class).url).isEqualTo("https://west");
  }

  @Test
  void unrelatedChangeDoesNotScaleADefaultAgain() {
    change("greeting", "new");

    assertThat(access.timeout).isEqualTo(30_000);
  }

  @Test
  void derivedDefaultIsResetOnlyByAChangeOfItsBean() {
    assertThat(responsesDuring("greeting", "new", () -> "" + access.label)).containsOnly("mallory");

    change("access.blocked", "eve,trudy");

    assertThat(access.label).isEqualTo("trudy");
  }

  @Test
  void derivedIndexIsNeverEmptied() {
    Supplier<Object> isBlocked =
        () -> access.index.contains("eve") && access.sharedIndex.contains("eve");

    assertThat(responsesDuring("greeting", "new", isBlocked)).containsOnly(true);
    assertThat(responsesDuring("access.blocked", "eve,trudy", isBlocked)).containsOnly(true);
    assertThat(access.index).containsOnly("eve", "trudy").isEqualTo(access.sharedIndex);
  }

  @Test
  void nullDefaultIsScaledOnce() {
    for (String greeting : List.of("new", "again")) {
      change("greeting", greeting);

      assertThat(context.getBean(Retry.class).delay).isEqualTo(5000);
    }
  }

  @Test
  void mapOfAConcreteTypeIsScaledOnce() {
    var limits = access.limits;
    Supplier<Object> read = () -> access.limits.get("read");

    assertThat(responsesDuring("greeting", "new", read)).containsOnly(2000L);
    assertThat(responsesDuring("access.limits.write", "3", read)).containsOnly(2000L);
    assertThat(access.limits).isSameAs(limits).containsEntry("write", 3000L);
  }

  @Test
  void valuesFollowAStaticInput() {
    staticZones = List.of("c", "a");

    assertThat(responsesDuring("greeting", "new", () -> "" + access.zone)).containsOnly("a", "c");
    assertThat(access.zones).containsExactly("c", "a");
  }

  @Test
  void writesDuringAndAfterARebindAreKept() {
    access.beforeBuild =
        () ->
            CompletableFuture.runAsync(
                    () -> access.sharedIndex.add("during"), Thread.ofPlatform()::start)
                .join();

    change("access.blocked", "eve");
    access.sharedIndex.add("after");

    assertThat(access.view).containsOnly("eve", "during", "after");
  }

  @Test
  void failedInitializationKeepsTheIndex(CapturedOutput log) {
    access.beforeBuild =
        () -> {
          throw new IllegalStateException("unavailable");
        };
    admin.set(root + "/access.blocked", "trudy");
    awaitNextRejection(log);
    assertThat(access.sharedIndex).containsOnly("eve", "mallory");

    access.beforeBuild = () -> {};
    change("access.blocked", "eve");
    assertThat(access.sharedIndex).containsOnly("eve");
  }

  @Test
  void iterationInFlightKeepsTheOldList() {
    var iterator = access.blocked.iterator();

    assertThat(responsesDuring("access.blocked", "trudy", () -> access.blocked.toString()))
        .containsOnly("[eve, mallory]", "[trudy]");
    assertThat(iterator).toIterable().containsExactly("eve", "mallory");
  }

  @Test
  void unchangedExecutorCompletesItsTasks() throws Exception {
    var mail = context.getBean(ThreadPoolTaskExecutor.class);
    var gate = new CountDownLatch(1);
    var running = mail.submit(() -> gate.await(5, TimeUnit.MINUTES));
    var queued = mail.submit(() -> "sent");

    change("greeting", "new");
    gate.countDown();

    assertThat(running.get(1, TimeUnit.MINUTES)).isTrue();
    assertThat(queued.get(1, TimeUnit.MINUTES)).isEqualTo("sent");
  }

  @Test
  void randomValueChangesOnlyWithItsText() {
    var database = context.getBean("database", ComparedApplication.Settings.class);

    assertThat(responsesDuring("greeting", "new", database::getPassword)).hasSize(1);
    assertThat(responsesDuring("db.size", "7", database::getPassword)).hasSize(1);
    admin.set(root + "/db.password", "new-${random.uuid}");
    change("greeting", "again");
    assertThat(database.getPassword()).startsWith("new-");
  }

  @Test
  void environmentNeverReturnsJasyptsCiphertext() {
    context
        .getBeanFactory()
        .registerSingleton("encryptablePropertySourceConverter", new Decryptor());

    try (var requests =
        new ConcurrentRequests<>(() -> context.getEnvironment().getProperty("secret", "unset"))) {
      admin.set(root + "/application.yml", "secret: ENC(key)");
      change("greeting", "new");
      admin.set(root + "/application.yml", "{secret: ENC(key), other: 1}");
      change("greeting", "again");

      assertThat(requests.finish()).containsOnly("unset", "key");
    }
  }

  @Test
  void unresolvedPlaceholderIsNotRetried(CapturedOutput log) {
    admin.delete(root + "/host");
    awaitNextRejection(log);

    try (var requests = new ConcurrentRequests<>(() -> call("host") + " " + call("pool"))) {
      awaitNextRejection(log);

      assertThat(requests.finish()).singleElement().asString().startsWith("old");
    }
  }

  @Test
  void retryClosesNoUnrelatedBeanUntilItSucceeds(CapturedOutput log) {
    admin.set(root + "/host", "new");
    awaitNextRejection(log);

    try (var requests = new ConcurrentRequests<>(() -> call("pool") + " " + access.stops)) {
      awaitNextRejection(log);
      assertThat(requests.finish()).hasSize(1);
    }
    shop.reachableHosts = "old,new";
    awaitProperty(context, "host", "new");
    assertThat(call("connection")).isEqualTo("new");
  }

  /** Also makes the request in the middle of the rebind, which another thread may miss. */
  private Set<Object> responsesDuring(String key, String value, Supplier<Object> request) {
    Set<Object> responses = ConcurrentHashMap.newKeySet();
    access.beforeBuild =
        () ->
            responses.add(
                CompletableFuture.supplyAsync(request, Thread.ofPlatform()::start).join());
    try (var requests = new ConcurrentRequests<>(request)) {
      change(key, value);
      responses.addAll(requests.finish());
    }
    return responses;
  }

  private void change(String key, String value) {
    admin.set(root + "/" + key, value);
    awaitProperty(context, key, value);
  }

  private Object call(String bean) {
    return context.getBean(bean, Supplier.class).get();
  }

  private static void awaitNextRejection(CapturedOutput log) {
    int offset = log.length();
    await()
        .atMost(Duration.ofSeconds(120))
        .until(() -> log.getAll().substring(offset).contains("Invalid configuration"));
  }
}
