package io.quorate.client;

import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * A change that a watch tells of.
 *
 * @param position unique for each event; a later watch can begin after it
 * @param version of the data
 * @param initial whether it belongs to the snapshot that the watch began with
 * @param data of the znode; empty when it was deleted, or the watch is without data
 * @param json the event with all of its fields, as the member sent it
 */
public record Event(
    Kind kind,
    String path,
    String position,
    int version,
    boolean initial,
    Optional<byte[]> data,
    String json) {

  /** What happened to the znode. */
  public enum Kind {
    CREATED,
    CHANGED,
    DELETED,
    /** Its list of children changed; only in a watch of {@link Watch.Scope#ZNODE}. */
    CHILDREN
  }

  static Event of(String json) {
    Map<String, Object> message = Json.object(Json.read(json));
    return new Event(
        Kind.valueOf(message.get("event").toString().toUpperCase(Locale.ROOT)),
        message.get("path").toString(),
        message.get("pos").toString(),
        ((Number) message.get("version")).intValue(),
        message.containsKey("initial"),
        Json.data(message),
        json);
  }

  /** The data as UTF-8; empty when the znode was deleted. */
  public String text() {
    return data.map(bytes -> new String(bytes, StandardCharsets.UTF_8)).orElse("");
  }

  @Override
  public String toString() {
    return kind + " " + path;
  }
}
