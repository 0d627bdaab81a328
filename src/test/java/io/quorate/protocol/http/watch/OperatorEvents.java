package io.quorate.protocol.http.watch;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.state.history.TreeEvent;
import io.quorate.state.tree.Identity;
import java.util.List;
import java.util.Map;

/** Gives simulations in other packages the frames that an operator gets with include=node. */
public final class OperatorEvents {
  private static final HttpCaller OPERATOR = new HttpCaller(List.of(Identity.SUPER), true);

  private OperatorEvents() {}

  public static Map<String, Object> frame(TreeEvent event, boolean isInitial) {
    Map<String, Object> frame =
        WatchMessages.message(event, isInitial, WatchMessages.Detail.NODE, OPERATOR);
    frame.put("op", "event");
    return frame;
  }
}
