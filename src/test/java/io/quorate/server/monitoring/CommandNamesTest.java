package io.quorate.server.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.Command;
import io.quorate.testing.SealedTypes;
import org.junit.jupiter.api.Test;

class CommandNamesTest {
  /** Dashboards and audit queries depend on these. Add names, but change none. */
  private static final String PUBLISHED =
      """
      AddItem Advance ApplySetup AttachSession Audit ChangeGrants Check CloseSession Configure Count Create Delete
      DeleteTree Done EndLease Enter EnterOnce ExpireSession Fence Guarded Joint KeySteps Leave
      Lend Meet Migrate Multi NewTerm OfKeys OpenSession Promote PurgeKeys PurgeZnodes Put
      RaiseLevel Read Reap RemovePolicy RemoveRules Requeue ReturnItem Sequence SetAcl SetData SetLifetime
      SetPolicy SetQueue SetRules TakeItems Transaction
      """;

  @Test
  void everyCommandHasItsOwnPublishedName() {
    assertThat(SealedTypes.casesOf(Command.class).stream().map(CommandNames::ofKind))
        .containsExactlyInAnyOrder(PUBLISHED.split("\\s+"));
  }
}
