package io.quorate.protocol.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.backup.BackupService;
import io.quorate.config.ClientAuthMode;
import io.quorate.config.ConfigValues;
import io.quorate.config.MemberConfiguration;
import io.quorate.migration.zookeeper.EnsembleFollower;
import io.quorate.migration.zookeeper.MigrationService;
import io.quorate.protocol.http.connection.Https;
import io.quorate.protocol.http.connection.LongPoll;
import io.quorate.protocol.http.handler.RequestTimer;
import io.quorate.security.auth.Authenticator;
import io.quorate.security.tls.ReloadingCredentials;
import io.quorate.server.Clock;
import io.quorate.server.Coordinator;
import io.quorate.server.QuorateServer;
import io.quorate.server.cluster.ClusterAdmin;
import io.quorate.server.history.PinnedStates;
import io.quorate.server.monitoring.AuditLog;
import io.quorate.server.overload.ClientMemoryBudget;
import io.quorate.server.overload.RateLimiter;
import io.quorate.server.session.SessionService;
import io.quorate.server.watch.WatchTable;
import io.quorate.state.ClusterSettings;
import io.quorate.state.tree.Identity;
import io.quorate.storage.encryption.Encryption;
import io.quorate.testing.InMemoryCheckpointStore;
import io.quorate.testing.InMemoryReplicator;
import io.quorate.testing.InitDirectory;
import io.quorate.testing.TestServer;
import io.quorate.testing.Waits;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpFilter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.catalina.startup.Tomcat;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ApplicationContextFactory;
import org.springframework.boot.LazyInitializationExcludeFilter;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.tomcat.TomcatWebServer;
import org.springframework.boot.web.server.servlet.context.ServletWebServerApplicationContext;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ComponentScan;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.Environment;
import tools.jackson.databind.JsonNode;

/** Test fixture: the real web stack on a free port, backed by a member with an in-memory log. */
public final class WebServer implements AutoCloseable {
  public static final String SUPER = "admin:" + digest("admin:secret");
  public static final ClusterSettings SETTINGS =
      new ClusterSettings(
          1024 * 1024, 100_000, 64L << 20, 1_000, 40_000, 50, 600_000, 100, 32L << 20, false);

  private static final Https PLAIN = new Https(Optional.empty(), ClientAuthMode.NONE, -1);
  private static @Nullable TestServer startingMember;
  private static @Nullable JsonNode apiDescription;
  private static Https https = PLAIN;
  private static AuditLog audit = AuditLog.OFF;
  private static RateLimiter rateLimiter = RateLimiter.NONE;

  public final TestServer member;
  public final int port;
  private final ConfigurableApplicationContext context;

  private WebServer(TestServer member, ConfigurableApplicationContext context) {
    this.member = member;
    this.context = context;
    this.port = Integer.parseInt(context.getEnvironment().getRequiredProperty("local.server.port"));
  }

  public static WebServer start() {
    return start(SETTINGS);
  }

  /** Starts with HTTPS and optional client certificates. */
  public static WebServer startWithCertificates(ReloadingCredentials credentials) {
    return start(new Https(Optional.of(credentials), ClientAuthMode.WANT, -1));
  }

  /** Starts a closed member with the TLS settings and the operator of member 1 in {@code files}. */
  static WebServer start(InitDirectory files, String option) {
    return start(
        SETTINGS.withAccess(ClusterSettings.Access.CLOSED),
        "--member.folder=" + files.member(1),
        "--spring.config.additional-location="
            + files.member(1).resolve("application.yaml").toUri(),
        "--server.address=127.0.0.1",
        option);
  }

  /** Starts with an audit log and rate limits. */
  public static synchronized WebServer start(
      AuditLog auditLog, RateLimiter limits, String... options) {
    audit = auditLog;
    rateLimiter = limits;
    try {
      return start(SETTINGS, options);
    } finally {
      audit = AuditLog.OFF;
      rateLimiter = RateLimiter.NONE;
    }
  }

  /** Starts with mTLS and rate limits. */
  static synchronized WebServer start(
      ReloadingCredentials credentials, RateLimiter limits, String... options) {
    rateLimiter = limits;
    try {
      return start(new Https(Optional.of(credentials), ClientAuthMode.NEED, -1), options);
    } finally {
      rateLimiter = RateLimiter.NONE;
    }
  }

