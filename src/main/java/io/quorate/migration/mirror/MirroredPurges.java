package io.quorate.migration.mirror;

import io.quorate.migration.mirror.KeyFeedApi.PurgeList;
import io.quorate.migration.mirror.KeyFeedApi.PurgeTarget;
import io.quorate.migration.mirror.KeyFeedApi.WithheldPurge;
import io.quorate.security.auth.CallerView;
import io.quorate.state.Command;
import io.quorate.state.State;
import io.quorate.state.kept.PurgeRecord;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** The format of {@code GET /mirror/purges}, from which a standby repeats its source's purges. */
final class MirroredPurges {
  static final String WITHHELD =
      "the source withholds a purge, because the mirror may not read its path, so this cluster may"
          + " keep the erased values: add the mirror's identity to the source's quorate.operators";

  private MirroredPurges() {}

  /**
   * Lists the purges after a zxid. Those whose path {@code reader} may not see are a separate list,
   * because a standby takes an entry without a path for a purge of all keys.
   */
  static PurgeList write(State state, List<Identity> reader, long afterZxid) {
    var purges = new ArrayList<PurgeTarget>();
    var withheld = new ArrayList<WithheldPurge>();
    for (PurgeRecord purge : state.kept().purges()) {
      if (purge.zxid() <= afterZxid) {
        continue;
      }
      if (purge instanceof PurgeRecord.OfZnodes(long zxid, ZPath root)
          && !maySeeName(state, reader, root)) {
        withheld.add(new WithheldPurge(zxid, readableAncestor(state, reader, root).toString()));
      } else {
        purges.add(write(purge));
      }
    }
    return new PurgeList(purges, withheld.isEmpty() ? null : withheld);
  }

  /** A restricted znode is named by the listing of its parent. */
  private static boolean maySeeName(State state, List<Identity> reader, ZPath path) {
    CallerView view = CallerView.of(state, reader);
    return path.isRoot()
        || view.maySeeNameWithinPolicy(path)
        || (state.find(path) != null && view.maySeeNameWithinPolicy(path.parent()));
  }

  private static ZPath readableAncestor(State state, List<Identity> reader, ZPath path) {
    ZPath ancestor = state.nearestExisting(path.parent());
    while (!ancestor.isRoot() && !CallerView.of(state, reader).maySeeNameWithinPolicy(ancestor)) {
      ancestor = ancestor.parent();
    }
    return ancestor;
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

  /** Returns the zxids of the pending purges that {@code feed} withholds and that may apply. */
  static List<Long> withheldZxids(Mirror mirror, JsonNode feed) {
    return feed.path("withheld")
        .valueStream()
        .filter(purge -> mayOverlap(mirror, ZPath.of(purge.path("below").asString(""))))
        .map(purge -> purge.path("zxid").asLong())
        .filter(mirror.purges()::isPending)
        .toList();
  }

  /** Returns the purges that {@code feed} names and that the standby has not repeated. */
  static List<JsonNode> pending(Mirror mirror, JsonNode feed) {
    return feed.path("purges")
        .valueStream()
        .filter(purge -> mirror.purges().isPending(purge.path("zxid").asLong()))
        .toList();
  }

  /** Only a partial mirror may be unable to read an ancestor of its path. */
  private static boolean mayOverlap(Mirror mirror, ZPath readableAncestor) {
    return readableAncestor.isWithin(mirror.path())
        || (mirror.isPartial() && mirror.path().isWithin(readableAncestor));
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
