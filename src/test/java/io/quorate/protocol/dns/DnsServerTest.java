package io.quorate.protocol.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.dns.DnsRecordType;
import io.quorate.config.ConfigValues;
import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.WebServerTestBase;
import io.quorate.server.Clock;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.Waits;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Hashtable;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import javax.naming.Context;
import javax.naming.NamingException;
import javax.naming.directory.InitialDirContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reads records with the JDK's DNS client, and headers from raw messages. */
class DnsServerTest extends WebServerTestBase {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final int TIMEOUT_MS = (int) Waits.TIMEOUT.toMillis();
  private static final int LARGE_COUNT = 120;
  private static final String LARGE = "large.service.quorate";
  private static final AtomicLong NOW_MS = new AtomicLong();

  private static DnsServer dns;

  private record Header(
      int code, boolean truncated, int answers, int authorities, int additionals, int size) {
    static Header of(ByteBuffer message) {
      return new Header(
          message.get(3) & 0xf,
          (message.get(2) & 2) != 0,
          message.getShort(6),
          message.getShort(8),
          message.getShort(10),
          message.limit());
    }
  }

  @BeforeAll
  static void startDns() throws IOException {
    dns = open(0);
    register("Shop/a", "10.0.0.7", 80);
    register("Shop/b", "10.0.0.7", 81);
    register("Shop/c", "fd00::7", 82);
    register("Shop/d", "web.example.com", 83);
    register("db.eu/a", "db.example.com", 5432);
    http().put("/znodes/services/shop", ""); // must not hide Shop
    register("secret/a", "10.0.0.1", 1);
    register("denied/a", "10.0.0.1", 1);
    http().put("/services/drained/a", "{\"port\":1,\"enabled\":false}");
    http().as("ann:pw").put("/services/owned/a?acl=creator", "{\"port\":1}");
    http().put("/rules?path=/services/secret", "{\"rules\":[{\"secret\":true}]}");
    http()
        .put(
            "/policies?path=/services/denied",
            "{\"grants\":[{\"who\":\"ip:127.0.0.1\",\"perms\":[\"all\"]}]}");
    for (int i = 0; i < LARGE_COUNT; i++) {
      register("large/" + i, "10.0.1." + i, 80);
    }
    http().get("/services"); // a linearizable read ends the member's catch-up
  }

  @AfterAll
  static void stopDns() {
    dns.close();
  }

  @BeforeEach
  void resetRateLimit() {
    NOW_MS.addAndGet(1_000);
  }

  @Test
  void addressesAreDistinctAndNeedNoQuorum() throws Exception {
    server.replicator().setQuorum(false);

    assertThat(resolve("sHOP.Service.QUORATE", "A")).containsExactly("10.0.0.7");
    assertThat(resolve("shop.service.quorate", "AAAA")).containsExactly("fd00::7");
  }

