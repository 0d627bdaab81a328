package io.quorate.hostile;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.Deflater;

/** Attacks on event streams and WebSockets. */
final class WatchAttacks {
  static final List<Attack> ALL =
      List.of(
          new Attack(
              "unread-socket",
              "sends WebSocket requests with long IDs and reads no responses",
              WatchAttacks::unreadSocket),
          new Attack(
              "unread-snapshots",
              "opens streams with a snapshot, reads nothing, and rewrites the data",
              WatchAttacks::unreadSnapshots),
          new Attack(
              "thousands-of-streams",
              "opens thousands of event streams on a busy znode",
              WatchAttacks::thousandsOfStreams),
          new Attack(
              "subscriptions",
              "subscribes 1,000 times on each of many sockets",
              WatchAttacks::subscriptions),
          new Attack(
              "fragments",
              "sends fragmented WebSocket messages without a final frame",
              WatchAttacks::fragments),
          new Attack(
              "compressed-zeros",
              "sends compressed frames that inflate 1,000-fold",
              WatchAttacks::compressedZeros),
          new Attack(
              "socket-identities",
              "keeps authenticating with new identities on one socket",
              WatchAttacks::socketIdentities),
          new Attack(
              "attachments",
              "attaches a 1 h session to one socket, thousands of times per second",
              WatchAttacks::attachments),
          new Attack(
              "unanswered-pings",
              "sends pings on sockets that have 1,000 unread subscriptions",
              WatchAttacks::unansweredPings),
          new Attack(
              "events-for-many",
              "writes a znode 9,000 times per transaction while thousands of streams watch it",
              WatchAttacks::eventFanOut),
          new Attack(
              "events-for-one-socket",
              "writes a znode 9,000 times in one transaction while a socket has 1,000 subscriptions"
                  + " to it",
              WatchAttacks::subscriptionFanOut));

  private static final int TEXT = 1;
  private static final int BINARY = 2;
  private static final int CONTINUATION = 0;
  private static final int FIN = 0x80;
  private static final int COMPRESSED = 0x40;

  private WatchAttacks() {}

  private static UntrustedConnection openWebSocket(AttackContext context) throws IOException {
    return openWebSocket(context, context.randomMember());
  }

  static UntrustedConnection openWebSocket(AttackContext context, int member) throws IOException {
    return openWebSocket(context, member, "/watch");
  }

  static UntrustedConnection openWebSocket(AttackContext context, int member, String path)
      throws IOException {
    UntrustedConnection socket = context.http(member);
    int status =
        socket
            .sendRequest(
                "GET",
                path,
                new byte[0],
                "Upgrade: websocket",
                "Connection: Upgrade",
                "Sec-WebSocket-Version: 13",
                "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==",
                "Sec-WebSocket-Extensions: permessage-deflate")
            .readResponse()
            .status();
    if (status != 101) {
      throw new IOException("WebSocket upgrade rejected: " + status);
    }
    return socket;
  }

  /**
   * Encodes a client frame with an all-zero mask, which leaves the payload as is (RFC 6455 §5.2).
   */
  private static byte[] frame(int kind, byte[] payload) {
    var frame = java.nio.ByteBuffer.allocate(14 + payload.length);
    frame.put((byte) kind);
    if (payload.length < 126) {
      frame.put((byte) (0x80 | payload.length));
    } else if (payload.length < 65_536) {
      frame.put((byte) (0x80 | 126)).putShort((short) payload.length);
    } else {
      frame.put((byte) (0x80 | 127)).putLong(payload.length);
    }
    frame.putInt(0).put(payload);
    return java.util.Arrays.copyOf(frame.array(), frame.position());
  }

  static byte[] binaryFrame(byte[] payload) {
    return frame(FIN | BINARY, payload);
  }

  static byte[] textFrame(String message) {
    return frame(FIN | TEXT, message.getBytes(StandardCharsets.UTF_8));
  }

