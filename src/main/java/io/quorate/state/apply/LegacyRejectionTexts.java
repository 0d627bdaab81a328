package io.quorate.state.apply;

import io.quorate.state.FormatLevel;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.Rejected;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Translates rejection details into the wording of the format levels below {@link
 * FormatLevel#REJECTION_TEXTS}. Stateless.
 *
 * <p>Below {@link FormatLevel#FIXED_LENGTH_DETAILS}, the length of a detail counts towards the
 * weight of the idempotency cache, which is replicated state. Members on different builds, and a
 * replay of an old log, must therefore produce the same text at the same level. Never change a
 * legacy text.
 *
 * <p>In a template, <code>{}</code> stands for a value. Paths can contain any wording, so two rules
 * keep the matching unambiguous: a current template differs from every other detail in its leading
 * or trailing literal, and only its first value may contain text chosen by a client.
 */
final class LegacyRejectionTexts {
  private static final List<Translation> TRANSLATIONS =
      List.of(
          // Work budget and idempotency keys
          Translation.of(
              "command exceeds the work budget (about 1 s): split it into smaller commands",
              "this takes more work than one command may (about a second): do it in smaller"
                  + " parts"),
          Translation.of(
              "concurrent commands exhausted the work budget; nothing was applied, try again",
              "too much work came in at the same moment; nothing was applied, try again"),
          Translation.of(
              "the result could exceed the {} bytes cached per Idempotency-Key: split the"
                  + " request, or omit the key",
              "the answer could take more than the {} bytes that are kept for an"
                  + " Idempotency-Key: send smaller parts, or no key"),
          // Sessions
          Translation.of("the session has expired or was closed", "the session has ended"),
          Translation.of(
              "the session has moved to another connection",
              "the session is attached elsewhere since this connection"),
          // Znodes and counters
          Translation.of(
              "an ephemeral znode can be created only by its owning session",
              "an ephemeral node needs the session that it belongs to"),
          Translation.of(
              "data size {} exceeds the limit of {} bytes", "{} bytes of data are more than {}"),
          Translation.of("quota exceeded at {}", "a quota allows no more at {}"),
          Translation.of(
              "the ACL is empty or malformed, or uses the auth scheme without an"
                  + " authenticated identity",
              "the ACL is empty, malformed, or names nobody authenticated"),
          Translation.of(
              "not allowed to advance the sequence counter of {}",
              "not allowed to count children of {}"),
          Translation.of(
              "the next sequence number must be 0 to {}",
              "the number for the next child is 0 to {}"),
          Translation.of(
              "znode {} is not a counter: its data is not a decimal number",
              "{} is no counter: its data is not a decimal number"),
          Translation.of(
              "counter overflow: {} does not fit in 64 bits", "{} is no number of 64 bits"),
          // Policies
          Translation.of(
              "the grants are empty, malformed or too long, or use the auth scheme without"
                  + " an authenticated identity",
              "the grants are empty, malformed, too long, or name nobody authenticated"),
          Translation.of(
              "policy limit exceeded: the cluster allows {} policies with {} characters:"
                  + " remove some, or grant to groups",
              "all policies together may be {} with {} characters: remove some, or grant to"
                  + " groups"),
          Translation.of(
              "policy limit exceeded: the cluster allows {} policies with {} characters,"
                  + " half of that for non-operators: remove some, or grant to groups",
              "all policies together may be {} with {} characters, half of that for clients"
                  + " who are no operators: remove some, or grant to groups"),
          // Locks, groups and barriers
          Translation.of(
              "lock {} is held; the request was not queued", "{} is held; no place was taken"),
          Translation.of(
              "lock {} was already granted in this period", "{} was given in this period already"),
          Translation.of(
              "znode {} has other data, so it cannot store the time of the last grant",
              "{} has data of its own, where the time of a turn would stand"),
          Translation.of(
              "znode {} has other data and is not a barrier",
              "{} has data of its own and is no barrier"),
          Translation.of(
              "the root znode cannot be a lock, group or barrier",
              "the root is no lock, group or barrier"),
          Translation.of(
              "a lock, group or barrier requires a session",
              "a place needs the session that it belongs to"),
          Translation.of(
              "session already holds or awaits {}; release it first to acquire it as {}",
              "this session stands in {}; leave first to stand there as {}"),
          Translation.of("session neither holds nor awaits {}", "this session has no place in {}"),
          Translation.of(
              "stale fencing token: {} is not held with token 0x{}",
              "{} is not held with fence 0x{}"),
          // Queues
          Translation.of("the root znode cannot be a queue", "the root is no queue"),
          Translation.of(
              "znode {} is ephemeral and cannot be a queue", "{} is ephemeral and no queue"),
          Translation.of(
              "queue {} is full at {} items; the item was not added",
              "{} has its {} items; the new one was not added"),
          Translation.of(
              "cannot add an item to {}: another znode is in the way",
              "{} has no room for items: a node stands in the way"),
          Translation.of(
              "cannot move the item to {}: another znode is in the way",
              "a node stands in the way of {}"),
          Translation.of(
              "item {} is not leased with fencing token 0x{}: its lease expired and another"
                  + " consumer took it, or it was completed",
              "item {} is not lent with fence 0x{} any more: its lease ended and another"
                  + " has it, or it is done"),
          Translation.of(
              "the dead-letter queue must not overlap {}",
              "the queue for dead items lies apart from {}"),
          Translation.of("cannot share a dead-letter queue: {}", "{}"),
          Translation.of("not allowed to complete items of {}", "not allowed to end items of {}"),
          Translation.of("not allowed to configure queue {}", "not allowed to set the rules of {}"),
          Translation.of(
              "not allowed to set a dead-letter queue for {}",
              "not allowed to send elsewhere the items of {}"),
          // Mirroring and migration
          Translation.of(
              "subtree {} is a read-only mirror of another cluster: write to the source, or"
                  + " promote the mirror",
              "what is at {} is a copy of another cluster: write there, or promote the copy"),
          Translation.of(
              "this cluster is read only while it follows a ZooKeeper ensemble or has"
                  + " migrated back to one: write to the ensemble; nothing was applied",
              "this cluster is read only while it follows a ZooKeeper ensemble or has left"
                  + " for one: write to the ensemble; nothing was applied"),
          Translation.of(
              "cannot migrate back to ZooKeeper: this cluster still follows an ensemble,"
                  + " which has all of its data",
              "this cluster follows an ensemble and has nothing that the other lacks"),
          Translation.of(
              "there is no migration to abandon", "there is no migration that could be given up"),
          Translation.of(
              "stale migration step: a newer snapshot or leader has superseded it",
              "another copy or another leader has gone on from here"),
          Translation.of(
              "cannot start the cutover: this cluster is not in sync with an ensemble",
              "the tree is not followed yet, or not any more"),
          Translation.of(
              "the snapshot has {} twice, or before its parent",
              "{} comes twice, or before its parent"));

  private LegacyRejectionTexts() {}

  /** Returns {@code outcome} with the rejection detail that format level {@code level} defines. */
  static Outcome forLevel(int level, Outcome outcome) {
    if (level >= FormatLevel.REJECTION_TEXTS) {
      return outcome;
    }
    return CachedResults.withDetail(outcome, LegacyRejectionTexts::translate);
  }

  private static String translate(Rejected rejected) {
    for (Translation translation : TRANSLATIONS) {
      String detail = translation.toLegacy(rejected.detail());
      if (detail != null) {
        return detail;
      }
    }
    return rejected.detail();
  }

  /** The literal parts of two templates that have the same values in the same order. */
  private record Translation(List<String> current, List<String> legacy) {
    static Translation of(String currentTemplate, String legacyTemplate) {
      return new Translation(literals(currentTemplate), literals(legacyTemplate));
    }

    private static List<String> literals(String template) {
      return List.of(template.split("\\{}", -1));
    }

    /** Returns the legacy form of {@code detail}, or null if it does not match the template. */
    @Nullable String toLegacy(String detail) {
      if (!detail.startsWith(current.getFirst()) || !detail.endsWith(current.getLast())) {
        return null;
      }
      String text = legacy.getLast();
      int end = detail.length() - current.getLast().length();
      // Match from the right, because the first value may itself contain a literal.
      for (int i = current.size() - 2; i >= 0; i--) {
        String literal = current.get(i);
        int start = i == 0 ? 0 : detail.lastIndexOf(literal, end - literal.length());
        if (start < 0 || start + literal.length() > end) {
          return null;
        }
        text = legacy.get(i) + detail.substring(start + literal.length(), end) + text;
        end = start;
      }
      return end == 0 ? text : null;
    }
  }
}
