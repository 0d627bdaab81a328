package io.quorate.security.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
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
import org.slf4j.LoggerFactory;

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

  /** A user name may also start with {@code #}, so a line that contains a colon defines a user. */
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
  @ValueSource(strings = {"hunter2 ", " hunter2", "hunter2\u00a0", "\"hunter2\"", "'hunter2'"})
  void paddedOrQuotedPasswordAddedLaterIsLoggedOnceAndStaysLiteral(String password)
      throws Exception {
    Path users = writeUsersFile("alice:secret\n", StandardCharsets.UTF_8);
    SaslAuthenticator authenticator = SaslAuthenticator.open(Optional.of(users), Optional.empty());
    var logger = (Logger) LoggerFactory.getLogger(SaslAuthenticator.class);
    var log = new ListAppender<ILoggingEvent>();
    log.start();
    logger.addAppender(log);
    try {
      writeUsersFile("alice:secret\nbob:" + password + "\n", StandardCharsets.UTF_8);

      authenticator.newLogin().evaluate(new byte[0]);
      authenticator.newLogin().evaluate(new byte[0]);
    } finally {
      logger.detachAppender(log);
    }

    assertThat(log.list).hasSize(1);
    assertThat(log.list.getFirst().getFormattedMessage())
        .contains("user=bob", users.toString())
        .doesNotContain("hunter2");
    assertThat(authenticate(users, "bob", password)).isPresent();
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