  private static void unreadSocket(AttackContext context) throws Exception {
    byte[] message = textFrame("{\"op\":\"unsubscribe\",\"id\":\"" + "i".repeat(60_000) + "\"}");
    context.repeat(
        8,
        worker -> {
          UntrustedConnection socket = openWebSocket(context);
          while (context.isActive()) {
            socket.send(message);
          }
        });
  }

  private static void unreadSnapshots(AttackContext context) throws Exception {
    for (int i = 0; i < 30; i++) {
      context.request(
          context.randomMember(),
          "PUT",
          "/znodes/shown/" + i + "?parents=true",
          new byte[1_000_000]);
    }
    context.repeat(
        2,
        worker -> {
          if (worker == 0) {
            context
                .http(context.randomMember())
                .sendRequest(
                    "GET",
                    "/watch?path=/shown&depth=*&initial=snapshot&include=data",
                    new byte[0],
                    "Accept: text/event-stream");
          }
          for (int i = 0; i < 30 && context.isActive(); i++) {
            context.request(
                context.randomMember(), "PUT", "/znodes/shown/" + i, new byte[1_000_000]);
          }
        });
  }

  private static void thousandsOfStreams(AttackContext context) throws Exception {
    context.request(context.randomMember(), "PUT", "/znodes/streamed");
    context.runConcurrently(
        3_000,
        worker -> {
          context
              .http(context.randomMember())
              .sendRequest(
                  "GET",
                  "/watch?path=/streamed&include=data",
                  new byte[0],
                  "Accept: text/event-stream");
        });
    while (context.isActive()) {
      context.request(context.randomMember(), "PUT", "/znodes/streamed", new byte[10_000]);
    }
  }

  private static void subscriptions(AttackContext context) throws Exception {
    context.runConcurrently(
        60,
        worker -> {
          UntrustedConnection socket = openWebSocket(context);
          for (int i = 0; i < 1_000 && context.isActive(); i++) {
            socket.send(
                textFrame(
                    "{\"op\":\"subscribe\",\"id\":\""
                        + i
                        + "\",\"path\":\"/\",\"depth\":\"*\",\"since\":\"0x1\",\"include\":[\"data\"]}"));
          }
        });
    while (context.isActive()) {
      context.request(context.randomMember(), "PUT", "/znodes/subscribed", new byte[10_000]);
    }
  }

  private static void fragments(AttackContext context) throws Exception {
    byte[] first = frame(TEXT, new byte[60_000]);
    byte[] next = frame(CONTINUATION, new byte[60_000]);
    context.runConcurrently(
        500,
        worker -> {
          UntrustedConnection socket = openWebSocket(context);
          socket.send(first);
          while (context.isActive()) {
            socket.send(next);
          }
        });
    context.awaitDeadline();
  }

  private static void compressedZeros(AttackContext context) throws Exception {
    var deflater = new Deflater(9, true);
    deflater.setInput(new byte[50_000_000]);
    byte[] buffer = new byte[100_000];
    int length = deflater.deflate(buffer, 0, buffer.length, Deflater.SYNC_FLUSH);
    deflater.end();
    byte[] bomb = frame(FIN | COMPRESSED | TEXT, java.util.Arrays.copyOf(buffer, length - 4));
    context.repeat(
        8,
        worker -> {
          UntrustedConnection socket = openWebSocket(context);
          while (context.isActive()) {
            socket.send(bomb);
          }
        });
  }

  private static void socketIdentities(AttackContext context) throws Exception {
    context.repeat(
        4,
        worker -> {
          UntrustedConnection socket = openWebSocket(context);
          for (int i = 0; context.isActive(); i++) {
            String credentials = i + "x".repeat(30_000) + ":secret";
            String basic =
                java.util.Base64.getEncoder()
                    .encodeToString(credentials.getBytes(StandardCharsets.UTF_8));
            socket.send(
                textFrame("{\"op\":\"authenticate\",\"authorization\":\"Basic " + basic + "\"}"));
            socket.readUntilIdle(1);
          }
        });
  }

