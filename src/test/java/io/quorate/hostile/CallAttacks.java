package io.quorate.hostile;

import io.quorate.protocol.http.calls.CallClient;
import java.util.List;

/** Clients that overload {@code /calls}. */
final class CallAttacks {
  static final List<Attack> ALL =
      List.of(
          new Attack(
              "call-flood",
              "sends calls on many sockets without waiting for their responses",
              CallAttacks::flood),
          new Attack(
              "unread-calls",
              "sends calls with large responses and reads nothing",
              CallAttacks::unread));

  private static final int CALLS_PER_FRAME = 200;

  private CallAttacks() {}

  private static void flood(AttackContext context) throws Exception {
    context.repeat(
        32,
        worker -> {
          try (var socket = WatchAttacks.openWebSocket(context, context.randomMember(), "/calls")) {
            socket.drainInBackground();
            sendCalls(context, socket, "PUT /znodes/flooded" + worker);
          }
        });
  }

  private static void unread(AttackContext context) throws Exception {
    context.request(context.randomMember(), "PUT", "/znodes/unread-calls", new byte[60_000]);
    context.repeat(
        32,
        worker -> {
          try (var socket = WatchAttacks.openWebSocket(context, context.randomMember(), "/calls")) {
            sendCalls(context, socket, "GET /znodes/unread-calls");
          }
        });
  }

  private static void sendCalls(AttackContext context, UntrustedConnection socket, String head)
      throws Exception {
    for (int id = 0; context.isActive(); id += CALLS_PER_FRAME) {
      socket.send(
          WatchAttacks.binaryFrame(CallClient.calls(id, CALLS_PER_FRAME, head, new byte[0])));
    }
  }
}
