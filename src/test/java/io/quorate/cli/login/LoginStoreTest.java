package io.quorate.cli.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.TokenSource;
import io.quorate.cli.client.TokenSource.Token;
import io.quorate.client.QuorateException;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import io.quorate.testing.WindowsFileSystem;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LoginStoreTest {
  private static final URI A = URI.create("https://a.example:8080");
  private static final URI B = URI.create("https://b.example:8080");

  private final AtomicLong nowMs = new AtomicLong();
  private final Path dir;

  LoginStoreTest(@TempDir Path dir) {
    this.dir = dir;
  }

  private Grant grant(String token) {
    return new Grant(
        "https://login.example",
        "quorate",
        Token.expiring(token, nowMs.get(), nowMs.get() + 300_000),
        "refresh",
        List.of("openid"));
  }

  private LoginStore signedIn(UnaryOperator<Grant> refresher) {
    var store = new LoginStore(dir, refresher, nowMs::get);
    store.put(List.of(A, B), grant("first"));
    return store;
  }

  private static String token(LoginStore store, URI... servers) {
    return store.tokensFor(List.of(servers)).orElseThrow().get();
  }

  @Test
  void tokenIsOnlyForTheServersOfItsSignIn() {
    LoginStore store = signedIn(UnaryOperator.identity());

    assertThat(token(store, B, A)).isEqualTo("first");
    for (String other : List.of("http://a.example:8080", "https://a.example:8081", A + "/other")) {
      assertThat(store.tokensFor(List.of(URI.create(other)))).isEmpty();
      assertThatThrownBy(() -> token(store, A, URI.create(other)))
          .hasMessageContaining("quorate login");
    }
    store.put(List.of(B), grant("second"));
    assertThat(List.of(token(store, A), token(store, B))).containsExactly("first", "second");
  }

  @Test
  @Requires(Prerequisite.LINUX)
  void onlyTheOwnerCanReadTheFile() throws IOException {
    signedIn(UnaryOperator.identity());

    assertThat(Files.getPosixFilePermissions(dir.resolve("tokens.json")))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void tokenIsStoredAndRefreshedUnderWindowsRules() {
    Path login = new WindowsFileSystem().wrap(dir).resolve("login");
    var store = new LoginStore(login, old -> grant("refreshed"), nowMs::get);

    store.put(List.of(A), grant("first"));
    nowMs.set(300_000);

    assertThat(token(store, A)).isEqualTo("refreshed");
  }

  @Test
  void concurrentCommandsUseTheRefreshTokenOnce() {
    var refreshes = new AtomicInteger();
    LoginStore store = signedIn(old -> grant("refreshed" + refreshes.incrementAndGet()));
    nowMs.set(300_000);

    var commands =
        Stream.generate(
                () ->
                    CompletableFuture.supplyAsync(
                        () -> token(store, A), Thread::startVirtualThread))
            .limit(8)
            .toList();

    assertThat(commands.stream().map(CompletableFuture::join)).containsOnly("refreshed1");
  }

  @Test
  void tokenIsUsedDuringAnOutageUntilItExpires() {
    LoginStore store =
        signedIn(
            old -> {
              throw CliException.failed("down");
            });

    nowMs.set(299_999);
    assertThat(token(store, A)).isEqualTo("first");
    nowMs.set(300_000);
    assertThatThrownBy(() -> token(store, A))
        .hasMessage("the token has expired and cannot be refreshed: down");
  }

  @Test
  void logoutIsFinalForARunningCommand() {
    LoginStore store = signedIn(UnaryOperator.identity());
    TokenSource running = store.tokensFor(List.of(A)).orElseThrow();

    store.remove(List.of(B));

    assertThatThrownBy(running::get).isInstanceOf(QuorateException.class);
  }

  @Test
  void fileOfAnEarlierReleaseIsRead() throws IOException {
    LoginStore store = signedIn(UnaryOperator.identity());
    Path file = dir.resolve("tokens.json");
    Files.writeString(file, Files.readString(file).replace(",\"scopes\":[\"openid\"]", ""));

    assertThat(file).content().doesNotContain("scopes");
    assertThat(token(store, A)).isEqualTo("first");
  }

  @Test
  void corruptFileIsReportedWithoutItsContent() throws IOException {
    LoginStore store = signedIn(UnaryOperator.identity());

    for (String content : List.of("", "secret", "[{}]")) {
      Files.writeString(dir.resolve("tokens.json"), content);
      assertThatThrownBy(() -> token(store, A))
          .hasMessageContaining("delete it")
          .hasMessageNotContaining("secret");
    }
  }
}
