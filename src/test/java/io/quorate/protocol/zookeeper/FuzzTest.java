package io.quorate.protocol.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.netty.util.ResourceLeakDetector;
import io.quorate.Seeds;
import io.quorate.protocol.zookeeper.RawClient.Body;
import io.quorate.protocol.zookeeper.RawClient.Frame;
import io.quorate.protocol.zookeeper.jute.OpCode;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Sends malformed input: random bytes, mutated requests, wrong lengths and disconnects in
 * mid-frame. A well-behaved client must still be served, and no Netty buffer may leak.
 */
class FuzzTest {
  private static final int CONNECTIONS = 250;
  private static final List<Integer> OPS =
      List.of(
          1, 2, 3, 4, 5, 6, 7, 8, 9, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 100, 101, 102,
          103, 104, 105, 106, 107, -10, -11, -1, 0, 999);

  private final ResourceLeakDetector.Level originalLevel = ResourceLeakDetector.getLevel();
  private static final List<String> LEAKS = new CopyOnWriteArrayList<>();

  private final AppenderBase<ILoggingEvent> recorder =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          String leak = event.getFormattedMessage();
          // Ignore buffers leaked by other tests in this JVM, which may be detected only now.
          if (!leak.contains("Test.") || leak.contains("FuzzTest.")) {
            LEAKS.add(leak);
          }
        }
      };
  private ch.qos.logback.classic.Logger leakLog;

  @BeforeEach
  void enableLeakDetection() {
    ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.PARANOID);
    leakLog = (ch.qos.logback.classic.Logger) LoggerFactory.getLogger(ResourceLeakDetector.class);
    recorder.setContext(leakLog.getLoggerContext());
    recorder.start();
    leakLog.addAppender(recorder);
  }

  @AfterEach
  void assertNoLeaks() {
    ResourceLeakDetector.setLevel(originalLevel);
    leakLog.detachAppender(recorder);
    assertThat(LEAKS).isEmpty();
  }

  @Test
  void serverSurvivesMalformedInput() {
    Seeds.each(
        3,
        seed -> {
          try (ZooKeeperPortRig rig = ZooKeeperPortRig.start()) {
            new Fuzzer(rig, new Random(seed)).run();
          } catch (Exception e) {
            throw new AssertionError(e);
          }
        });
  }

  private record Fuzzer(ZooKeeperPortRig rig, Random random) {
    void run() throws Exception {
      try (var good = new RawClient(rig.zooKeeperPort.port())) {
        Objects.requireNonNull(good.handshake(0, 40_000, 0, new byte[16]));
        for (int i = 0; i < CONNECTIONS; i++) {
          runMalformedClient();
          good.request(i, OpCode.CREATE2, createRequest("/good" + i, 0));
          Frame created = nextReply(good);
          assertThat(created.xid()).isEqualTo(i);
          assertThat(created.error()).isZero();
        }
        System.gc();
        good.request(1_000_000, OpCode.GET_CHILDREN, new Body().string("/").bool(false).bytes());
        assertThat(nextReply(good).error()).isZero();
      }
      await().untilAsserted(() -> assertThat(rig.zooKeeperPort.connectionCount()).isZero());
      // A closing connection leaves the connection count before it releases its requests.
      await()
          .untilAsserted(() -> assertThat(rig.zooKeeperPort.traffic().outstanding.sum()).isZero());
    }

    private static Frame nextReply(RawClient client) throws IOException {
      Frame frame;
      do {
        frame =
            Objects.requireNonNull(client.readFrame(), "the well-behaved client was disconnected");
      } while (frame.xid() == -1);
      return frame;
    }

    private static byte[] createRequest(String path, int flags) {
      return new Body()
          .string(path)
          .buffer(new byte[3])
          .int32(1)
          .int32(31)
          .string("world")
          .string("anyone")
          .int32(flags)
          .int64(1_000)
          .bytes();
    }

    private void runMalformedClient() throws IOException {
      try (var client = new RawClient(rig.zooKeeperPort.port())) {
        if (random.nextInt(4) == 0) {
          client.sendBytes(randomBytes(random.nextInt(200)));
          return;
        }
        if (client.handshake(0, 10_000, 0, new byte[random.nextInt(20)]) == null) {
          return;
        }
        int requests = random.nextInt(40);
        for (int i = 0; i < requests; i++) {
          sendFuzzedRequest(client, i);
        }
        if (random.nextBoolean()) {
          client.request(-2, OpCode.PING, new byte[0]);
          client.setReadTimeout(2_000);
          while (true) {
            Frame frame = client.readFrame();
            if (frame == null || frame.xid() == -2) {
              break;
            }
          }
        }
      } catch (SocketTimeoutException e) {
        // A length prefix exceeded the bytes sent, so the server correctly waits for more.
      } catch (IOException e) {
        // The server closed the connection, as expected for malformed input.
      }
    }

    private void sendFuzzedRequest(RawClient client, int xid) throws IOException {
      int op = OPS.get(random.nextInt(OPS.size()));
      byte[] body =
          switch (random.nextInt(3)) {
            case 0 -> randomBytes(random.nextInt(60));
            case 1 -> mutate(createRequest("/f" + random.nextInt(5), random.nextInt(8)));
            default -> mutate(plausibleBody(op));
          };
      switch (random.nextInt(40)) {
        case 0 -> client.sendBytes(randomBytes(1 + random.nextInt(20)));
        case 1 -> client.sendBytes(new Body().int32(random.nextInt()).raw(body).bytes());
        case 2 -> client.send(randomBytes(random.nextInt(8)));
        default -> client.request(xid, op, body);
      }
    }

    private byte[] plausibleBody(int op) {
      var body = new Body();
      String path = "/f" + random.nextInt(5);
      switch (op) {
        case OpCode.MULTI, OpCode.MULTI_READ -> {
          for (int i = 0; i < random.nextInt(4); i++) {
            body.int32(OPS.get(random.nextInt(OPS.size()))).bool(false).int32(-1);
            body.raw(
                random.nextBoolean()
                    ? createRequest(path, 0)
                    : new Body().string(path).int32(-1).bytes());
          }
          body.int32(-1).bool(true).int32(-1);
        }
        case OpCode.SET_WATCHES, OpCode.SET_WATCHES2 -> {
          body.int64(random.nextInt(100));
          for (int i = 0; i < 5; i++) {
            body.strings(List.of(path, "", "no/slash", "//", path + "/x"));
          }
        }
        case OpCode.AUTH -> body.int32(0).string("digest").string("u:p");
        default -> body.string(path).bool(random.nextBoolean()).int32(random.nextInt(6)).int64(1);
      }
      return body.bytes();
    }

    private byte[] mutate(byte[] body) {
      int mutations = random.nextInt(3);
      for (int i = 0; i < mutations && body.length > 0; i++) {
        body[random.nextInt(body.length)] = (byte) random.nextInt();
      }
      return random.nextInt(8) == 0
          ? java.util.Arrays.copyOf(body, random.nextInt(body.length + 1))
          : body;
    }

    private byte[] randomBytes(int count) {
      byte[] bytes = new byte[count];
      random.nextBytes(bytes);
      return random.nextInt(10) == 0
          ? "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII)
          : bytes;
    }
  }
}
