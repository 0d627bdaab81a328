package io.quorate.protocol.http.access;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.atMost;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import io.quorate.security.auth.Authenticator;
import java.io.IOException;
import java.net.URI;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.http.HttpRequest;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.security.oauth2.jwt.JwtDecoder;
import org.springframework.security.oauth2.jwt.JwtDecoderInitializationException;

class JwksFetcherTest {
  @Test
  void requestsToProviderAreRateLimited() throws IOException {
    var fetcher = new JwksFetcher(new JwtSettings(new StandardEnvironment()), mock());
    HttpRequest request = mock(HttpRequest.class);
    ClientHttpRequestExecution provider = mock(ClientHttpRequestExecution.class);

    when(request.getURI()).thenReturn(URI.create("https://login.example/keys"));

    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 1_000; i++) {
                fetcher.intercept(request, new byte[0], provider);
              }
            })
        .hasMessageContaining("a moment ago");

    verify(provider, atMost(500)).execute(any(), any());
  }

  @Test
  void fetchFailureReportsItsCause() {
    var failure = new JwtDecoderInitializationException("lazily", new IOException("no such host"));
    ObjectProvider<JwtDecoder> decoder = mock();
    when(decoder.getIfAvailable())
        .thenReturn(
            token -> {
              throw failure;
            });
    var tokens =
        new BearerTokens(
            decoder,
            mock(),
            new Authenticator(Optional.empty()),
            mock(),
            new JwtSettings(new StandardEnvironment()));

    assertThatThrownBy(() -> tokens.verify("Bearer x", true)).hasMessageContaining("no such host");
  }
}
