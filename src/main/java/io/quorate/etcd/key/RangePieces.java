package io.quorate.etcd.key;

import io.quorate.etcd.api.RangeResponse;
import io.quorate.etcd.api.RangeStreamResponse;
import io.quorate.etcd.call.Answers;
import io.quorate.etcd.call.Call;
import io.quorate.etcd.call.KeyMessages;
import io.quorate.etcd.call.Standing;
import io.quorate.keys.KeyValue;
import io.quorate.keys.TxnResult;
import io.quorate.server.keys.Keys.At;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A range that is sent in pieces. The last one has the header, the count, and whether there is
 * more.
 */
final class RangePieces implements Call.Told {
  /** Bytes of keys and values after which a piece is sent. */
  private static final int PIECE_BYTES = 256 << 10;

  private final Standing standing;
  private final Answers<RangeStreamResponse> answers;
  private @Nullable At<TxnResult.Found> found;
  private int sent;

  RangePieces(Standing standing, Answers<RangeStreamResponse> answers) {
    this.standing = standing;
    this.answers = answers;
  }

  void begin(At<TxnResult.Found> answer) {
    found = answer;
    ready();
  }

  @Override
  public void ready() {
    At<TxnResult.Found> from = found;
    if (from == null) {
      return;
    }
    List<KeyValue> all = from.answer().keys();
    while (!answers.isFull()) {
      var piece = RangeResponse.newBuilder();
      for (long bytes = 0; sent < all.size() && bytes < PIECE_BYTES; sent++) {
        KeyValue each = all.get(sent);
        bytes += each.size();
        piece.addKvs(KeyMessages.key(each));
      }
      if (sent == all.size()) {
        found = null;
        piece
            .setHeader(standing.header(from.revision()))
            .setCount(from.answer().count())
            .setMore(from.answer().more() == TxnResult.More.YES);
        answers.end(RangeStreamResponse.newBuilder().setRangeResponse(piece).build());
        return;
      }
      answers.send(RangeStreamResponse.newBuilder().setRangeResponse(piece).build());
    }
  }

  @Override
  public void close() {
    found = null;
  }
}
