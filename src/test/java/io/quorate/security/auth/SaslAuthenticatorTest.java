package io.quorate.security.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.state.tree.Identity;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.RealmCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SaslAuthenticatorTest {
  @TempDir Path directory;

  /** Kubernetes mounts a Secret with root as its owner and the server's group as its group. */
  @Test
  @Requires(Prerequisite.ROOT)
  void groupReadableUsersFileIsAcceptedOnlyIfRootOwnsIt() throws Exception {
    Path users = writeUsersFile("alice:secret\n", StandardCharsets.UTF_8);
    Files.setPosixFilePermissions(users, PosixFilePermissions.fromString("r--r-----"));

    assertThat(authenticate(users, "alice", "secret")).contains(new Identity("sasl", "alice"));

    Files.setAttribute(users, "unix:uid", 10_001);
    assertThatThrownBy(() -> SaslAuthenticator.open(Optional.of(users), Optional.empty()))
        .isInstanceOf(IOException.class)
        .hasMessageContainingAll("accessible to users other than its owner", "chmod 600");
  }

  @ParameterizedTest
  @ValueSource(strings = {"rw----r--", "rw--w----", "rw-r--r--"})
  void worldReadableOrGroupWritableUsersFileIsRejected(String permissions) throws Exception {
    Path users = writeUsersFile("alice:secret\n", StandardCharsets.UTF_8);
    Files.setPosixFilePermissions(users, PosixFilePermissions.fromString(permissions));

    assertThatThrownBy(() -> SaslAuthenticator.open(Optional.of(users), Optional.empty()))
        .hasMessageContaining("accessible to users other than its owner");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void usersFileAcceptsBomUtf16AndCrlf(String charset) throws Exception {
    Path users = writeUsersFile("\ufeffbüro:pässwörd\r\nalice:secret", Charset.forName(charset));

    assertThat(authenticate(users, "büro", "pässwörd")).isPresent();
    assertThat(authenticate(users, "alice", "secret")).isPresent();
  }

  @Test
  void commentIsNoLogin() throws Exception {
    String text = "# name:password\n\nalice:se#cret\n#bob:secret\n  #eve:secret\n  # a remark\n";
    Path users = writeUsersFile(text, StandardCharsets.UTF_8);

    assertThat(authenticate(users, "alice", "se#cret")).isPresent();
    assertThatThrownBy(() -> authenticate(users, "# name", "password"))
        .isInstanceOf(SaslException.class);
    for (String name : List.of("bob", "#bob", "eve", "#eve", "  #eve")) {
      assertThatThrownBy(() -> authenticate(users, name, "secret"))
          .isInstanceOf(SaslException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "bob:hunter2 \t",
        "  bob : hunter2",
        "\ufeffbob:hunter2\u00a0",
        "bob:\"hunter2\" ",
        "bob:'hunter2'",
        "bob:“hunter2”",
        "\"bob\": \"hunter2\"",
        "\"bob:hunter2\" "
      })
  void paddingAndQuotesAreIgnored(String line) throws Exception {
    Path users = writeUsersFile("alice:secret\n\u00a0\n" + line + "\n", StandardCharsets.UTF_8);

    assertThat(authenticate(users, "bob", "hunter2")).contains(new Identity("sasl", "bob"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"a b", "\"ab", "ab'", "\"ab'", "\"", "a:\"b\"", "a\\b #c"})
  void innerSpacesAndUnpairedQuotesAreLiteral(String password) throws Exception {
    Path users = writeUsersFile("bob:" + password, StandardCharsets.UTF_8);

    assertThat(authenticate(users, "bob", password)).isPresent();
  }

  /** A template whose variable is not set writes such a line. */
  @ParameterizedTest
  @ValueSource(strings = {"bob:", "bob: ", "bob:\"\"", "\"bob:\"", "bob:hunter2\nbob:"})
  void emptyPasswordIsNoLogin(String lines) throws Exception {
    Path users = writeUsersFile("alice:secret\n" + lines, StandardCharsets.UTF_8);

    assertThat(authenticate(users, "alice", "secret")).isPresent();
    for (String password : List.of("", "hunter2")) {
      assertThatThrownBy(() -> authenticate(users, "bob", password))
          .isInstanceOf(SaslException.class)
          .hasMessageContaining("password for bob");
    }
  }

  /** With both lines, one file serves the members of this release and of the previous one. */
  @ParameterizedTest
  @ValueSource(strings = {" hunter2 ", "\"hunter2\"", "'hunter2'"})
  void quotedLineIsLiteralAndOverridesAnEarlierOne(String password) throws Exception {
    String text = "bob:" + password + "\n\"bob:" + password + "\"\n";
    Path users = writeUsersFile(text, StandardCharsets.UTF_8);

    assertThat(authenticate(users, "bob", password)).contains(new Identity("sasl", "bob"));
    assertThatThrownBy(() -> authenticate(users, "bob", "hunter2"))
        .isInstanceOf(SaslException.class);
  }

  @Test
  void parseErrorReportsLineNumber() throws Exception {
    Path latin1 = writeUsersFile("alice:secret\nbüro:x\n", StandardCharsets.ISO_8859_1);
    assertThatThrownBy(() -> SaslAuthenticator.open(Optional.of(latin1), Optional.empty()))
        .hasMessageContainingAll(latin1.toString(), "line 2 is not valid UTF-8 text");

    Path jaas = writeUsersFile("alice:secret\nuser_bob=\"hunter2\";\n", StandardCharsets.UTF_8);
    assertThatThrownBy(() -> SaslAuthenticator.open(Optional.of(jaas), Optional.empty()))
        .hasMessageContainingAll(jaas.toString(), "line 2 is not in the format name:password")
        .hasMessageNotContaining("hunter2");
  }

  private Path writeUsersFile(String text, Charset charset) throws IOException {
    Path users = Files.write(directory.resolve("users"), text.getBytes(charset));
    return Files.setPosixFilePermissions(users, PosixFilePermissions.fromString("rw-------"));
  }

  /** Authenticates with the JDK's DIGEST-MD5 client and returns the resulting identity. */
  private static Optional<Identity> authenticate(Path users, String name, String password)
      throws Exception {
    SaslAuthenticator.Login login =
        SaslAuthenticator.open(Optional.of(users), Optional.empty()).newLogin();
    SaslClient client =
        Sasl.createSaslClient(
            new String[] {"DIGEST-MD5"},
            null,
            "zookeeper",
            "zk-sasl-md5",
            Map.of(),
            callbacks -> {
              for (Callback callback : callbacks) {
                switch (callback) {
                  case NameCallback request -> request.setName(name);
                  case PasswordCallback request -> request.setPassword(password.toCharArray());
                  case RealmCallback request -> request.setText(request.getDefaultText());
                  default -> throw new IllegalStateException(callback.toString());
                }
              }
            });
    byte[] challenge = login.evaluate(new byte[0]);
    login.evaluate(client.evaluateChallenge(challenge));
    return login.identity();
  }
}
