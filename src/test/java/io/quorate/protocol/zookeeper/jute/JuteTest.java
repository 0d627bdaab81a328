package io.quorate.protocol.zookeeper.jute;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.Unpooled;
import io.quorate.state.tree.Acl;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.apache.jute.BinaryOutputArchive;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.proto.CreateRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class JuteTest {
  private static final String PATH = "/größe/東京";
  private static final byte[] DATA = "0123456789".repeat(5_000).getBytes(StandardCharsets.UTF_8);
  private static final Acl ACL = new Acl(List.of(new Acl.Entry(Acl.READ, "ip", "127.0.0.1")));

  enum Source {
    FRAME,
    ARRAY,
    SOCKET;

    JuteReader reader(byte[] bytes) {
      return switch (this) {
        case FRAME -> new JuteReader(Unpooled.wrappedBuffer(bytes));
        case ARRAY -> new JuteReader(bytes);
        case SOCKET -> new JuteReader(new FragmentedStream(bytes));
      };
    }
  }

  /** Delivers at most 3 bytes per read, and never reports more in advance. */
  private static final class FragmentedStream extends ByteArrayInputStream {
    FragmentedStream(byte[] bytes) {
      super(bytes);
    }

    @Override
    public synchronized int read(byte[] target, int offset, int size) {
      return super.read(target, offset, Math.min(size, 3));
    }

    @Override
    public int readNBytes(byte[] target, int offset, int size) {
      return Math.max(0, super.read(target, offset, size));
    }

    @Override
    public synchronized int available() {
      return 0;
    }
  }

  @Test
  void writerProducesTheBytesOfApacheZooKeeper() throws IOException {
    byte[] written =
        JuteWriter.toBytes(
            out -> out.writeString(PATH).writeBuffer(DATA).writeAcl(ACL).writeInt(2));

    assertThat(written).isEqualTo(apacheCreateRequest());
  }

  @ParameterizedTest
  @EnumSource
  void readerDecodesTheBytesOfApacheZooKeeper(Source source) throws IOException {
    JuteReader in = source.reader(apacheCreateRequest());

    assertThat(in.readRequiredString()).isEqualTo(PATH);
    assertThat(in.readBuffer()).isEqualTo(DATA);
    assertThat(in.readAcl()).isEqualTo(ACL);
    assertThat(in.readInt()).isEqualTo(2);
    assertThat(in.remaining()).isZero();
  }

  @ParameterizedTest
  @EnumSource
  void truncatedBufferIsRejected(Source source) {
    for (int size : new int[] {1, DATA.length}) {
      byte[] whole = JuteWriter.toBytes(out -> out.writeBuffer(Arrays.copyOf(DATA, size)));
      JuteReader in = source.reader(Arrays.copyOf(whole, whole.length - 1));

      assertThatThrownBy(in::readBuffer).isInstanceOf(EOFException.class);
    }
  }

  @ParameterizedTest
  @EnumSource
  void countDoesNotSizeAnAllocation(Source source) {
    JuteReader in = source.reader(JuteWriter.toBytes(out -> out.writeInt(Integer.MAX_VALUE)));

    assertThatThrownBy(in::readAcl).isInstanceOf(EOFException.class);
  }

  @ParameterizedTest
  @EnumSource
  void onlyMinusOneMeansNull(Source source) throws IOException {
    byte[] minusOne = JuteWriter.toBytes(out -> out.writeInt(-1));
    byte[] minusTwo = JuteWriter.toBytes(out -> out.writeInt(-2));

    assertThat(source.reader(minusOne).readBuffer()).isNull();
    assertThat(source.reader(minusOne).readNullableAcl()).isNull();
    assertThat(source.reader(minusOne).readString()).isEmpty();
    assertThatThrownBy(source.reader(minusOne)::readRequiredString)
        .isInstanceOf(ProtocolException.class);
    assertThatThrownBy(source.reader(minusTwo)::readBuffer).isInstanceOf(ProtocolException.class);
    assertThatThrownBy(source.reader(minusTwo)::readCount).isInstanceOf(ProtocolException.class);
  }

  private static byte[] apacheCreateRequest() throws IOException {
    var bytes = new ByteArrayOutputStream();
    new CreateRequest(PATH, DATA, List.of(new ACL(Acl.READ, new Id("ip", "127.0.0.1"))), 2)
        .serialize(BinaryOutputArchive.getArchive(bytes), "request");
    return bytes.toByteArray();
  }
}
