package io.quorate.protocol.http.exchange;

import io.quorate.state.tree.Bytes;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * Bytes as a pair of JSON fields, such as {@code key} and {@code keyBase64}. The first is set for
 * valid UTF-8, the second otherwise, and neither for null.
 */
public record TextOrBase64(@Nullable String text, @Nullable String base64) {
  public static TextOrBase64 of(@Nullable Bytes bytes) {
    String text = bytes == null ? null : Json.text(bytes).orElse(null);
    return bytes == null || text != null
        ? new TextOrBase64(text, null)
        : new TextOrBase64(null, Base64.getEncoder().encodeToString(bytes.backingArray()));
  }
}
