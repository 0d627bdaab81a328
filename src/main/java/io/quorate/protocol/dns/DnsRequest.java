package io.quorate.protocol.dns;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.handler.codec.CorruptedFrameException;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.dns.DefaultDnsRecordDecoder;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.quorate.state.tree.Bytes;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A parsed query. Netty's message decoders are not used, because they lose the ID of a malformed
 * query and normalize the question, which a response must repeat exactly.
 *
 * @param question null if the query is malformed
 */
record DnsRequest(int id, int flags, @Nullable Question question, @Nullable Edns edns) {
  static final int HEADER_BYTES = 12;
  static final int RESPONSE_FLAG = 0x8000;
  static final int OPCODE_MASK = 0x7800;
  static final int MAX_UDP_BYTES = 4096;

  private static final int MIN_UDP_BYTES = 512;
  private static final int MAX_LABEL_BYTES = 63;
  private static final int MAX_NAME_BYTES = 255;
  private static final int MAX_RECORDS = 4;

  /**
   * @param name in lower case, with a trailing dot
   * @param encoded the question as it was received
   */
  record Question(String name, DnsRecordType type, int dnsClass, Bytes encoded) {}

  /** The OPT record. Source: RFC 6891 §6.1. */
  record Edns(int payloadBytes, int version, int flags) {}

  /** Returns null for a message that must get no response, so that two servers cannot loop. */
  static @Nullable DnsRequest parse(ByteBuf message) {
    if (message.readableBytes() < HEADER_BYTES) {
      return null;
    }
    int id = message.readUnsignedShort();
    int flags = message.readUnsignedShort();
    if ((flags & RESPONSE_FLAG) != 0) {
      return null;
    }
    int questionCount = message.readUnsignedShort();
    int recordCount =
        message.readUnsignedShort() + message.readUnsignedShort() + message.readUnsignedShort();
    try {
      require(questionCount <= 1 && recordCount <= MAX_RECORDS);
      Question question = questionCount == 0 ? null : readQuestion(message);
      return new DnsRequest(id, flags, question, readEdns(message, recordCount));
    } catch (DecoderException | IndexOutOfBoundsException | IllegalArgumentException malformed) {
      return new DnsRequest(id, flags, null, null);
    }
  }

  /** Returns the error for a query that no zone can answer, or null. */
  @Nullable DnsResponseCode error() {
    if (edns != null && edns.version != 0) {
      return DnsResponseCode.BADVERS_OR_BADSIG;
    }
    if ((flags & OPCODE_MASK) != 0) {
      return DnsResponseCode.NOTIMP;
    }
    if (question == null) {
      return DnsResponseCode.FORMERR;
    }
    boolean isTransfer =
        question.type.equals(DnsRecordType.AXFR) || question.type.equals(DnsRecordType.IXFR);
    return isTransfer || question.dnsClass != DnsRecord.CLASS_IN ? DnsResponseCode.REFUSED : null;
  }

  int maxUdpBytes() {
    return edns == null
        ? MIN_UDP_BYTES
        : Math.clamp(edns.payloadBytes, MIN_UDP_BYTES, MAX_UDP_BYTES);
  }

  private static Question readQuestion(ByteBuf message) {
    int start = message.readerIndex();
    // The first name has nothing to point to, so it cannot be compressed.
    for (int at = start; message.getByte(at) != 0; at += 1 + message.getByte(at)) {
      require(message.getUnsignedByte(at) <= MAX_LABEL_BYTES);
    }
    String name = DefaultDnsRecordDecoder.decodeName(message).toLowerCase(Locale.ROOT);
    require(message.readerIndex() - start <= MAX_NAME_BYTES);
    DnsRecordType type = DnsRecordType.valueOf(message.readUnsignedShort());
    int dnsClass = message.readUnsignedShort();
    return new Question(
        name,
        type,
        dnsClass,
        Bytes.wrap(ByteBufUtil.getBytes(message, start, message.readerIndex() - start)));
  }

  private static @Nullable Edns readEdns(ByteBuf message, int recordCount) {
    Edns edns = null;
    for (int i = 0; i < recordCount; i++) {
      String name = DefaultDnsRecordDecoder.decodeName(message);
      boolean isOpt = message.readUnsignedShort() == DnsRecordType.OPT.intValue();
      int dnsClass = message.readUnsignedShort();
      int ttl = message.readInt();
      message.skipBytes(message.readUnsignedShort());
      if (isOpt) {
        require(edns == null && name.equals("."));
        edns = new Edns(dnsClass, (ttl >> 16) & 0xff, ttl & 0xffff);
      }
    }
    return edns;
  }

  private static void require(boolean isWellFormed) {
    if (!isWellFormed) {
      throw new CorruptedFrameException();
    }
  }
}
