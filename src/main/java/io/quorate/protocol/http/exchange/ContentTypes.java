package io.quorate.protocol.http.exchange;

import io.quorate.protocol.http.connection.ApiRequest;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.springframework.http.InvalidMediaTypeException;
import org.springframework.http.MediaType;

/** Validates the Content-Type and Content-Encoding of requests, and evaluates Accept. */
public final class ContentTypes {
  /** Maximum length of a Content-Type stored with a znode, in characters. */
  public static final int MAX_LENGTH = 128;

  private static final Comparator<MediaType> MOST_SPECIFIC_FIRST =
      Comparator.comparing(MediaType::isWildcardType).thenComparing(MediaType::isWildcardSubtype);

  private ContentTypes() {}

  /** Rejects with 415 a body whose Content-Type is neither JSON nor a form type. */
  public static void requireJson(ApiRequest request) {
    String type = request.getContentType();
    if (type != null
        && !type.toLowerCase(Locale.ROOT).startsWith("application/json")
        && !isForm(type)) {
      throw new Problem(
          415, "MARSHALLINGERROR", "Content-Type must be application/json, not " + type);
    }
  }

  /**
   * Rejects a multipart or compressed body with 415. The server decodes neither, so it would store
   * the envelope as the value.
   *
   * <p>Source: RFC 9110 §8.4 and §12.5.3.
   */
  public static void requireUnencoded(ApiRequest request) {
    String type = request.getContentType();
    if (type != null && isMultipart(type)) {
      throw new Problem(
          415,
          "MARSHALLINGERROR",
          "a multipart body is not supported; send the content itself as the body, as with curl"
              + " --data-binary @FILE");
    }
    String coding = request.getHeader("Content-Encoding");
    if (coding != null && !coding.isBlank() && !coding.trim().equalsIgnoreCase("identity")) {
      throw new Problem(
              415,
              "MARSHALLINGERROR",
              "Content-Encoding "
                  + coding
                  + " is not supported; send the body uncompressed, or omit the header to store the"
                  + " compressed bytes as the value")
          .header("Accept-Encoding", "identity");
    }
  }

  /**
   * Whether {@code Accept} lists {@code type} explicitly, with a quality value at least as high as
   * JSON's.
   *
   * <p>Source: RFC 9110 §12.5.1.
   */
  public static boolean isPreferred(ApiRequest request, MediaType type) {
    List<MediaType> accepted;
    try {
      accepted = MediaType.parseMediaTypes(request.getHeaders("Accept"));
    } catch (InvalidMediaTypeException e) {
      return false;
    }
    double quality = quality(accepted, type);
    return accepted.stream().anyMatch(type::equalsTypeAndSubtype)
        && quality > 0
        && quality >= quality(accepted, MediaType.APPLICATION_JSON);
  }

  /**
   * Returns the quality value of the most specific range that matches {@code type}; 0 if none does.
   */
  private static double quality(List<MediaType> accepted, MediaType type) {
    return accepted.stream()
        .filter(range -> range.includes(type))
        .min(MOST_SPECIFIC_FIRST)
        .map(MediaType::getQualityValue)
        .orElse(0.0);
  }

  /** Whether {@code type} can be stored with a znode. */
  public static boolean isStorable(String type) {
    return type.length() <= MAX_LENGTH && type.chars().allMatch(c -> c >= ' ' && c < 0x7f);
  }

  /** Whether {@code type} is a form type, which curl sends with every body by default. */
  public static boolean isForm(String type) {
    return type.toLowerCase(Locale.ROOT).startsWith("application/x-www-form-urlencoded")
        || isMultipart(type);
  }

  private static boolean isMultipart(String type) {
    return type.toLowerCase(Locale.ROOT).startsWith("multipart/");
  }

  /**
   * Returns the Content-Type to store with the data; null if it is absent or a form type, which is
   * curl's default.
   */
  public static @Nullable String typeToStore(ApiRequest request) {
    String type = request.getContentType();
    if (type == null || type.isBlank() || isForm(type)) {
      return null;
    }
    if (!isStorable(type)) {
      throw new Problem(
              415,
              "BADARGUMENTS",
              "Content-Type must be at most " + MAX_LENGTH + " ASCII characters")
          .with("limit", MAX_LENGTH);
    }
    return type;
  }
}
