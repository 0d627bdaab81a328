package io.quorate.cli;

import io.quorate.backup.ArchiveVerifier;
import io.quorate.backup.ArchiveVerifier.Report;
import io.quorate.backup.ArchiveVerifier.Span;
import io.quorate.backup.BucketFiles;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.ProcessArguments;
import io.quorate.config.BucketUrl;
import io.quorate.storage.encryption.Encryption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/** {@code backup --verify}: prints the spans of a backup or an archive that can be restored. */
final class BackupVerification {
  private BackupVerification() {}

  record Point(String zxid, String time) {
    static Point of(long zxid, long timeMs) {
      return new Point("0x" + Long.toHexString(zxid), Instant.ofEpochMilli(timeMs).toString());
    }
  }

  record SpanDocument(String cluster, Point from, Point to) {
    static SpanDocument of(Span span) {
      return new SpanDocument(
          span.cluster(),
          Point.of(span.fromZxid(), span.fromMs()),
          Point.of(span.toZxid(), span.toMs()));
    }

    List<String> row() {
      return List.of(from.zxid, from.time, to.zxid, to.time, cluster);
    }
  }

  record Document(List<SpanDocument> spans, List<String> problems) {}

  /**
   * @throws CliException after the spans are printed, if a file is corrupt or missing
   */
  static void run(CliCommand command, String location, Encryption encryption) {
    Report report;
    try {
      report = verify(BucketFiles.downloadIfFile(location), encryption);
    } catch (IOException e) {
      throw CliException.of(e);
    }
    List<SpanDocument> spans = report.spans().stream().map(SpanDocument::of).toList();
    if (command.cli.isJson()) {
      command.printer().json(new Document(spans, report.problems()));
    } else if (!spans.isEmpty()) {
      command
          .printer()
          .table(
              List.of("FROM ZXID", "FROM TIME", "TO ZXID", "TO TIME", "CLUSTER"),
              spans.stream().map(SpanDocument::row).toList());
    }
    report.problems().forEach(command::warn);
    if (!report.problems().isEmpty()) {
      throw CliException.failed(
          location
              + " failed verification; "
              + (spans.isEmpty() ? "nothing" : "only the listed spans")
              + " can be restored");
    }
  }

  private static Report verify(String location, Encryption encryption) throws IOException {
    if (BucketUrl.isBucketUrl(location)) {
      return ArchiveVerifier.verify(location, encryption);
    }
    Path path = ProcessArguments.path(location);
    return Files.isDirectory(path)
        ? ArchiveVerifier.verify(path.toString(), encryption)
        : ArchiveVerifier.verifyBackup(path, encryption);
  }
}
