package io.quorate.state.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.bytes.ByteReader;
import io.quorate.state.bytes.ByteWriter;
import io.quorate.state.bytes.MalformedException;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.util.List;
import org.junit.jupiter.api.Test;

class RuleTeamTest {
  private static final Rule QUOTA = Rule.of(new Quota(1, 2)).withMaxKeptBytes(3);

  private static RuleScope subtree(String path) {
    return new RuleScope.Subtree(ZPath.of(path));
  }

  private static RuleScope prefix(String prefix) {
    return new RuleScope.KeyPrefix(Bytes.utf8(prefix));
  }

  @Test
  void scopeBelongsToTheNearestTeamOfItsNamespace() {
    Rules rules =
        Rules.NONE
            .with(subtree("/t"), List.of(QUOTA.withTeam("platform")))
            .with(subtree("/t/shop"), List.of(QUOTA, QUOTA.withTeam("shop")))
            .with(subtree("/t/shop/config"), List.of(QUOTA))
            .with(prefix("/t/"), List.of(QUOTA.withTeam("keys")));

    assertThat(rules.teamOf(subtree("/t/shop"))).contains("shop");
    assertThat(rules.teamOf(subtree("/t/shop/config/a"))).contains("shop");
    assertThat(rules.teamOf(subtree("/t/shopping"))).contains("platform");
    assertThat(rules.teamOf(prefix("/t/shop/"))).contains("keys");
    assertThat(rules.teamOf(subtree("/other"))).isEmpty();
  }

  @Test
  void encodingKeepsTheTeam() throws MalformedException {
    Rules rules = Rules.NONE.with(subtree("/t"), List.of(QUOTA.withTeam("shop"), QUOTA));
    var out = new ByteWriter(64);

    RuleCodec.write(out, rules);

    assertThat(RuleCodec.readRules(ByteReader.wrap(out.toArray(), 0, out.size()))).isEqualTo(rules);
  }
}
