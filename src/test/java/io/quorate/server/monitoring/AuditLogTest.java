package io.quorate.server.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.config.AuditLevel;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.Submission;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class AuditLogTest {
  private static final Submission KEY_TRANSACTION =
      Submission.of(
          new Submission.Author(0, -1, List.of(new Identity("ip", "10.0.0.7"))),
          new Command.Joint(
              new Command.Transaction(List.of(), List.of(), List.of()),
              Txn.of(Txn.Put.of(Bytes.utf8("vault/a"), Bytes.utf8("secret")))));

  private final List<String> lines = new ArrayList<>();
  private final AuditLog audit =
      new AuditLog(
          AuditLevel.WRITES,
          event -> lines.add(event.operation() + " " + event.path() + " " + event.outcome()));

  @Test
  void readOfManyZnodesIsSummarizedAfter1000() {
    var all = new AuditLog(AuditLevel.ALL, event -> lines.add(event.path()));

    all.logReads(
        AuditLog.Protocol.HTTP, List.of(), "POST /get", Collections.nCopies(20_000, ZPath.ROOT));

    assertThat(lines).hasSize(1_001).startsWith("/").endsWith("and 19000 more operations");
  }

  @Test
  void failedKeyTransactionIsAlwaysLogged() {
    var denied = Outcome.Rejected.of(ErrorCode.NOAUTH, null, "denied");
    var invalid = Outcome.Rejected.of(ErrorCode.BADARGUMENTS, null, "no such lease");

    audit.logOutcome(AuditLog.Protocol.HTTP, KEY_TRANSACTION, denied, 0);
    audit.logOutcome(
        AuditLog.Protocol.HTTP, KEY_TRANSACTION, new Outcome.MultiRejected(true, 0, 1, invalid), 0);
    audit.logFailure(AuditLog.Protocol.HTTP, KEY_TRANSACTION, false);

    assertThat(lines)
        .containsExactly(
            "ChangeKeys vault/a NOAUTH",
            "ChangeKeys vault/a BADARGUMENTS",
            "ChangeKeys vault/a UNKNOWN");
  }
}
