package io.quorate.protocol.http.watch;

import io.quorate.protocol.http.exchange.Problem;
import io.quorate.server.Failures;
import io.quorate.state.history.EventPosition;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Builds outbound WebSocket messages: their common fields, and error frames. */
final class SocketMessages {
  private static final int MAX_DETAIL_CHARS = 500;

  /** Limits the memory of unread heartbeat responses, which no budget is charged for. */
  static final int MAX_EPHEMERALS_CHARS = 4_096;

  private SocketMessages() {}

  /**
   * @param id the client-chosen request or subscription ID, or null
   */
  static Map<String, Object> of(@Nullable String id, String op) {
    var message = new LinkedHashMap<String, Object>();
    if (id != null) {
      message.put("id", id);
    }
    message.put("op", op);
    return message;
  }

  static Map<String, Object> lagging(String id, EventPosition sent, EventPosition resume) {
    var lagging = of(id, "lagging");
    lagging.put("resume", resume.toString());
    lagging.put("sent", sent.toString());
    return lagging;
  }

  static Map<String, Object> alive(@Nullable String id, Iterable<ZPath> ephemerals) {
    var alive = of(id, "alive");
    var paths = new ArrayList<String>();
    int chars = 0;
    for (ZPath path : ephemerals) {
      paths.add(path.toString());
      chars += paths.getLast().length();
      if (chars > MAX_EPHEMERALS_CHARS) {
        return alive;
      }
    }
    alive.put("ephemerals", paths);
    return alive;
  }

  static Map<String, Object> error(@Nullable String id, Throwable failure) {
    Throwable cause = Failures.causeOf(failure);
    var error = of(id, "error");
    if (cause instanceof Problem problem) {
      error.put("status", problem.status());
      error.put("code", problem.code());
    } else {
      error.put("status", 503);
      error.put("code", "CONNECTIONLOSS");
    }
    String detail = String.valueOf(cause.getMessage());
    error.put(
        "detail",
        detail.length() > MAX_DETAIL_CHARS ? detail.substring(0, MAX_DETAIL_CHARS) + "…" : detail);
    return error;
  }
}
