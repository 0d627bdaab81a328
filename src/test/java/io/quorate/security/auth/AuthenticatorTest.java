package io.quorate.security.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AuthenticatorTest {
  private static final Authenticator WITHOUT_SUPERUSER = new Authenticator(Optional.empty());

  @ParameterizedTest
  @ValueSource(strings = {"web:secret", "web:a:b", "web:", ":x", "web", "", "büro:pässwörd"})
  void digestIdMatchesZooKeeper(String userAndPassword) throws Exception {
    String expectedId = DigestAuthenticationProvider.generateDigest(userAndPassword);

    assertThat(WITHOUT_SUPERUSER.digest(userAndPassword.getBytes(StandardCharsets.UTF_8)))
        .containsExactly(new Identity("digest", expectedId));
  }

  /**
   * Matches the ACLs of an ensemble with {@code DigestAuthenticationProvider.digestAlg=SHA-256}.
   */
  @Test
  void digestAlgorithmIsConfigurable() {
    String id = "web:BI2TdV24Yer2NrMweJK/O5SQpUUh6ed//m1/+/PAbRw=";
    var authenticator = new Authenticator(Optional.of(id), List.of(), "SHA-256");

    assertThat(authenticator.basic("web", "secret"))
        .containsExactly(Identity.SUPER, new Identity("digest", id));
  }

  @Test
  void httpBasicAndDigestAuthYieldSameIdentity() {
    assertThat(WITHOUT_SUPERUSER.basic("büro", "a:b"))
        .isEqualTo(WITHOUT_SUPERUSER.digest("büro:a:b".getBytes(StandardCharsets.UTF_8)));
  }

  @Test
  void onlyConfiguredPasswordGrantsSuperuser() {
    var authenticator = new Authenticator(Optional.of(DigestScheme.id("root:right")));

    assertThat(authenticator.basic("root", "right"))
        .containsExactly(Identity.SUPER, new Identity("digest", DigestScheme.id("root:right")));
    assertThat(authenticator.basic("root", "wrong")).doesNotContain(Identity.SUPER);
    assertThat(WITHOUT_SUPERUSER.basic("root", "right")).doesNotContain(Identity.SUPER);
  }

  @Test
  void emptyPasswordGrantsNoSuperuser() {
    var root = new Identity("digest", DigestScheme.id("root:"));
    var ops = new Identity("digest", DigestScheme.id("ops:"));
    var admin = new Identity("digest", DigestScheme.id("admin:secret:"));
    var authenticator = new Authenticator(Optional.of(root.id()), List.of(ops, admin));

    assertThat(authenticator.basic("root", "")).containsExactly(root);
    assertThat(authenticator.basic("ops", "")).containsExactly(ops);
    assertThat(authenticator.basic("admin", "secret:")).contains(Identity.SUPER);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "root", "root:right", ":kZ9NzSEtrVEoKGt4Yyk1oKBf5Wg="})
  void malformedSuperDigestIsRejectedOnConstruction(String text) {
    assertThatThrownBy(() -> new Authenticator(Optional.of(text)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("user:base64(sha1(user:password))");
  }

  @Test
  void maskedAclHidesPasswordHashes() {
    var web = new Identity("digest", DigestScheme.id("web:x"));
    var acl =
        new Acl(
            List.of(
                new Acl.Entry(Acl.READ, "world", "anyone"),
                new Acl.Entry(Acl.ALL, "digest", web.id())));

    assertThat(acl.withoutHashes().entries())
        .containsExactly(
            new Acl.Entry(Acl.READ, "world", "anyone"), new Acl.Entry(Acl.ALL, "digest", "web:x"));
  }

  @Test
  void sessionTokenRoundTrips() {
    for (long id : new long[] {1, Long.MAX_VALUE, -1, 0x7fL << 56}) {
      SessionSecret secret = SessionSecret.random(new Random(id));

      SessionSecret.Token token =
          SessionSecret.Token.parse(secret.tokenFor(id).text()).orElseThrow();

      assertThat(token.sessionId()).isEqualTo(id);
      assertThat(token.secret().hash()).isEqualTo(secret.hash());
    }
  }

  @Test
  void malformedSessionTokenDoesNotParse() {
    String secret = "AAAAAAAAAAAAAAAAAAAAAA";

    assertThat(
            Stream.of(
                    "",
                    ".",
                    "1",
                    "1.",
                    "." + secret,
                    "1." + secret + "A",
                    "+1." + secret,
                    "-1." + secret,
                    "x." + secret,
                    "12345678123456781." + secret,
                    "1.." + secret,
                    "1." + secret.substring(4) + "!!!!",
                    "1.AAAA")
                .filter(text -> SessionSecret.Token.parse(text).isPresent()))
        .isEmpty();
    assertThat(SessionSecret.Token.parse("1." + secret)).isPresent();
  }

  @Test
  void toStringHidesSessionSecret() {
    SessionSecret.Token token = SessionSecret.random(new Random(1)).tokenFor(1);

    assertThat(token + " " + token.secret())
        .isEqualTo("a token for session 0x1 a session's secret");
  }

  @Test
  void onlyExactOperatorIdentityGrantsSuperuser() {
    var certificate = new Identity("x509", "CN=ops,O=example");
    var authenticator = new Authenticator(Optional.empty(), List.of(certificate));

    assertThat(authenticator.x509("CN=ops,O=example")).containsExactly(Identity.SUPER, certificate);
    assertThat(authenticator.x509("CN=ops")).doesNotContain(Identity.SUPER);
    assertThat(authenticator.identitiesOf(new Identity("sasl", "ops")))
        .doesNotContain(Identity.SUPER);
  }

  @Test
  void oversizedUserNameYieldsNoIdentity() {
    String maxLengthName = "n".repeat(1_000);

    assertThat(WITHOUT_SUPERUSER.basic(maxLengthName, "p".repeat(20_000))).hasSize(1);
    assertThat(WITHOUT_SUPERUSER.basic(maxLengthName + "n", "p")).isEmpty();
    assertThat(WITHOUT_SUPERUSER.digest((maxLengthName + "n").getBytes(StandardCharsets.UTF_8)))
        .isEmpty();
  }
}
