package io.quorate.etcd;

import static io.quorate.etcd.Http2Frames.DATA;
import static io.quorate.etcd.Http2Frames.HEADERS;
import static io.quorate.etcd.Http2Frames.PING;
import static io.quorate.etcd.Http2Frames.frame;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FewerPacketsTest {
  /** A range of the key {@code a}, behind gRPC's prefix. */
  private static final byte[] RANGE = {0, 0, 0, 0, 3, 10, 1, 'a'};

  private final ByteArrayOutputStream unsent = new ByteArrayOutputStream();
  private final DataOutputStream out = new DataOutputStream(unsent);
  private Door door;
  private Socket socket;

  @BeforeEach
  void connect() throws IOException {
    door = new Door();
    socket = new Socket("127.0.0.1", door.port());
    socket.setSoTimeout(20_000);
    Http2Frames.greet(out);
    send();
    int settings = 0; // the member's own, and the acknowledgement of these
    while (settings < 2) {
      settings += Collections.frequency(nextPacket(), Http2Frames.SETTINGS);
    }
  }

  @AfterEach
  void close() throws IOException {
    socket.close();
    door.close();
  }

  @Test
  void anAnswerIsOnePacketWithTheAcknowledgementOfAPing() throws IOException {
    frame(out, PING, 0, 0, new byte[8]);
    frame(out, HEADERS, 4, 1, Http2Frames.headers("/etcdserverpb.KV/Range"));
    frame(out, DATA, 1, 1, RANGE);

    send();

    assertThat(nextPacket()).containsExactly(PING, HEADERS, DATA, HEADERS);
  }

  @Test
  void aPingWithoutACallIsAcknowledgedAfterItsDelay() throws IOException {
    frame(out, PING, 0, 0, new byte[8]);
    long begunNanos = System.nanoTime();

    send();

    assertThat(nextPacket()).containsExactly(PING);
    assertThat(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNanos))
        .isGreaterThanOrEqualTo(FewerPackets.PING_DELAY_MS);
  }

  private void send() throws IOException {
    unsent.writeTo(socket.getOutputStream());
    unsent.reset();
  }

  /** Types of the frames that one read finds. */
  private List<Integer> nextPacket() throws IOException {
    var packet = new byte[4_096];
    int size = socket.getInputStream().read(packet);
    var in = new DataInputStream(new ByteArrayInputStream(packet, 0, size));
    var types = new ArrayList<Integer>();
    while (in.available() > 0) {
      types.add(Http2Frames.read(in).type());
    }
    return types;
  }
}
