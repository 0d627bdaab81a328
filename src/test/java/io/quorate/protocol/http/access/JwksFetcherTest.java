package io.quorate.protocol.http.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.util.Resource;
import com.nimbusds.jose.util.ResourceRetriever;
import io.quorate.testing.ManualTime;
import java.io.FileNotFoundException;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.mock.env.MockEnvironment;

class JwksFetcherTest {
  private static final String PROVIDER = "https://login.example";
  private static final String KEYS = PROVIDER + "/keys";

  private final ManualTime time = new ManualTime();
  private final Map<String, String> documents = new HashMap<>(Map.of(KEYS, "{\"keys\":[]}"));
  private final List<String> requests = new ArrayList<>();
  private final ResourceRetriever provider =
      url -> {
        requests.add(url.toString());
        String document = documents.get(url.toString());
        if (document == null) {
          throw new FileNotFoundException(url.toString());
        }
        return new Resource(document, "application/json");
      };

  @Test
  void requestsToProviderAreRateLimited() {
    JwksFetcher fetcher = fetcher("jwk-set-uri", KEYS, provider);

    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 1_000; i++) {
                keysOf(fetcher);
              }
            })
        .hasMessageContaining("a moment ago");

    assertThat(requests).hasSizeLessThan(500);
  }

  @Test
  void unresponsiveProviderBlocksOnlyTheFirstRequest() {
    ResourceRetriever unresponsive =
        url -> {
          requests.add(url.toString());
          throw new SocketTimeoutException();
        };
    JwksFetcher fetcher = fetcher("issuer-uri", PROVIDER, unresponsive);

    assertThatThrownBy(() -> keysOf(fetcher)).hasRootCauseInstanceOf(SocketTimeoutException.class);
    assertThatThrownBy(() -> keysOf(fetcher)).hasMessageContaining("previous request");
    assertThat(requests).hasSize(1);

    time.advance(15_000);
    assertThatThrownBy(() -> keysOf(fetcher)).hasRootCauseInstanceOf(SocketTimeoutException.class);
  }

  @ParameterizedTest
  @CsvSource({
    "'', /.well-known/openid-configuration",
    "/, /.well-known/openid-configuration",
    "/main/, /main/.well-known/openid-configuration",
    "/main, /.well-known/openid-configuration/main",
    "/main, /.well-known/oauth-authorization-server/main"
  })
  void keysAreDiscoveredOnce(String issuerPath, String metadataPath) throws KeySourceException {
    documents.put(PROVIDER + metadataPath, metadata(PROVIDER + issuerPath));
    JwksFetcher fetcher = fetcher("issuer-uri", PROVIDER + issuerPath, provider);

    keysOf(fetcher);
    keysOf(fetcher);

    assertThat(requests).endsWith(PROVIDER + metadataPath, KEYS, KEYS);
  }

  @Test
  void metadataOfAnotherIssuerIsRejected() {
    documents.put(
        PROVIDER + "/.well-known/openid-configuration", metadata("https://other.example"));

    assertThatThrownBy(() -> keysOf(fetcher("issuer-uri", PROVIDER, provider)))
        .isInstanceOf(KeySourceException.class)
        .hasMessageContaining("https://other.example");
    assertThat(requests).doesNotContain(KEYS);
  }

  @Test
  void providerCannotNameALocalFile() {
    documents.put(
        PROVIDER + "/.well-known/openid-configuration",
        metadata(PROVIDER).replace(KEYS, "file:/keys"));

    assertThatThrownBy(() -> keysOf(fetcher("issuer-uri", PROVIDER, provider)))
        .hasMessageContaining("no jwks_uri with http or https");
    assertThat(requests).hasSize(1);
  }

  @Test
  void failureReportsItsCause() {
    assertThatThrownBy(() -> keysOf(fetcher("issuer-uri", PROVIDER, provider)))
        .isInstanceOf(KeySourceException.class)
        .hasMessageContaining(PROVIDER + "/.well-known/openid-configuration");
  }

  private JwksFetcher fetcher(String key, String value, ResourceRetriever retriever) {
    var environment = new MockEnvironment().withProperty(JwtSettings.PREFIX + key, value);
    return new JwksFetcher(new JwtSettings(environment), retriever, time);
  }

  private static JWKSet keysOf(JwksFetcher fetcher) throws KeySourceException {
    return fetcher.getJWKSet(null, 0, null);
  }

  private static String metadata(String issuer) {
    return "{\"issuer\":\"%s\",\"jwks_uri\":\"%s\"}".formatted(issuer, KEYS);
  }
}