  private static void attachments(AttackContext context) throws Exception {
    int member = context.randomMember();
    String token = RecipeAttacks.session(context, member, "1h");
    byte[] attach = textFrame("{\"op\":\"attach\",\"token\":\"" + token + "\"}");
    var frames = java.nio.ByteBuffer.allocate(100 * attach.length);
    for (int i = 0; i < 100; i++) {
      frames.put(attach);
    }
    context.repeat(
        8,
        worker -> {
          UntrustedConnection socket = openWebSocket(context, member);
          socket.drainInBackground();
          while (context.isActive()) {
            socket.send(frames.array());
          }
        });
  }

  private static void unansweredPings(AttackContext context) throws Exception {
    context.request(context.randomMember(), "PUT", "/znodes/unread", new byte[100_000]);
    context.runConcurrently(
        100,
        worker -> {
          UntrustedConnection socket = openWebSocket(context);
          for (int i = 0; i < 1_000 && context.isActive(); i++) {
            socket.send(
                textFrame(
                    "{\"op\":\"subscribe\",\"id\":\""
                        + i
                        + "\",\"path\":\"/unread\",\"include\":[\"data\"]}"));
            socket.readUntilIdle(1);
          }
          context.request(1, "PUT", "/znodes/unread", new byte[100_000]);
          for (int i = 0; i < 100 && context.isActive(); i++) {
            socket.send(textFrame("{\"op\":\"ping\"}"));
          }
          context.awaitDeadline();
        });
    context.awaitDeadline();
  }

  private static void eventFanOut(AttackContext context) throws Exception {
    context.request(context.randomMember(), "PUT", "/znodes/popular");
    // Connected first, because the streams may fill the port. The deadline does not close the first
    // writer, so that a short run also gets a response.
    try (var first = context.untrackedHttp(context.randomMember())) {
      var writers =
          List.of(context.http(context.randomMember()), context.http(context.randomMember()));
      context.runConcurrently(
          5_000,
          worker ->
              context
                  .http(context.randomMember())
                  .sendRequest(
                      "GET", "/watch?path=/popular", new byte[0], "Accept: text/event-stream"));
      byte[] txn = largeTransaction();
      var hasWritten = new AtomicBoolean(tryCommit(first, txn));
      context.repeat(
          2, worker -> hasWritten.compareAndSet(false, commit(writers.get(worker), txn)));
      if (!hasWritten.get()) {
        context.reportViolation("no transaction succeeded, so the streams got no events");
      }
    }
  }

  private static boolean commit(UntrustedConnection writer, byte[] txn) throws IOException {
    return writer
            .sendRequest("POST", "/txn", txn, "Content-Type: application/json")
            .readResponse()
            .status()
        == 200;
  }

  private static boolean tryCommit(UntrustedConnection writer, byte[] txn) {
    try {
      return commit(writer, txn);
    } catch (IOException e) {
      return false;
    }
  }

  private static void subscriptionFanOut(AttackContext context) throws Exception {
    context.request(context.randomMember(), "PUT", "/znodes/popular");
    UntrustedConnection socket = openWebSocket(context);
    for (int i = 0; i < 1_000 && context.isActive(); i++) {
      socket.send(textFrame("{\"op\":\"subscribe\",\"id\":\"" + i + "\",\"path\":\"/popular\"}"));
      socket.readUntilIdle(1);
    }
    context.request(
        context.randomMember(),
        "POST",
        "/txn",
        largeTransaction(),
        "Content-Type: application/json");
    context.repeat(1, worker -> socket.readUntilIdle(10));
  }

  private static byte[] largeTransaction() {
    String set = "{\"set\":\"/popular\",\"data\":\"x\"}";
    return ("{\"then\":[" + (set + ",").repeat(9_000) + set + "]}")
        .getBytes(StandardCharsets.UTF_8);
  }
}
