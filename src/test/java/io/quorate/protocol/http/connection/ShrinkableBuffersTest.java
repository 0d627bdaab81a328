package io.quorate.protocol.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import org.apache.tomcat.util.net.SocketBufferHandler;
import org.junit.jupiter.api.Test;

class ShrinkableBuffersTest {
  private final ShrinkableBuffers buffers =
      new ShrinkableBuffers(new SocketBufferHandler(8_192, 8_192, false));

  @Test
  void nextConnectionGetsTheFullSize() {
    buffers.shrink();
    assertThat(buffers.getReadBuffer().capacity()).isEqualTo(1_024);

    buffers.reset();

    assertThat(buffers.getReadBuffer().capacity()).isEqualTo(8_192);
    assertThat(buffers.getWriteBuffer().capacity()).isEqualTo(8_192);
  }

  @Test
  void bufferedInputIsKept() {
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
