package io.quorate.state.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TreeDraftTest {
  /** With few paths, a batch touches the same path repeatedly; with many, the B-tree is deep. */
  @ParameterizedTest
  @ValueSource(ints = {12, 400, 20_000})
  void randomBatchesMatchTreeMap(int pathCount) {
    Seeds.each(3, seed -> assertMatchesTreeMap(pathCount, new Random(seed)));
  }

  private static void assertMatchesTreeMap(int pathCount, Random random) {
    var model = new TreeMap<ZPath, Znode>();
    ZnodeTree tree = ZnodeTree.EMPTY;

    for (int round = 0; round < 400; round++) {
      var before = new TreeMap<>(model);
      var draft = new TreeDraft(tree);
      ZPath[] shared = {path(random, pathCount), path(random, pathCount)};
      int changes = random.nextInt(8) == 0 ? 100 : random.nextInt(12);
      for (int i = 0; i < changes; i++) {
        // Use either an earlier path instance or one that is only equal.
        ZPath path = random.nextInt(3) == 0 ? shared[i % 2] : path(random, pathCount);
        assertThat(draft.find(path)).isSameAs(model.get(path));
        switch (random.nextInt(5)) {
          case 0 -> {
            draft.remove(path);
            model.remove(path);
          }
          case 1 -> draft.tree();
          default -> put(draft, model, path, node(random));
        }
        assertThat(draft.find(ZPath.of(path.toString()))).isSameAs(model.get(path));
        assertThat(draft.find(path)).isSameAs(model.get(path));
      }
      if (random.nextInt(5) == 0) {
        draft.resetTo(tree);
        model = before;
      }
      tree = draft.tree();
      assertSame(tree, model);
    }
  }

  @Test
  void changeThroughEqualPathInstanceIsVisible() {
    ZPath path = ZPath.of("/a");
    ZPath equalPath = ZPath.of("/a");
    Znode first = node(new Random(1));
    Znode second = node(new Random(2));
    var draft = new TreeDraft(ZnodeTree.EMPTY);

    assertThat(draft.find(path)).isNull();
    draft.put(equalPath, first);
    assertThat(draft.find(path)).isSameAs(first);
    draft.put(path, first, second);

    assertThat(draft.tree().find(equalPath)).isSameAs(second);
    assertThat(draft.tree().size()).isEqualTo(1);
  }

  private static void put(
      TreeDraft draft, TreeMap<ZPath, Znode> model, ZPath path, @Nullable Znode node) {
    draft.put(path, draft.find(path), node);
    model.put(path, node);
  }

  private static void assertSame(ZnodeTree tree, TreeMap<ZPath, Znode> model) {
    assertThat(tree.size()).isEqualTo(model.size());
    var seen = new TreeMap<ZPath, Znode>();
    tree.forEach(seen::put);
    assertThat(seen.equals(model)).isTrue();
    var sum = new DigestSum(DigestFunction.FIRST, Digest.ZERO);
    long weight = 0;
    for (var entry : model.entrySet()) {
      sum.add(entry.getKey().key(), entry.getValue());
      weight += entry.getKey().key().length + entry.getValue().weightBytes();
    }
    assertThat(tree.digest()).isEqualTo(sum.digest());
    long aclBytes =
        model.values().stream()
            .map(Znode::acl)
            .distinct()
            .filter(acl -> !acl.equals(Acl.OPEN))
            .mapToLong(acl -> 64 + 120L * acl.entries().size() + 2L * acl.chars())
            .sum();
    assertThat(tree.weightBytes()).isEqualTo(weight + aclBytes);
  }

  private static ZPath path(Random random, int count) {
    int number = random.nextInt(count);
    return ZPath.of("/" + "parent".repeat(number % 3) + "p/n" + number);
  }

  private static Znode node(Random random) {
    byte[] data = Integer.toString(random.nextInt()).getBytes(StandardCharsets.UTF_8);
    return Znode.create(
        Bytes.wrap(data), null, acl(random), Lifetime.PERSISTENT, random.nextLong(1, 1_000), 1);
  }

  private static Acl acl(Random random) {
    return random.nextBoolean()
        ? Acl.OPEN
        : new Acl(List.of(new Acl.Entry(Acl.ALL, "x509", "CN=" + random.nextInt(3))));
  }
}
