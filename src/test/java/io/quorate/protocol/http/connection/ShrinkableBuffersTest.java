package io.quorate.protocol.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.tomcat.util.net.SocketBufferHandler;
import org.junit.jupiter.api.Test;

class ShrinkableBuffersTest {
  private final ShrinkableBuffers buffers =
      new ShrinkableBuffers(new SocketBufferHandler(1_024, 512, false));

  @Test
  void growingKeepsBufferedBytes() {
    buffers.getReadBuffer().put((byte) 1);
    buffers.getWriteBuffer().put((byte) 2);

    buffers.grow(null);

    assertThat(buffers.getReadBuffer().flip()).isEqualTo(ByteBuffer.wrap(new byte[] {1}));
    assertThat(buffers.getWriteBuffer().flip()).isEqualTo(ByteBuffer.wrap(new byte[] {2}));
    assertThat(buffers.getReadBuffer().capacity()).isEqualTo(8_192);
  }

  @Test
  void fullSizeBuffersAreReleasedOnlyOnce() {
    buffers.grow(null);

    assertThat(buffers.shrink()).isNotNull();
    assertThat(buffers.shrink()).isNull();
    assertThat(buffers.getReadBuffer().capacity()).isEqualTo(1_024);
  }

  @Test
  void bufferedInputIsKept() {
    buffers.grow(null);
    buffers.getReadBuffer().put((byte) 1);

    buffers.shrink();

    assertThat(buffers.isReadBufferEmpty()).isFalse();
  }

  /** A method that a later Tomcat adds would use the empty buffers of the superclass. */
  @Test
  void everyMethodIsDelegated() {
    assertThat(Arrays.stream(ShrinkableBuffers.class.getDeclaredMethods()).map(Method::getName))
        .containsAll(
            Arrays.stream(SocketBufferHandler.class.getDeclaredMethods())
                .filter(method -> Modifier.isPublic(method.getModifiers()))
                .map(Method::getName)
                .toList());
  }
}
