package io.quorate.junit;

import io.quorate.member.EmbeddedMember;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * A JUnit Jupiter extension that starts an empty {@link EmbeddedMember} before the tests and closes
 * it after them:
 *
 * <pre>{@code
 * @RegisterExtension
 * static final QuorateExtension QUORATE = new QuorateExtension();
 *
 * @Test
 * void clientConnects() {
 *   var client = new ZooKeeper(QUORATE.connectString(), 10_000, event -> {});
 * }
 * }</pre>
 *
 * <p>With a static field, all tests of the class share one member; with an instance field, each
 * test gets its own. With {@code @ExtendWith}, tests receive the {@link EmbeddedMember} as a
 * parameter.
 */
public final class QuorateExtension
    implements BeforeAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        AfterAllCallback,
        ParameterResolver {
  private final EmbeddedMember.Builder options;
  private @Nullable EmbeddedMember member;

  /** The test class that owns the member; null if each test has its own member. */
  private @Nullable Class<?> owner;

  public QuorateExtension() {
    this(EmbeddedMember.builder());
  }

  /**
   * Creates an extension with custom member settings.
   *
   * @param options member settings, for example a shorter tick time so that sessions expire sooner
   */
  public QuorateExtension(EmbeddedMember.Builder options) {
    this.options = options;
  }

  /** Returns the running member. */
  public EmbeddedMember member() {
    if (member == null) {
      throw new IllegalStateException(
          "no member is running: register the extension and call this during a test");
    }
    return member;
  }

  /** Returns the ZooKeeper connect string, {@code host:port}. */
  public String connectString() {
    return member().connectString();
  }

  /** Returns the URL of the HTTP API. Requires {@link EmbeddedMember.Builder#http()}. */
  public String url() {
    return member().url();
  }

  /** JUnit also calls this for each nested class; those share the member of the outer class. */
  @Override
  public void beforeAll(ExtensionContext context) {
    if (owner == null) {
      owner = context.getRequiredTestClass();
      member = options.start();
    }
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    if (owner == null) {
      member = options.start();
    }
  }

  @Override
  public void afterEach(ExtensionContext context) {
    if (owner == null) {
      closeWith(context);
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    if (context.getRequiredTestClass().equals(owner)) {
      owner = null;
      closeWith(context);
    }
  }

  /**
   * JUnit closes a context's store after the callbacks of all extensions. Spring's extension runs
   * later than this one, and its application needs the member to shut down.
   */
  private void closeWith(ExtensionContext context) {
    context
        .getStore(ExtensionContext.Namespace.create(QuorateExtension.class))
        .put(this, new MemberCloser());
  }

  /** JUnit before 5.13 closes only a {@code CloseableResource}. */
  @SuppressWarnings("deprecation")
  private final class MemberCloser
      implements AutoCloseable, ExtensionContext.Store.CloseableResource {
    @Override
    public void close() {
      closeMember();
    }
  }

  private void closeMember() {
    EmbeddedMember running = member;
    member = null;
    if (running != null) {
      running.close();
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == EmbeddedMember.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return member();
  }
}
