package io.quorate.state.bytes;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ByteWriterTest {
  private static final byte[] CONTEXT = {1, 2};

  @Test
  void referencedAndCopiedValuesKeepTheirOrder() {
    Seeds.each(200, seed -> writeRandomValues(new Random(seed)));
  }

  private static void writeRandomValues(Random random) {
    var out = new ByteWriter(random.nextInt(2_000));
    var expected = new ByteArrayOutputStream();

    for (int count = random.nextInt(12); count > 0; count--) {
      int from = random.nextInt(3);
      int length = random.nextInt(random.nextBoolean() ? 4 : 5_000);
      var array = new byte[from + length + 1];
      random.nextBytes(array);
      expected.write(array, from, length);
      if (random.nextInt(4) == 0) {
        out.writeRaw(ByteBuffer.wrap(array, from, length));
        random.nextBytes(array);
      } else {
        out.writeImmutable(ByteBuffer.wrap(array, from, length));
      }
    }

    assertThat(out.totalBytes()).isEqualTo(expected.size());
    assertThat(out.toArray()).isEqualTo(expected.toByteArray());
    assertThat(out.finishWithChecksum(CONTEXT))
        .isEqualTo(new ByteWriter(0).writeRaw(expected.toByteArray()).finishWithChecksum(CONTEXT));
  }
}
