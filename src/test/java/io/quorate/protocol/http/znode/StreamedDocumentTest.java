package io.quorate.protocol.http.znode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.security.auth.CallerView;
import io.quorate.server.history.PinnedStates;
import io.quorate.server.overload.ClientMemory.Kind;
import io.quorate.server.overload.ClientMemoryBudget;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.ClientMemories;
import io.quorate.testing.TestServer;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Set;
import org.apache.coyote.CloseNowException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests streaming a subtree to a slow reader while its data is being overwritten. */
class StreamedDocumentTest {
  private static final int NODES = 20;
  private static final int VALUE_BYTES = 50_000;

  private final ClientMemoryBudget.Account account =
      ClientMemories.largeBudget().open("10.0.0.7", Kind.REQUESTS);
  private TestServer member;

  @BeforeEach
  void start() {
    member = TestServer.start();
    rewrite();
  }

  @AfterEach
  void stop() {
    member.close();
  }

  @Test
  void documentReadsOneSnapshotDespiteConcurrentWrites() throws Exception {
    var states =
        new PinnedStates(member.coordinator()::state, ClientMemories.withPayloadLimit(1L << 40));
    var out = new ByteArrayOutputStream();

    document(states)
        .writeTo(
            new OutputStream() {
              private boolean rewritten;

              @Override
              public void write(int b) {
                throw new UnsupportedOperationException();
              }

              @Override
              public void write(byte[] bytes, int offset, int length) {
                if (!rewritten) {
                  rewritten = true;
                  rewrite();
                  states.sweep();
                }
                out.write(bytes, offset, length);
              }
            },
            account);

    var children = Json.parse(out.toByteArray()).path("children");
    assertThat(children.size()).isGreaterThanOrEqualTo(NODES);
    children.forEach(child -> assertThat(child.path("stat").path("version").asInt()).isZero());
    assertThat(states.count()).isZero();
  }

  @Test
  void stateOverBudgetIsEvictedAndConnectionClosed() {
    var states =
        new PinnedStates(
            member.coordinator()::state, ClientMemories.withPayloadLimit(4 * VALUE_BYTES));
    var slow =
        new OutputStream() {
          @Override
          public void write(int b) {
            throw new UnsupportedOperationException();
          }

          @Override
          public void write(byte[] bytes, int offset, int length) {
            rewrite();
            states.sweep();
          }
        };

    assertThatThrownBy(() -> document(states).writeTo(slow, account))
        .isInstanceOf(CloseNowException.class);
    assertThat(states.count()).isZero();
  }

  private TreeDocument document(PinnedStates states) {
    return new TreeDocument(
        states,
        CallerView.of(member.coordinator().state(), List.of()),
        ZPath.ROOT,
        Integer.MAX_VALUE,
        null,
        Set.of());
  }

  private void rewrite() {
    for (int i = 0; i < NODES; i++) {
      member.submit(
          new Command.Put(
              ZPath.of("/n" + i),
              Bytes.wrap("x".repeat(VALUE_BYTES).getBytes(java.nio.charset.StandardCharsets.UTF_8)),
              null,
              Precondition.NONE,
              Acl.OPEN,
              Lifetime.PERSISTENT,
              Command.Parents.REQUIRED));
    }
  }
}
