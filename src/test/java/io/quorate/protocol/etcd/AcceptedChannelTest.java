package io.quorate.protocol.etcd;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import org.junit.jupiter.api.Test;

class AcceptedChannelTest {
  private static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
  private static final String HTTP_1 = "GET /version HTTP/1.0\r\n\r\n";

  @Test
  void abandonedHandshakeIsNotDelivered() {
    await().until(() -> firstRead(PREFACE, true) == -1); // the FIN may lag behind the data
  }

  @Test
  void openHandshakeAndHalfClosedRequestAreDelivered() throws Exception {
    assertThat(firstRead(PREFACE, false)).isEqualTo(PREFACE.length());
    assertThat(firstRead(HTTP_1, true)).isEqualTo(HTTP_1.length());
  }

  private static int firstRead(String input, boolean thenShutDown) throws Exception {
    var loopback = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (var server = ServerSocketChannel.open().bind(loopback);
        var client = SocketChannel.open(server.getLocalAddress());
        var accepted = server.accept()) {
      client.write(ByteBuffer.wrap(input.getBytes(US_ASCII)));
      if (thenShutDown) {
        client.shutdownOutput();
      }
      var channel = new AcceptedChannel(new EmbeddedChannel(), accepted);
      return await().until(() -> channel.doReadBytes(Unpooled.buffer(256)), count -> count != 0);
    }
  }
}