  @Test
  void srvTargetsResolve() throws Exception {
    String ipv6 = "fd000000000000000000000000000007.addr.quorate.";

    assertThat(resolve("_shop._tcp.service.quorate", "SRV"))
        .containsExactlyInAnyOrder(
            "1 1 80 0a000007.addr.quorate.",
            "1 1 81 0a000007.addr.quorate.",
            "1 1 82 " + ipv6,
            "1 1 83 web.example.com.");
    assertThat(resolve("0a000007.addr.quorate", "A")).containsExactly("10.0.0.7");
    assertThat(resolve(ipv6, "AAAA")).containsExactly("fd00::7");
    assertThat(resolve("_db.eu._tcp.service.quorate", "SRV"))
        .containsExactly("1 1 5432 db.example.com.");
    assertThat(resolve("db.eu.service.quorate", "CNAME")).containsExactly("db.example.com.");
    assertThat(overUdp(query("shop.service.quorate", "SRV", 0)).additionals).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({
    "unknown.service.quorate, A, 3, 1",
    "eu._tcp.service.quorate, A, 0, 1",
    "us._tcp.service.quorate, A, 3, 1",
    "denied.service.quorate, A, 3, 1",
    "a/b.service.quorate, A, 3, 1",
    "drained.service.quorate, A, 0, 1",
    "secret.service.quorate, SRV, 0, 1",
    "owned.service.quorate, SRV, 0, 1",
    "large.service.quorate, AAAA, 0, 1",
    "shop.service.quorate, TXT, 0, 1",
    "eu.service.quorate, A, 0, 1",
    "_tcp.service.quorate, A, 0, 1",
    "service.quorate, A, 0, 1",
    "quorate, AXFR, 5, 0",
    "notquorate, A, 5, 0"
  })
  void negativeResponseHasItsCodeAndSoa(String name, String type, int code, int soaCount)
      throws IOException {
    assertThat(overUdp(query(name, type, 0)))
        .extracting(Header::code, Header::answers, Header::authorities)
        .containsExactly(code, 0, soaCount);
  }

  @ParameterizedTest
  @CsvSource({"0, 512", "100, 512", "1232, 1232", "65535, 4096"})
  void udpResponseIsTruncatedToThePayloadSize(int ednsBytes, int maxBytes) throws IOException {
    Header response = overUdp(query(LARGE, "SRV", ednsBytes));

    assertThat(response.truncated).isTrue();
    assertThat(response.size).isBetween(maxBytes - 41, maxBytes);
    assertThat(response.additionals).isEqualTo(ednsBytes == 0 ? 0 : 1);
  }

  @Test
  void pipelinedTcpQueriesGetCompleteResponses() throws IOException {
    byte[] query = query(LARGE, "SRV", 0);
    try (Socket socket = connect(dns)) {
      var out = new DataOutputStream(socket.getOutputStream());
      var in = new DataInputStream(socket.getInputStream());
      for (int i = 0; i < 50; i++) {
        out.writeShort(query.length);
        out.write(query);
      }
      socket.shutdownOutput();

      for (int i = 0; i < 50; i++) {
        assertThat(Header.of(ByteBuffer.wrap(in.readNBytes(in.readUnsignedShort()))))
            .extracting(Header::truncated, Header::answers, Header::additionals)
            .containsExactly(false, LARGE_COUNT, LARGE_COUNT);
      }
    }
  }

  @Test
  void responsesOverTheRateLimitDoNotAmplify() throws Exception {
    byte[] query = query(LARGE, "SRV", 4096);
    for (int received = 0; received < ResponseRateLimiter.MAX_BYTES_PER_SECOND; ) {
      received += overUdp(query).size;
    }

    assertThat(overUdp(query)).isEqualTo(new Header(0, true, 0, 0, 1, query.length));
    assertThat(resolve(LARGE, "A")).as("retried over TCP").hasSize(LARGE_COUNT);
    resetRateLimit();
    assertThat(overUdp(query).answers).isPositive();
  }

  @Test
  void connectionOverTheLimitIsClosed() throws IOException {
    var sockets = new ArrayList<Socket>();
    try (DnsServer unused = open(0)) {
      while (sockets.size() <= DnsServer.MAX_CONNECTIONS_PER_ADDRESS) {
        sockets.add(connect(unused));
      }

      assertThat(sockets.getLast().getInputStream().read()).isEqualTo(-1);
      // The first connection is still served, so the last one was not closed for being idle.
      sockets.getFirst().getOutputStream().write(Arrays.copyOf(new byte[] {0, 12}, 14));
      assertThat(sockets.getFirst().getInputStream().readNBytes(14)).hasSize(14);
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  @Test
  void incompleteQueryIsAFormatErrorAndAResponseIsIgnored() throws IOException {
    byte[] query = query(LARGE, "A", 512);
    for (int size = DnsRequest.HEADER_BYTES; size < query.length; size++) {
      assertThat(overUdp(Arrays.copyOf(query, size)).code).as("size %d", size).isEqualTo(1);
    }
    query[2] |= (byte) 0x80;
    assertThat(DnsRequest.parse(Unpooled.wrappedBuffer(query))).isNull();
  }

  @Test
  void queryWithAnyByteChangedGetsAResponse() {
    var responder =
        new DnsResponder("quorate.", ZPath.of("/services"), server.member.coordinator());
    byte[] valid = query("a.service.quorate", "SRV", 512);
    for (int index = 3; index < valid.length; index++) {
      for (int value = 0; value < 256; value++) {
        ByteBuf query = Unpooled.copiedBuffer(valid).setByte(index, value);

        ByteBuf response = responder.respond(Objects.requireNonNull(DnsRequest.parse(query)), 512);

        assertThat(response.getShort(0)).isEqualTo(query.getShort(0));
      }
    }
  }

  @Test
  void portInUseFailsTheStart() {
    assertThatThrownBy(() -> open(dns.port())).isInstanceOf(IOException.class);
  }

  private static DnsServer open(int port) throws IOException {
    Map<String, String> keys = Map.of("quorate.dns.port", Integer.toString(port));
    return new DnsServer(
        MemberConfiguration.from(ConfigValues.from(keys::get)),
        server.member.coordinator(),
        new Clock() {
          @Override
          public long wallMs() {
            return NOW_MS.get();
          }

          @Override
          public long monotonicMs() {
            return NOW_MS.get();
          }
        });
  }

  private static void register(String instance, String address, int port) {
    String body = "{\"address\":\"%s\",\"port\":%s}".formatted(address, port);
    assertThat(http().put("/services/" + instance, body).status()).isEqualTo(201);
  }

  @SuppressWarnings("BanJNDI") // reads DNS records as text, from the server under test
  private static List<String> resolve(String name, String type) throws NamingException {
    var context =
        new InitialDirContext(
            new Hashtable<>(
                Map.of(
                    Context.INITIAL_CONTEXT_FACTORY,
                    "com.sun.jndi.dns.DnsContextFactory",
                    Context.PROVIDER_URL,
                    "dns://127.0.0.1:" + dns.port(),
                    "com.sun.jndi.dns.timeout.initial",
                    Integer.toString(TIMEOUT_MS))));
    try {
      var values = context.getAttributes(name, new String[] {type}).get(type).getAll();
      return Collections.list(values).stream().map(Object::toString).toList();
    } finally {
      context.close();
    }
  }

  /**
   * @param ednsBytes 0 for no OPT record
   */
  private static byte[] query(String name, String type, int ednsBytes) {
    ByteBuf query = Unpooled.buffer().writeShort(0x1234).writeShort(0);
    query.writeShort(1).writeInt(0).writeShort(ednsBytes == 0 ? 0 : 1);
    query.writeBytes(ResourceRecord.encodeName(name));
    query.writeShort(DnsRecordType.valueOf(type).intValue()).writeShort(1);
    if (ednsBytes > 0) {
      query
          .writeByte(0)
          .writeShort(DnsRecordType.OPT.intValue())
          .writeShort(ednsBytes)
          .writeZero(6);
    }
    return ByteBufUtil.getBytes(query);
  }

  private static Header overUdp(byte[] query) throws IOException {
    try (var socket = new DatagramSocket(0, LOOPBACK)) {
      socket.setSoTimeout(TIMEOUT_MS);
      socket.send(new DatagramPacket(query, query.length, LOOPBACK, dns.port()));
      var response = new DatagramPacket(new byte[65_535], 65_535);
      socket.receive(response);
      return Header.of(ByteBuffer.wrap(response.getData(), 0, response.getLength()));
    }
  }

  private static Socket connect(DnsServer target) throws IOException {
    var socket = new Socket(LOOPBACK, target.port());
    socket.setSoTimeout(TIMEOUT_MS);
    return socket;
  }
}
