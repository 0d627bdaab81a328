package io.quorate.client;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.internal.retry.Credentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Connects with the CLI's variables, which are written here as {@code NAME=value;NAME=value}. */
@Timeout(Waits.LIMIT_SECONDS)
class EnvironmentTest {
  @TempDir Path home;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          TOKEN=secret                                 | QUORATE_SERVER is not set
          SERVER=                                      | QUORATE_SERVER is empty
          SERVER=ftp://ann:secret@localhost            | QUORATE_SERVER: expected an address
          SERVER=localhost;USER=secret                 | name:password
          SERVER=localhost;USER=                       | QUORATE_USER is empty
          SERVER=localhost;TOKEN=a secret              | QUORATE_TOKEN must be one token
          SERVER=localhost;TOKEN=secret;TOKEN_FILE=a   | keep one of them
          SERVER=localhost;TOKEN_FILE=~/secret         | check QUORATE_TOKEN_FILE
          SERVER=localhost;TOKEN_COMMAND=exit 3 #secret| QUORATE_TOKEN_COMMAND failed with exit status 3
          SERVER=localhost;TOKEN_COMMAND=echo a secret | must be one token
          SERVER=https://localhost;KEY=a               | must be set together
          SERVER=https://localhost;TRUSTED=~/secret    | cannot be read; check QUORATE_TRUSTED
          SERVER=https://localhost;TRUSTED=-----BEGIN secret | not its content
          SERVER=https://localhost,localhost;TRUSTED=a | QUORATE_SERVER has a plaintext address
          """)
  void unusableVariableIsAnErrorWithoutSecrets(String variables, String expected) {
    var error =
        assertThrows(IllegalArgumentException.class, () -> builder(variables).connectLater());

    assertTrue(error.getMessage().contains(expected), error.getMessage());
    assertFalse(error.getMessage().contains("secret"), error.getMessage());
  }

  @Test
  void userOverridesTheAddressWhichOverridesAToken() throws IOException {
    assertEquals(
        Credentials.basic("ann:a:b "), sent("SERVER=bob:b@HOST;USER=ann:a:b \r\n;TOKEN=t", c -> c));
    assertEquals(Credentials.basic("bob:b"), sent("SERVER=bob:b@HOST;TOKEN=t", c -> c));
    assertEquals("Bearer t", sent("SERVER=\"HOST\"\n;TOKEN=\ufeff 't'\n", c -> c));
  }

  @Test
  void tokenComesFromAFileOrACommand() throws IOException {
    Files.writeString(home.resolve("token"), "filed\r\n", UTF_16);

    assertEquals("Bearer filed", sent("SERVER=HOST;TOKEN_FILE=~/token", c -> c));
    assertEquals("Bearer printed", sent("SERVER=HOST;TOKEN_COMMAND='echo' 'printed'", c -> c));
  }

  @Test
  void credentialsOfTheBuilderReplaceTheVariables() throws IOException {
    assertEquals("Bearer own", sent("SERVER=HOST;TOKEN_COMMAND=exit 1", c -> c.token("own")));
  }

  @Test
  void jwtIsReloadedBeforeItExpiresAndOutlastsAFailedReloadUntilThen() {
    var nowMs = new AtomicLong();
    var tokens = new ArrayDeque<>(List.of(jwt(300), jwt(600)));
    var source =
        new ReloadingToken(tokens::remove, ReloadingToken.Caching.UNTIL_EXPIRY, nowMs::get);

    nowMs.set(239_000);
    assertEquals(jwt(300), source.get());
    nowMs.set(300_000);
    assertEquals(jwt(600), source.get());
    nowMs.set(599_000);
    assertEquals(jwt(600), source.get());
    nowMs.set(600_000);
    assertThrows(CompletionException.class, source::get);
  }

  private static String jwt(int expiry) {
    byte[] claims = ("{\"exp\":" + expiry + "}").getBytes(UTF_8);
    return "e30." + Base64.getUrlEncoder().withoutPadding().encodeToString(claims) + ".c2ln";
  }

  /** Returns the {@code Authorization} header that a member receives. */
  private String sent(String variables, UnaryOperator<Quorate.Connection> options)
      throws IOException {
    try (var member = new FakeMember(request -> request.respond(200, Map.of(), "{}"));
        var client =
            options
                .apply(builder(variables.replace("HOST", member.address().replace("http://", ""))))
                .connect()) {
      client.send("GET", "/cluster", Map.of(), new byte[0]);
      return member.requests().getFirst().header("Authorization");
    }
  }

  private Quorate.Connection builder(String variables) {
    var environment = new HashMap<>(Map.of("HOME", home.toString()));
    for (String variable : variables.split(";", -1)) {
      String[] parts = variable.split("=", 2);
      environment.put("QUORATE_" + parts[0], parts[1]);
    }
    return Quorate.Connection.fromEnvironment(environment);
  }
}
