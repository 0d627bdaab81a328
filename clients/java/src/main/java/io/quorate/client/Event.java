package io.quorate.client;

import io.quorate.client.internal.support.Json;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * A change to a znode, delivered by a {@link Watch}.
 *
 * @param position the unique position of this event; a later watch can resume after it
 * @param version the znode's data version
 * @param initial whether the event is part of the watch's initial snapshot
 * @param data the znode's data; empty if the znode was deleted or the watch omits data
 * @param json the complete event, as sent by the member
 */
public record Event(
    Kind kind,
    String path,
    String position,
    int version,
    boolean initial,
    Optional<byte[]> data,
    String json) {

  /** The type of change. */
  public enum Kind {
    CREATED,
    CHANGED,
    DELETED,
    /** The list of children changed. Only delivered to a watch with {@link Watch.Scope#ZNODE}. */
    CHILDREN
  }

  static Event of(String json) {
    return of(Json.object(Json.read(json)), json);
  }

  static Event of(Map<String, Object> message, String json) {
    return new Event(
        Kind.valueOf(message.get("event").toString().toUpperCase(Locale.ROOT)),
        message.get("path").toString(),
        message.get("pos").toString(),
        ((Number) message.get("version")).intValue(),
        message.containsKey("initial"),
        Json.data(message),
        json);
  }

  /** Returns the data decoded as UTF-8, or an empty string if the event has no data. */
  public String text() {
    return data.map(bytes -> new String(bytes, StandardCharsets.UTF_8)).orElse("");
  }

  @Override
  public String toString() {
    return kind + " " + path;
  }
}
