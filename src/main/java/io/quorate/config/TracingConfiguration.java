package io.quorate.config;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Settings for exporting traces.
 *
 * @param endpoint the URL to which spans are posted with OTLP
 * @param samplePercent sampling percentage for requests without a trace context
 * @param headers HTTP headers sent with each export; may contain credentials
 */
public record TracingConfiguration(URI endpoint, int samplePercent, Map<String, String> headers) {
  private static final Pattern HEADER = Pattern.compile("([A-Za-z0-9_-]+)=([ -~]+)");

  static final ValueFormat<URI> ENDPOINT_FORMAT =
      ValueFormat.of("an HTTP or HTTPS URL", TracingConfiguration::endpoint);
  static final ValueFormat<Map<String, String>> HEADERS_FORMAT =
      ValueFormat.ofList("comma-separated `name=value` pairs", TracingConfiguration::headers);

  /** Returns empty if tracing is disabled. */
  static Optional<TracingConfiguration> from(ConfigValues values) {
    int percent = values.get(ConfigKeys.TRACING_SAMPLE_PERCENT);
    Map<String, String> headers = values.get(ConfigKeys.TRACING_HEADERS);
    return values
        .get(ConfigKeys.TRACING_ENDPOINT)
        .map(endpoint -> new TracingConfiguration(endpoint, percent, headers));
  }

  private static URI endpoint(String key, String text) {
    try {
      var url = new URI(text.trim());
      boolean isHttp = "http".equals(url.getScheme()) || "https".equals(url.getScheme());
      if (isHttp && url.getHost() != null && url.getUserInfo() == null) {
        return url.getPath().length() > 1 ? url : url.resolve("/v1/traces");
      }
    } catch (URISyntaxException e) {
      // Rejected below, with the expected format.
    }
    throw new InvalidConfigurationException(
        key,
        text.replaceFirst("//.*@", "//…@"),
        "the URL of an OTLP/HTTP collector, such as http://collector:4318, with no underscore in its host; put credentials in"
            + " quorate.tracing.headers");
  }

  private static Map<String, String> headers(String key, String text) {
    var headers = new TreeMap<String, String>();
    for (String pair : text.isBlank() ? new String[0] : text.split(",", -1)) {
      Matcher header = HEADER.matcher(pair.trim());
      if (!header.matches()) {
        throw new InvalidConfigurationException(
            key,
            "(not shown)",
            "comma-separated name=value pairs, such as Authorization=Bearer abc");
      }
      headers.put(header.group(1), header.group(2));
    }
    return Map.copyOf(headers);
  }
}
