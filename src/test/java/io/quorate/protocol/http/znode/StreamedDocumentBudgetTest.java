package io.quorate.protocol.http.znode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.protocol.http.exchange.StreamedDocument;
import io.quorate.security.auth.CallerView;
import io.quorate.server.history.PinnedStates;
import io.quorate.server.overload.ClientMemory.Kind;
import io.quorate.server.overload.ClientMemoryBudget;
import io.quorate.state.ClusterSettings;
import io.quorate.state.State;
import io.quorate.testing.ClientMemories;
import java.io.ByteArrayOutputStream;
import java.util.List;
import org.apache.coyote.CloseNowException;
import org.junit.jupiter.api.Test;
import tools.jackson.core.JsonGenerator;

class StreamedDocumentBudgetTest {
  private static final int CHUNK_BYTES = 1 << 20;

  private final State state = State.initial(ClusterSettings.DEFAULT);
  private final PinnedStates states =
      new PinnedStates(() -> state, ClientMemories.withPayloadLimit(1L << 40));
  private final ClientMemoryBudget budget = ClientMemories.withShare(2 * CHUNK_BYTES);

  private StreamedDocument document() {
    return new StreamedDocument(states, CallerView.of(state, List.of())) {
      @Override
      protected boolean writeNext(JsonGenerator json, List<CallerView> from) {
        json.writeString("x".repeat(CHUNK_BYTES));
        return false;
      }
    };
  }

  @Test
  void largeChunkCountsAgainstBudgetUntilWritten() throws Exception {
    var peakBytes = new long[1];
    var out =
        new ByteArrayOutputStream() {
          @Override
          public synchronized void write(byte[] bytes, int from, int length) {
            peakBytes[0] = Math.max(peakBytes[0], budget.usedBytes());
            super.write(bytes, from, length);
          }
        };
    try (ClientMemoryBudget.Account account = budget.open("10.0.0.7", Kind.REQUESTS)) {
      document().writeTo(out, account);
    }

    assertThat(out.size()).isEqualTo(CHUNK_BYTES + 2);
    assertThat(peakBytes[0]).isGreaterThan(CHUNK_BYTES / 2);
    assertThat(budget.usedBytes()).isZero();
  }

  @Test
  void clientOverMemoryBudgetIsDisconnected() {
    try (ClientMemoryBudget.Account unread = budget.open("10.0.0.7", Kind.REQUESTS);
        ClientMemoryBudget.Account account = budget.open("10.0.0.7", Kind.REQUESTS)) {
      assertThat(unread.tryReserve(2 * CHUNK_BYTES)).isTrue();

      assertThatThrownBy(() -> document().writeTo(new ByteArrayOutputStream(), account))
          .isInstanceOf(CloseNowException.class)
          .hasMessageContaining("has not read");
    }
  }
}
