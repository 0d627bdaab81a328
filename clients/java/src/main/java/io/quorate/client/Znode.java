package io.quorate.client;

import io.quorate.client.internal.retry.Response;
import io.quorate.client.internal.support.Json;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** An immutable snapshot of a znode's path, data, data version and content type. */
public final class Znode {
  private final String path;
  private final byte[] data;
  private final int version;
  private final String contentType;

  Znode(String path, byte[] data, int version, String contentType) {
    this.path = path;
    this.data = data;
    this.version = version;
    this.contentType = contentType;
  }

  /** Reads an event, or an entry of a listing. */
  static Znode fromJson(String path, Map<?, ?> json) {
    return new Znode(
        path,
        Json.data(json).orElseGet(() -> new byte[0]),
        ((Number) json.get("version")).intValue(),
        json.get("contentType") instanceof String type ? type : ZnodeValue.DEFAULT_CONTENT_TYPE);
  }

  /** Reads the response to a {@code GET}. */
  static Znode fromResponse(String path, Response response) {
    return new Znode(
        path,
        response.body(),
        Znodes.version(response),
        response.headers().firstValue("Content-Type").orElse(ZnodeValue.DEFAULT_CONTENT_TYPE));
  }

  /** Returns the absolute path. */
  public String path() {
    return path;
  }

  /** Returns a copy of the data. */
  public byte[] data() {
    return data.clone();
  }

  /** Returns the data decoded as UTF-8. */
  public String text() {
    return new String(data, StandardCharsets.UTF_8);
  }

  /** Returns the data version: 0 at creation, incremented by each data change. */
  public int version() {
    return version;
  }

  /** Returns the content type of the last write; {@code application/octet-stream} without one. */
  public String contentType() {
    return contentType;
  }

  @Override
  public String toString() {
    return path + " at version " + version;
  }
}
