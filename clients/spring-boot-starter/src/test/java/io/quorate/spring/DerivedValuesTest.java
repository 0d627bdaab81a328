package io.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;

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
