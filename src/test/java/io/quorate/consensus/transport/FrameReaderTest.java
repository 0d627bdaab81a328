package io.quorate.consensus.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.quorate.Seeds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FrameReaderTest {
  private static final byte[] KEY = new byte[32];

  private final List<byte[]> received = new ArrayList<>();
  private final List<String> rejections = new ArrayList<>();

  @Test
  void reassemblesArbitrarilyFragmentedFrames() {
    Seeds.each(
        10,
        seed -> {
          readInRandomFragments(new Random(seed), false);
          readInRandomFragments(new Random(seed), true);
        });
  }

  private void readInRandomFragments(Random random, boolean encrypted) {
    received.clear();
    List<byte[]> frames = frames(random);
    ByteBuf stream = Unpooled.buffer();
    FrameCipher sender = new FrameCipher(KEY);
    frames.forEach(frame -> stream.writeBytes(encrypted ? encrypt(sender, frame) : plain(frame)));
    EmbeddedChannel channel = channel(encrypted ? new FrameCipher(KEY) : null);

    while (stream.isReadable()) {
      int maxBytes = random.nextBoolean() ? 12 : 64 << 10;
      int bytes = Math.min(1 + random.nextInt(maxBytes), stream.readableBytes());
      channel.writeInbound(stream.readBytes(bytes));
    }

    assertThat(received).containsExactlyElementsOf(frames);
    assertThat(rejections).isEmpty();
  }

  /** Returns empty frames, small frames, and frames larger than the initial buffer allocation. */
  private static List<byte[]> frames(Random random) {
    List<byte[]> frames = new ArrayList<>();
    for (int size : new int[] {0, 1, 100, 0, 70_000, 9_000, 1 << 20, (1 << 20) + 1, 5_000_000, 3}) {
      byte[] frame = new byte[size];
      random.nextBytes(frame);
      frames.add(frame);
    }
    return frames;
  }

  @Test
  void rejectsFrameWithBadChecksum() {
    ByteBuf corrupted = plain(new byte[] {1, 2, 3});
    corrupted.setByte(corrupted.writerIndex() - 1, 4);

    channel(null).writeInbound(corrupted);

    assertThat(received).isEmpty();
    assertThat(rejections).containsExactly("invalid frame: checksum mismatch");
  }

  @Test
  void rejectsInvalidFrameLength() {
    for (int length : new int[] {-1, 0, 3, Integer.MIN_VALUE, Integer.MAX_VALUE}) {
      rejections.clear();

      channel(null).writeInbound(Unpooled.buffer().writeInt(length).writeInt(0));

      assertThat(rejections).as("length %d", length).hasSize(1);
    }
  }

  private EmbeddedChannel channel(@Nullable FrameCipher cipher) {
    return new EmbeddedChannel(
        new FrameReader(
            cipher,
            frame -> received.add(ByteBufUtil.getBytes(Unpooled.wrappedBuffer(frame))),
            rejections::add));
  }

  private static ByteBuf plain(byte[] frame) {
    CRC32C crc = new CRC32C();
    crc.update(frame);
    return Unpooled.buffer()
        .writeInt(frame.length + 4)
        .writeInt((int) crc.getValue())
        .writeBytes(frame);
  }

  private static ByteBuf encrypt(FrameCipher cipher, byte[] frame) {
    return cipher.encrypt(UnpooledByteBufAllocator.DEFAULT, ByteBuffer.wrap(frame));
  }
}
