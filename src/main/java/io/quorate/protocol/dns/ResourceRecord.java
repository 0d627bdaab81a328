package io.quorate.protocol.dns;

import io.netty.handler.codec.dns.DnsRecordType;
import io.quorate.state.tree.Bytes;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The type and data of a record. Equal records are duplicates, which a response must not contain.
 *
 * @param targetAddress for an SRV record, the address record of its target, if it is in this zone
 */
record ResourceRecord(
    DnsRecordType type, int ttlSeconds, Bytes data, @Nullable ResourceRecord targetAddress) {
  /** The position of the target's name in the data of an SRV record. */
  static final int SRV_TARGET_OFFSET = 6;

  private static final int TTL_SECONDS = 1;

  static ResourceRecord address(byte[] address) {
    return new ResourceRecord(
        address.length == 4 ? DnsRecordType.A : DnsRecordType.AAAA,
        TTL_SECONDS,
        Bytes.wrap(address),
        null);
  }

  /** All instances have priority 1 and weight 1. Source: RFC 2782. */
  static ResourceRecord srv(int port, String target, @Nullable ResourceRecord targetAddress) {
    byte[] name = encodeName(target);
    ByteBuffer data = ByteBuffer.allocate(SRV_TARGET_OFFSET + name.length);
    data.putShort((short) 1).putShort((short) 1).putShort((short) port).put(name);
    return new ResourceRecord(
        DnsRecordType.SRV, TTL_SECONDS, Bytes.wrap(data.array()), targetAddress);
  }

  /** The TTL is 0, because a cached alias would hide the SRV records of the same name. */
  static ResourceRecord cname(String target) {
    return new ResourceRecord(DnsRecordType.CNAME, 0, Bytes.wrap(encodeName(target)), null);
  }

  /** A zone without a delegation names itself as its server. Source: RFC 6303 §3. */
  static ResourceRecord ns(String domain) {
    return new ResourceRecord(DnsRecordType.NS, TTL_SECONDS, Bytes.wrap(encodeName(domain)), null);
  }

  static ResourceRecord soa(String domain, int serial) {
    byte[] server = encodeName(domain);
    byte[] mailbox = encodeName("nobody.invalid");
    ByteBuffer data = ByteBuffer.allocate(server.length + mailbox.length + 5 * Integer.BYTES);
    data.put(server).put(mailbox).putInt(serial);
    data.putInt(3_600).putInt(1_200).putInt(604_800); // refresh, retry and expiry: unused
    data.putInt(TTL_SECONDS); // RFC 2308 §4: the TTL of negative responses
    return new ResourceRecord(DnsRecordType.SOA, TTL_SECONDS, Bytes.wrap(data.array()), null);
  }

  static byte[] encodeName(String name) {
    var encoded = new ByteArrayOutputStream();
    for (String label : name.toLowerCase(Locale.ROOT).split("\\.")) {
      encoded.write(label.length());
      encoded.writeBytes(label.getBytes(StandardCharsets.US_ASCII));
    }
    encoded.write(0);
    return encoded.toByteArray();
  }
}
