package io.quorate.server.kv;

import io.quorate.security.auth.Authenticator;
import io.quorate.security.auth.EtcdPasswords;
import io.quorate.security.auth.EtcdTokens;
import io.quorate.server.env.Environment;
import io.quorate.state.EtcdIdentities;
import io.quorate.state.mvcc.KeyError;
import io.quorate.state.mvcc.auth.Accounts;
import io.quorate.state.mvcc.auth.PasswordHash;
import io.quorate.state.mvcc.auth.User;
import io.quorate.state.tree.Identity;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** Authenticates etcd users for all ports of a member. Thread-safe and non-blocking. */
public final class EtcdLogins {
  private final KvStore store;
  private final EtcdTokens tokens;
  private final PasswordQueue queue;

  public EtcdLogins(Environment environment, KvStore store, LongSupplier wallMs) {
    this.queue =
        new PasswordQueue(environment, Math.max(1, Runtime.getRuntime().availableProcessors() / 2));
    this.store = store;
    this.tokens = new EtcdTokens(wallMs);
  }

  /**
   * Verifies a password against the latest accounts and issues a token.
   *
   * @param client the client's key for per-client limits
   * @param abandoned whether the client has disconnected; may be called on any thread
   * @return a token; fails with {@link KeyError#AUTH_NOT_ENABLED} or {@link KeyError#AUTH_FAILED}
   */
  public CompletableFuture<String> login(
      String name, String password, String client, BooleanSupplier abandoned) {
    return store
        .readIndex()
        .thenCompose(
            confirmed -> {
              Accounts accounts = store.accounts();
              if (!accounts.enabled()) {
                throw new KeyErrorException(KeyError.AUTH_NOT_ENABLED);
              }
              return queue.submit(client, abandoned, () -> issue(accounts, name, password));
            });
  }

  /** See {@link EtcdTokens#usageRatio}. */
  public double tokenUsageRatio() {
    return tokens.usageRatio();
  }

  private String issue(Accounts accounts, String name, String password) {
    User user = accounts.user(name);
    if (user == null || !EtcdPasswords.matches(user.password(), password)) {
      throw new KeyErrorException(KeyError.AUTH_FAILED);
    }
    return tokens.issue(accounts, name, user);
  }

  /** Hashes a new password. */
  public CompletableFuture<PasswordHash> hash(
      String password, String client, BooleanSupplier abandoned) {
    return queue.submit(client, abandoned, () -> EtcdPasswords.hash(password));
  }

  /**
   * Returns the identities of a token's user according to the local state. A lagging member may not
   * recognize a valid token yet, so check again after {@link KvStore#readIndex} before rejecting
   * it.
   *
   * @param authenticator determines which users are operators
   */
  public Optional<List<Identity>> identities(String token, Authenticator authenticator) {
    Accounts accounts = store.accounts();
    return tokens
        .verify(accounts, token)
        .map(
            name -> {
              var identities =
                  new ArrayList<>(authenticator.identitiesOf(EtcdIdentities.user(name)));
              identities.add(EtcdIdentities.verifiedAt(accounts.revision()));
              return identities;
            });
  }
}
