package io.quorate.client;

import io.quorate.client.internal.retry.Request;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The data of a write, with its content type. A write of plain bytes or text leaves the znode
 * without a content type. Immutable.
 */
public final class ZnodeValue {
  /** What a member reports for a znode without a content type. */
  static final String DEFAULT_CONTENT_TYPE = "application/octet-stream";

  final byte[] data;
  private final Optional<String> contentType;

  private ZnodeValue(byte[] data, Optional<String> contentType) {
    this.data = data;
    this.contentType = contentType;
  }

  /**
   * Returns a copy of the bytes, with a content type.
   *
   * @param contentType at most 128 ASCII characters, such as {@code application/json}
   */
  public static ZnodeValue of(byte[] data, String contentType) {
    return new ZnodeValue(data.clone(), Optional.of(contentType));
  }

  /** As {@link #of(byte[], String)}, with the text encoded as UTF-8. */
  public static ZnodeValue of(String text, String contentType) {
    return new ZnodeValue(Znodes.bytes(text), Optional.of(contentType));
  }

  static ZnodeValue untyped(byte[] data) {
    return new ZnodeValue(data.clone(), Optional.empty());
  }

  static ZnodeValue untyped(String text) {
    return new ZnodeValue(Znodes.bytes(text), Optional.empty());
  }

  /** Returns this value with the content type of {@code znode}, unless it names one. */
  ZnodeValue orTypeOf(Znode znode) {
    return contentType.isPresent() || znode.contentType().equals(DEFAULT_CONTENT_TYPE)
        ? this
        : new ZnodeValue(data, Optional.of(znode.contentType()));
  }

  Znode toZnode(String path, int version) {
    return new Znode(path, data, version, contentType.orElse(DEFAULT_CONTENT_TYPE));
  }

  /** Makes this value the body of {@code request}. */
  Request addTo(Request request) {
    contentType.ifPresent(type -> request.headers.put("Content-Type", type));
    return request.body(data);
  }

  /** Returns the fields of a transaction's operation. */
  Map<String, Object> toJson() {
    var fields = new LinkedHashMap<String, Object>();
    fields.put("dataBase64", Base64.getEncoder().encodeToString(data));
    contentType.ifPresent(type -> fields.put("contentType", type));
    return fields;
  }
}