  /** Starts with HTTPS instead of HTTP. */
  static synchronized WebServer start(Https tls, String... options) {
    https = tls;
    try {
      return start(SETTINGS, options);
    } finally {
      https = PLAIN;
    }
  }

  public static WebServer start(ClusterSettings settings, String... options) {
    return start(settings, Waits.TIMEOUT, options);
  }

  /** Starts with another request timeout. To test a timeout, use {@link TestServer#timeOut}. */
  public static synchronized WebServer start(
      ClusterSettings settings, Duration requestTimeout, String... options) {
    TestServer member = TestServer.start(settings, requestTimeout, new InMemoryCheckpointStore());
    return start(member, context -> {}, options);
  }

  /** Starts on an existing member, with the further beans that {@code beans} registers. */
  public static synchronized WebServer start(
      TestServer member,
      ApplicationContextInitializer<GenericApplicationContext> beans,
      String... options) {
    startingMember = member;
    var args = new ArrayList<>(List.of(options));
    // The default readiness group needs beans of the full application. The rest of the
    // configuration file applies.
    args.add("--management.endpoint.health.group.readiness.include=readinessState");
    args.add("--server.port=0");
    args.add("--logging.level.root=warn");
    // No condition of a bean depends on Quorate's own keys.
    List<String> springOptions =
        args.stream().filter(arg -> !arg.startsWith("--quorate.")).toList();
    var context =
        new SpringApplicationBuilder(Wiring.class)
            .contextFactory(
                ApplicationContextFactory.of(() -> new CachingWebContext(springOptions)))
            .lazyInitialization(true)
            .initializers(beans)
            .run(args.toArray(String[]::new));
    var server = new WebServer(member, context);
    member.server.advertisePorts(server.port, -1);
    return server;
  }

  public InMemoryReplicator replicator() {
    return member.replicator;
  }

  public <T> T bean(Class<T> type) {
    return context.getBean(type);
  }

  public <T> T bean(Class<T> type, String name) {
    return context.getBean(name, type);
  }

  /** Returns the servlet container. */
  Tomcat tomcat() {
    var web = ((ServletWebServerApplicationContext) context).getWebServer();
    return ((TomcatWebServer) Objects.requireNonNull(web)).getTomcat();
  }

  /** Advances the {@link Clock} bean, which times paged listings and token expiry. */
  public void advance(Duration time) {
    context.getBean(OffsetClock.class).offsetMs.addAndGet(time.toMillis());
  }

  /** Waits until exactly {@code count} long polls are waiting for a change. */
  public void awaitLongPolls(int count) {
    await().until(bean(LongPoll.class)::waitingCount, waiting -> waiting == count);
  }

  public RawHttpClient http() {
    return new RawHttpClient(port);
  }

  /** Returns the OpenAPI description. It takes seconds to generate, so all servers share it. */
  public JsonNode apiDescription() {
    synchronized (WebServer.class) {
      if (apiDescription == null) {
        RawHttpClient.RawResponse response = http().get("/v3/api-docs");
        assertThat(response.status()).isEqualTo(200);
        apiDescription = response.json();
      }
      return apiDescription.deepCopy();
    }
  }

  @Override
  public void close() {
    context.close();
    member.close();
  }

  public static String digest(String userAndPassword) {
    String id = io.quorate.security.auth.DigestScheme.id(userAndPassword);
    return id.substring(id.indexOf(':') + 1);
  }

  /** The system clock plus an offset that tests can advance. */
  public static final class OffsetClock implements Clock {
    public final AtomicLong offsetMs = new AtomicLong();

    @Override
    public long wallMs() {
      return Clock.SYSTEM.wallMs() + offsetMs.get();
    }

    @Override
    public long monotonicMs() {
      return Clock.SYSTEM.monotonicMs() + offsetMs.get();
    }
  }

  /** Records the timed znode requests, newest last. */
  public static final class RecordingRequestTimer implements RequestTimer {
    public final Queue<String> recorded = new ConcurrentLinkedQueue<>();

