package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.quorate.testing.MemberProcess;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Needs the packaged jar, which has the AOT bean definitions. */
class AotInitializationIT {
  private final int port = MemberProcess.freePort();

  @Test
  void productionSettingsTakeEffectWithAot(@TempDir Path dir) throws Exception {
    KeyPair keys = KeyPairGenerator.getInstance("RSA").generateKeyPair();
    Path publicKey =
        Files.writeString(
            dir.resolve("key.pem"),
            Base64.getEncoder().encodeToString(keys.getPublic().getEncoded()));
    List<String> options =
        List.of(
            "--spring.security.oauth2.resourceserver.jwt.public-key-location=" + publicKey.toUri(),
            "--spring.security.oauth2.resourceserver.jwt.audiences=quorate",
            "--server.tomcat.accesslog.enabled=true",
            "--server.tomcat.accesslog.directory=" + dir.resolve("access"),
            "--server.max-http-request-header-size=4KB",
            "--management.metrics.tags.site=north");
    try (var member = MemberProcess.start(dir.resolve("data"), port, options)) {
      member.awaitReady();
      String token = token(keys, "quorate");

      assertThat(member.output()).contains("Starting AOT-processed Quorate");
      assertThat(get("/identity", token).body()).contains("alice");
      assertThat(get("/identity", token(keys, "other")).statusCode()).isEqualTo(401);
      assertThat(get("/identity", "x".repeat(5_000)).statusCode()).isEqualTo(431);
      assertThat(get("/actuator/prometheus", token).body()).contains("site=\"north\"");
      assertThat(dir.resolve("access")).isDirectory();
    }
  }

  private static String token(KeyPair keys, String audience) throws Exception {
    var claims = new JWTClaimsSet.Builder().subject("alice").audience(audience).build();
    var token = new SignedJWT(new JWSHeader(JWSAlgorithm.RS256), claims);
    token.sign(new RSASSASigner(keys.getPrivate()));
    return token.serialize();
  }

  private HttpResponse<String> get(String path, String token) throws Exception {
    try (var http = HttpClient.newHttpClient()) {
      var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path));
      return http.send(
          request.header("Authorization", "Bearer " + token).build(), BodyHandlers.ofString());
    }
  }
}
