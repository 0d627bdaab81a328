package io.quorate.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.state.codec.CorruptSnapshotException;
import io.quorate.state.tree.Digest;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class ChangesFileTest {
  private static final RecoveryPoint POINT = new RecoveryPoint(1, 1, 1, new Digest(1, 1));

  private static ChangesFile.Reader readerOf(byte[] content) {
    return new ChangesFile.Reader(new ByteArrayInputStream(content));
  }

  @Test
  void truncatedHeaderIsAnEmptyFile() throws IOException {
    assertThat(readerOf(Arrays.copyOf(ChangesFile.encodeHeader(POINT), 10)).next()).isNull();
  }

  @Test
  void intactRecordOfAnUnexpectedTypeIsNotTheEnd() throws IOException {
    var twoHeaders = new ByteArrayOutputStream();
    twoHeaders.write(ChangesFile.encodeHeader(POINT));
    twoHeaders.write(ChangesFile.encodeHeader(POINT));
    ChangesFile.Reader reader = readerOf(twoHeaders.toByteArray());

    assertThat(reader.next()).isEqualTo(new ChangesFile.ChangeRecord.SyncPoint(POINT));
    assertThatThrownBy(reader::next).isInstanceOf(CorruptSnapshotException.class);
    assertThatThrownBy(readerOf(ChangesFile.encodeSyncPoint(POINT))::next)
        .isInstanceOf(CorruptSnapshotException.class);
  }
}
