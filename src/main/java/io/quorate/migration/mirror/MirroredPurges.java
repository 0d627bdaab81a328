package io.quorate.migration.mirror;

import io.quorate.migration.mirror.KeyFeedApi.PurgeList;
import io.quorate.migration.mirror.KeyFeedApi.PurgeTarget;
import io.quorate.state.Command;
import io.quorate.state.kept.PurgeRecord;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** The format of {@code GET /mirror/purges}, from which a standby repeats its source's purges. */
final class MirroredPurges {
  private MirroredPurges() {}

  static PurgeList write(List<PurgeRecord> purges, long afterZxid) {
    return new PurgeList(
        purges.stream()
            .filter(purge -> purge.zxid() > afterZxid)
            .map(MirroredPurges::write)
            .toList());
  }

  private static PurgeTarget write(PurgeRecord purge) {
    return switch (purge) {
      case PurgeRecord.OfZnodes znodes ->
          new PurgeTarget(purge.zxid(), znodes.root().toString(), null, null);
      case PurgeRecord.OfKeys keys -> {
        String end = keys.range().end().map(MirroredPurges::encode).orElse(null);
        yield new PurgeTarget(purge.zxid(), null, encode(keys.range().from()), end);
      }
    };
  }

  /**
   * Returns the standby's command for one purge of the source; empty if its data is not mirrored.
   */
  static Optional<Command> toCommand(Mirror mirror, JsonNode purge) {
    if (!purge.has("path")) {
      var range =
          new KeyRange(
              decode(purge.path("fromBase64")),
              purge.optional("endBase64").map(MirroredPurges::decode));
      return mirror.hasKeys() ? Optional.of(new Command.PurgeKeys(range)) : Optional.empty();
    }
    ZPath root = ZPath.of(purge.path("path").asString(""));
    ZPath overlap = mirror.path().isWithin(root) ? mirror.path() : root;
    return overlap.isWithin(mirror.path())
        ? Optional.of(new Command.PurgeZnodes(mirror.toLocalPath(overlap)))
        : Optional.empty();
  }

  private static String encode(Bytes bytes) {
    return Base64.getEncoder().encodeToString(bytes.backingArray());
  }

  private static Bytes decode(JsonNode text) {
    return Bytes.wrap(Base64.getDecoder().decode(text.asString("")));
  }
}
