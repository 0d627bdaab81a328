package io.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Tests the repetition of an initialization that is not idempotent. */
class DerivedValuesTest {
  private final DerivedValues derived = new DerivedValues(type -> false);
  private final Routes routes = new Routes();

  public static class Routes {
    private final List<Pattern> patterns = new ArrayList<>();
    private final List<String> hosts = new CopyOnWriteArrayList<>();
    private String path = "/shop";

    public List<Pattern> getPatterns() {
      return patterns;
    }

    public List<String> getHosts() {
      return hosts;
    }

    public void setPath(String path) {
      this.path = path;
    }
  }

  @Test
  void elementsWithoutEqualsDoNotAccumulate() {
    initialize("a", "a", "b");

    assertThat(routes.patterns).hasToString("[b]");
  }

  @Test
  void defaultTextIsExtendedOnce() {
    initialize("a", "a", "a");

    assertThat(routes.path).isEqualTo("/shop/api");
  }

  @Test
  void concurrentListFollowsItsInput() {
    initialize("a", "a");
    assertThat(routes.hosts).containsExactly("a");

    initialize("b");

    assertThat(routes.hosts).containsExactly("b");
  }

  @Test
  void oneTimeInitializationKeepsItsListUntilAnInputChanges() {
    initialize("a");

    rebind(false, () -> {});
    rebind(false, () -> {});
    assertThat(routes.hosts).containsExactly("a");

    rebind(true, () -> {});
    assertThat(routes.hosts).isEmpty();
  }

  @Test
  void listFollowsAnInputThatBecameEmpty() {
    initialize("a");

    rebind(false, () -> routes.hosts.addAll(List.of()));

    assertThat(routes.hosts).isEmpty();
  }

  @Test
  void listThatInitializationLeftAloneGetsNoProxy() {
    var patterns = routes.patterns;
    rebind(true, () -> routes.hosts.add("a"));

    rebind(true, () -> assertThat(routes.patterns).isSameAs(patterns));
  }

  @Test
  void stagingAndPublishingWaitForARequestThatLockedTheField() throws Exception {
    initialize("a");

    assertWaitsForLock(() -> derived.undo(true));
    assertWaitsForLock(() -> derived.afterInitialization(true));

    assertThat(routes.hosts).isEmpty();
  }

  @Test
  void updatedQueueHasNoDuplicates() {
    var queue = new ArrayDeque<>(List.of("a", "b"));

    SavedValue.of(List.of("c", "a")).copyInto(queue);

    assertThat(queue).containsExactly("c", "a");
  }

  @Test
  void copyOfAThreadSafeDefaultIsThreadSafe() {
    for (Object value :
        List.<Object>of(
            Collections.synchronizedList(new ArrayList<>(List.of("a"))),
            Collections.synchronizedSet(new HashSet<>()),
            Collections.synchronizedMap(new HashMap<>()),
            Collections.synchronizedNavigableMap(new TreeMap<>()),
            ConcurrentHashMap.newKeySet(),
            new Properties())) {
      assertThat(SavedValue.of(value).copy(Object.class))
          .hasSameClassAs(value)
          .isEqualTo(value)
          .isNotSameAs(value);
    }
  }

  private void assertWaitsForLock(Runnable step) throws InterruptedException {
    var rebinder = new Thread(step);
    var locked = routes.hosts;
    synchronized (locked) {
      rebinder.start();
      await()
          .atMost(Duration.ofMinutes(2))
          .until(() -> rebinder.getState() == Thread.State.BLOCKED || !rebinder.isAlive());
      assertThat(routes.hosts).isSameAs(locked).containsExactly("a");
    }
    assertThat(rebinder.join(Duration.ofMinutes(2))).isTrue();
  }

  private void rebind(boolean hasNewInputs, Runnable initialization) {
    derived.undo(hasNewInputs);
    derived.beforeInitialization(routes);
    initialization.run();
    derived.afterInitialization(true);
  }

  private void initialize(String... hosts) {
    for (String host : hosts) {
      derived.undo(false);
      derived.beforeInitialization(routes);
      routes.patterns.add(Pattern.compile(host));
      routes.hosts.add(host);
      routes.path += "/api";
      derived.afterInitialization(true);
    }
  }
}
