package io.quorate.protocol.http.exchange;

import io.quorate.security.auth.CallerView;
import io.quorate.server.history.PinnedStates;
import io.quorate.server.overload.ClientMemoryBudget;
import io.quorate.server.overload.WorkAdmission;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.apache.coyote.CloseNowException;
import tools.jackson.core.JsonGenerator;

/**
 * A JSON response that is generated in chunks as the client reads it.
 *
 * <p>While a chunk is being written, only {@link PinnedStates} keeps the underlying states alive.
 * If the client reads slowly or stalls, they may be unpinned, which closes the connection. Can be
 * written only once.
 */
public abstract class StreamedDocument implements Response.Body {
  private static final int CHUNK_BYTES = 64 << 10;

  private final PinnedStates pinnedStates;
  private List<CallerView> initialViews;

  protected StreamedDocument(PinnedStates pinnedStates, CallerView... initialViews) {
    this.pinnedStates = pinnedStates;
    this.initialViews = List.of(initialViews);
  }

  /**
   * Writes the next part of the document.
   *
   * @param views the states that the document is read from
   * @return whether more remains to be written
   */
  protected abstract boolean writeNext(JsonGenerator json, List<CallerView> views);

  @Override
  public void writeTo(OutputStream out) {
    throw new IllegalStateException("a streamed document requires a client memory account");
  }

  @Override
  public void writeTo(OutputStream out, ClientMemoryBudget.Account account) throws IOException {
    var pins = new ArrayList<PinnedStates.Pin>();
    initialViews.forEach(view -> pins.add(pinnedStates.pin(view)));
    initialViews = List.of();
    var chunk = new Chunk();
    try (JsonGenerator json = Json.MAPPER.createGenerator(chunk)) {
      boolean hasMore = true;
      while (hasMore) {
        // The response is committed, so the wait for a CPU has no limit.
        hasMore = WorkAdmission.compute(() -> fill(chunk, json, pins));
        send(chunk, out, account);
        chunk.reset();
      }
      json.flush();
      chunk.writeTo(out);
    } finally {
      pins.forEach(PinnedStates.Pin::close);
    }
  }

  /** A chunk buffer that shrinks on reset if a large znode made it grow. */
  private static final class Chunk extends ByteArrayOutputStream {
    Chunk() {
      super(CHUNK_BYTES);
    }

    @Override
    public void reset() {
      super.reset();
      if (buf.length > 4 * CHUNK_BYTES) {
        buf = new byte[CHUNK_BYTES];
      }
    }
  }

  /**
   * Writes a chunk. An oversized chunk is charged to the client's memory budget until the client
   * has read it.
   */
  private static void send(Chunk chunk, OutputStream out, ClientMemoryBudget.Account account)
      throws IOException {
    int chargedBytes = chunk.size() > 2 * CHUNK_BYTES ? chunk.size() : 0;
    if (chargedBytes > 0 && !account.tryReserve(chargedBytes)) {
      throw new CloseNowException("the client has too many large responses that it has not read");
    }
    chunk.writeTo(out);
    account.release(chargedBytes);
  }

  private boolean fill(Chunk chunk, JsonGenerator json, List<PinnedStates.Pin> pins)
      throws IOException {
    var views = new ArrayList<CallerView>();
    for (PinnedStates.Pin pin : pins) {
      views.add(
          pin.access()
              .orElseThrow(
                  () ->
                      new CloseNowException(
                          "the client reads too slowly; the state being streamed was unpinned")));
    }
    while (chunk.size() < CHUNK_BYTES) {
      if (!writeNext(json, views)) {
        return false;
      }
    }
    return true;
  }
}