    @Override
    public void recordRequest(
        String resource, String method, int status, @Nullable Throwable failure, long nanos) {
      recorded.add(method + " " + (failure == null ? status : failure) + (nanos > 0 ? "" : "?"));
    }
  }

  /**
   * Stands in for Spring Security's filters and denies requests that have a {@code Refuse} header.
   */
  public static final class SecurityFilter extends HttpFilter {
    private static final long serialVersionUID = 1L;

    public final transient Queue<String> denied = new ConcurrentLinkedQueue<>();

    @Override
    protected void doFilter(
        HttpServletRequest request, HttpServletResponse response, FilterChain chain)
        throws IOException, ServletException {
      if (request.getHeader("Refuse") != null) {
        denied.add(request.getMethod() + " " + request.getRequestURI());
        response.setStatus(403);
        return;
      }
      chain.doFilter(request, response);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  @ComponentScan(
      basePackages = {
        "io.quorate.protocol.http",
        "io.quorate.migration.http",
        "io.quorate.migration.mirror"
      })
  static class Wiring {
    /** The libraries' beans are created on first use, because most tests use few of them. */
    @Bean
    static LazyInitializationExcludeFilter eagerBeans() {
      return (name, definition, type) -> type.getName().startsWith("io.quorate.");
    }

    @Bean(destroyMethod = "")
    QuorateServer server() {
      return java.util.Objects.requireNonNull(startingMember).server;
    }

    @Bean
    MemberConfiguration configuration(Environment environment) {
      return MemberConfiguration.from(ConfigValues.from(environment::getProperty));
    }

    @Bean
    Coordinator coordinator(QuorateServer server) {
      return server.coordinator();
    }

    @Bean
    ClusterAdmin cluster(QuorateServer server) {
      return server.cluster();
    }

    @Bean
    SessionService sessions(QuorateServer server) {
      return server.sessions();
    }

    @Bean
    WatchTable watches(QuorateServer server) {
      return server.watches();
    }

    @Bean
    PinnedStates pinnedStates(QuorateServer server) {
      return server.pinnedStates();
    }

    @Bean
    ClientMemoryBudget clientMemory(QuorateServer server) {
      return server.clientMemory();
    }

    @Bean
    Encryption encryption() {
      return Encryption.NONE;
    }

    @Bean
    BackupService backups() {
      return new BackupService(Path.of(System.getProperty("java.io.tmpdir")));
    }

    /** Not started, so it follows no ensemble. */
    @Bean(destroyMethod = "")
    EnsembleFollower follower(Coordinator coordinator, SessionService sessions) {
      return new EnsembleFollower(
          coordinator, sessions, Path.of(System.getProperty("java.io.tmpdir")), Optional.empty());
    }

    @Bean
    MigrationService migrations(QuorateServer server, EnsembleFollower follower) {
      return new MigrationService(server, follower, 1);
    }

    @Bean
    OffsetClock clock() {
      return new OffsetClock();
    }

    @Bean
    FilterRegistrationBean<SecurityFilter> securityFilter() {
      var filter = new FilterRegistrationBean<>(new SecurityFilter());
      filter.setOrder(-100);
      return filter;
    }

    @Bean
    AuditLog audit(Coordinator coordinator) {
      coordinator.setAuditLog(audit);
      return audit;
    }

    @Bean
    RateLimiter rates() {
      return rateLimiter;
    }

    @Bean
    @ConditionalOnProperty("member.folder")
    ReloadingCredentials credentials(MemberConfiguration configuration) throws IOException {
      return ReloadingCredentials.open(configuration.tls().files().orElseThrow(), Optional.empty());
    }

    @Bean
    Https https(MemberConfiguration configuration, Optional<ReloadingCredentials> credentials) {
      return credentials.isEmpty()
          ? https
          : new Https(
              credentials, configuration.tls().clientAuth(), configuration.tls().plainHttpPort());
    }

    @Bean
    RecordingRequestTimer times() {
      return new RecordingRequestTimer();
    }

    @Bean
    Authenticator authenticator(MemberConfiguration configuration) {
      return new Authenticator(
          Optional.of(SUPER),
          configuration.auth().operators().stream()
              .map(entry -> new Identity(entry.scheme(), entry.id()))
              .toList(),
          configuration.auth().digestAlgorithm());
    }
  }
}
