package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.znode.PlanApi.PlanRequest;
import io.quorate.state.tree.ZPath;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A validated request of {@code POST /plan}: the records of a range of paths in {@link
 * ZPath#DEPTH_FIRST} order, after those of the ancestors of its start. Ranges are delimited by
 * records, so a subtree without any record is within one page. Immutable.
 */
final class RecordPage {
  private static final int MAX_RECORDS = 5_000;
  private static final int MAX_HIDDEN_NAMES = 100;

  /** The heap of a parsed record and its desired znode, without its path and value. */
  private static final int RECORD_BYTES = 500;

  /** The heap of a folder in the sets of ancestors, without its path. */
  private static final int FOLDER_BYTES = 200;

  /** The leading zero distinguishes a sequence number from a Unix time in seconds. */
  private static final Pattern SEQUENCE_SUFFIX = Pattern.compile("0\\d{9}");

  private static final int SEQUENCE_DIGITS = 10;

  /** The command whose rules apply. */
  enum Mode {
    IMPORT,
    APPLY,
    RESTORE
  }

  private final PlanRequest request;
  private final Mode mode;
  private final ZPath root;
  private final ZPath from;
  private final @Nullable ZPath next;
  private final List<String> hiddenNames;
  private final Map<ZPath, DesiredRecord> records = new LinkedHashMap<>();

  /** The ancestors of {@link #next}, and of the records that are not skipped. */
  private final Set<ZPath> folders = new HashSet<>();

  /** The number that follows those in the names of the children, by parent. */
  private final Map<ZPath, Integer> derivedCounters = new HashMap<>();

  RecordPage(PlanRequest request) {
    this.request = request;
    root = RequestTarget.path(request.path());
    mode = parseMode(request);
    from = request.from() == null ? root : requireWithinRoot(RequestTarget.path(request.from()));
    next = request.next() == null ? null : requireWithinRoot(RequestTarget.path(request.next()));
    hiddenNames = parseHiddenNames(request.hidden());
    if (!request.records().isArray()) {
      throw Problem.badArguments("\"records\" must be an array");
    }
    if (request.records().size() > MAX_RECORDS) {
      throw Problem.tooLarge(
          "a request may have at most " + MAX_RECORDS + " records; continue with \"next\"",
          MAX_RECORDS);
    }
    ZPath previous = null;
    for (JsonNode json : request.records()) {
      DesiredRecord record = DesiredRecord.parse(json);
      requirePosition(record.path(), previous);
      add(record);
      previous = record.path();
    }
    // Otherwise a subtree without records could span two pages, and be deleted in the wrong order.
    if (request.from() != null && !records.containsKey(from)) {
      throw Problem.badArguments("\"from\" must be the path of a record");
    }
    if (next != null) {
      addFolders(next);
    }
  }

  private static Mode parseMode(PlanRequest request) {
    Mode mode =
        switch (request.mode()) {
          case "import" -> Mode.IMPORT;
          case "apply" -> Mode.APPLY;
          case "restore" -> Mode.RESTORE;
          default -> throw Problem.badArguments("\"mode\" must be import, apply or restore");
        };
    requireMode(request.keep(), "keep", mode == Mode.IMPORT);
    requireMode(request.source() != null, "source", mode == Mode.IMPORT);
    requireMode(request.delete(), "delete", mode == Mode.APPLY);
    requireMode(!request.hidden().isEmpty(), "hidden", mode == Mode.APPLY);
    requireMode(request.restoreAcls(), "restoreAcls", mode == Mode.RESTORE);
    return mode;
  }

  private static void requireMode(boolean isSet, String field, boolean isApplicable) {
    if (isSet && !isApplicable) {
      throw Problem.badArguments("\"" + field + "\" does not apply to this \"mode\"");
    }
  }

  private static List<String> parseHiddenNames(JsonNode names) {
    if (names.isMissingNode() || names.isNull()) {
      return List.of();
    }
    if (!names.isArray()
        || names.size() > MAX_HIDDEN_NAMES
        || !names.valueStream().allMatch(JsonNode::isString)) {
      throw Problem.badArguments(
          "\"hidden\" must be an array of at most " + MAX_HIDDEN_NAMES + " names");
    }
    return names.valueStream().map(JsonNode::stringValue).toList();
  }

  private ZPath requireWithinRoot(ZPath path) {
    if (!path.isWithin(root)) {
      throw Problem.badArguments(path + " is not at or below " + root)
          .with("path", path.toString());
    }
    return path;
  }

  private void requirePosition(ZPath path, @Nullable ZPath previous) {
    boolean isRestoredAncestor = mode == Mode.RESTORE && root.isWithin(path);
    if (!isRestoredAncestor) {
      requireWithinRoot(path);
    }
    boolean isInOrder = previous == null || ZPath.DEPTH_FIRST.compare(previous, path) < 0;
    boolean isInRange = from.isWithin(path) || !(precedes(path) || follows(path));
    if (!isInOrder || !isInRange) {
      throw Problem.badArguments(
              "the records must be in depth-first order, and between \"from\" and \"next\"")
          .with("path", path.toString());
    }
  }

  private void add(DesiredRecord record) {
    ZPath path = record.path();
    requireMode(record.fields().folder(), "folder", mode == Mode.APPLY);
    requireMode(record.fields().skip(), "skip", mode == Mode.APPLY);
    RequestWork.reserve(RECORD_BYTES + (record.data() == null ? 0 : record.size()));
    records.put(path, record);
    if (!record.fields().skip()) {
      addFolders(path);
    }
    String name = path.name();
    if (mode == Mode.IMPORT && name.length() >= SEQUENCE_DIGITS) {
      String suffix = name.substring(name.length() - SEQUENCE_DIGITS);
      if (SEQUENCE_SUFFIX.matcher(suffix).matches()) {
        derivedCounters.merge(path.parent(), Integer.parseInt(suffix) + 1, Math::max);
      }
    }
  }

  private void addFolders(ZPath path) {
    for (ZPath child = path; !child.isRoot() && folders.add(child.parent()); ) {
      child = child.parent();
      RequestWork.reserve(FOLDER_BYTES + 4L * child.toString().length());
    }
  }

  PlanRequest request() {
    return request;
  }

  Mode mode() {
    return mode;
  }

  ZPath root() {
    return root;
  }

  ZPath from() {
    return from;
  }

  @Nullable ZPath next() {
    return next;
  }

  Collection<DesiredRecord> records() {
    return records.values();
  }

  @Nullable DesiredRecord find(ZPath path) {
    return records.get(path);
  }

  /** Returns the path of which {@code path} is a copy; null unless the records are a copy. */
  @Nullable ZPath sourceOf(ZPath path) {
    if (request.source() == null) {
      return null;
    }
    String below =
        path.equals(root)
            ? ""
            : path.toString().substring(root.isRoot() ? 0 : root.toString().length());
    return RequestTarget.path(
        request.source().equals("/") && !below.isEmpty() ? below : request.source() + below);
  }

  /** Whether an earlier page plans {@code path}. */
  boolean precedes(ZPath path) {
    return ZPath.DEPTH_FIRST.compare(path, from) < 0;
  }

  /** Whether a later page plans {@code path}. */
  boolean follows(ZPath path) {
    return next != null && ZPath.DEPTH_FIRST.compare(path, next) >= 0;
  }

  /** Whether the next page has descendants of {@code path}. */
  boolean continuesBelow(ZPath path) {
    return next != null && next.isWithin(path);
  }

  boolean hasRecordsBelow(ZPath path) {
    return folders.contains(path);
  }

  boolean isHidden(ZPath path) {
    String name = path.name();
    for (String pattern : hiddenNames) {
      if (pattern.endsWith("*")
          ? name.regionMatches(0, pattern, 0, pattern.length() - 1)
          : name.equals(pattern)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Exports of older releases lack the counter, so it is then derived from the children's names.
   */
  int counterOf(DesiredRecord record) {
    int stated = record.fields().sequence();
    return stated > 0 ? stated : derivedCounters.getOrDefault(record.path(), 0);
  }

  /** An export omits open ACLs, so below a line with an ACL, a line without one is open. */
  boolean inheritsAcl(ZPath path) {
    for (ZPath ancestor = path; ; ancestor = ancestor.parent()) {
      if (records.get(ancestor) instanceof DesiredRecord record && record.acl() != null) {
        return false;
      }
      if (ancestor.equals(root)) {
        return mode != Mode.RESTORE;
      }
    }
  }
}
