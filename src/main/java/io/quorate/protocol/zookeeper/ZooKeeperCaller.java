package io.quorate.protocol.zookeeper;

import io.netty.buffer.ByteBuf;
import io.quorate.protocol.zookeeper.jute.JuteReader;
import io.quorate.protocol.zookeeper.jute.JuteWriter;
import io.quorate.security.auth.Authenticator;
import io.quorate.security.auth.SaslAuthenticator;
import io.quorate.security.logging.RejectionLog;
import io.quorate.state.ErrorCode;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;

/**
 * The identities of one connection's client: its IP address, its certificate, and those
 * authenticated through {@code addauth} and SASL. Confined to the channel's event loop.
 *
 * <p>As in ZooKeeper, authentication requests get their reply immediately, regardless of requests
 * in flight, and a failure closes the connection.
 */
final class ZooKeeperCaller {
  private static final RejectionLog SASL_FAILURES = new RejectionLog();

  /**
   * Limited because every ACL check visits each identity, and every write stores them in the log.
   */
  private static final int MAX_IDENTITIES = 100;

  /** Limit on the total length of the identities, which every write stores in the log. */
  private static final int MAX_IDENTITY_CHARS = 8_192;

  private final Authenticator authenticator;
  private final Optional<SaslAuthenticator> saslAuthenticator;
  private final String address;
  private List<Identity> identities;

  /** The SASL exchange in progress, if any. */
  private SaslAuthenticator.@Nullable Login login;

  /**
   * Creates a caller identified only by its address.
   *
   * @param address a numeric IP address
   */
  ZooKeeperCaller(
      Authenticator authenticator, Optional<SaslAuthenticator> saslAuthenticator, String address) {
    this.authenticator = authenticator;
    this.saslAuthenticator = saslAuthenticator;
    this.address = address;
    this.identities = authenticator.ip(address);
  }

  /** Returns the numeric IP address. */
  String address() {
    return address;
  }

  List<Identity> identities() {
    return identities;
  }

  /** Adds the identity of a client certificate signed by a trusted CA. */
  void addCertificate(String subject) {
    addIdentities(authenticator.x509(subject));
  }

  /**
   * Handles {@code addauth} and writes its reply.
   *
   * @return whether the credentials were accepted
   */
  boolean addAuth(int xid, JuteReader body, ByteBuf out) throws IOException {
    body.readInt();
    String scheme = body.readNullableString();
    byte[] credentials = body.readBuffer();
    List<Identity> authenticated = List.of();
    if ("digest".equals(scheme) && credentials != null) {
      authenticated = authenticator.digest(credentials);
    } else if ("ip".equals(scheme)) {
      authenticated = authenticator.ip(address);
    } else if ("x509".equals(scheme)) {
      // The certificate was presented in the TLS handshake; some clients also send addauth for it.
      authenticated =
          identities.stream().filter(identity -> identity.scheme().equals("x509")).toList();
    }
    boolean accepted = !authenticated.isEmpty() && addIdentities(authenticated);
    JuteWriter.endReply(
        out, JuteWriter.beginReply(out, xid, 0), accepted ? 0 : ErrorCode.AUTHFAILED.number());
    return accepted;
  }

  /**
   * Evaluates the next token of a SASL exchange.
   *
   * @param executor runs the file reads and hashing
   * @return the challenge for the client, empty if there is none; fails if authentication fails
   */
  CompletableFuture<Optional<byte[]>> evaluateSaslToken(byte[] token, Executor executor) {
    if (saslAuthenticator.isEmpty()) {
      // ZooKeeper's clients treat a reply without a token as permission to continue without SASL.
      return CompletableFuture.completedFuture(Optional.empty());
    }
    SaslAuthenticator.Login attempt = login == null ? saslAuthenticator.get().newLogin() : login;
    login = attempt;
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return Optional.ofNullable(attempt.evaluate(token));
          } catch (SaslException e) {
            throw new CompletionException(e);
          }
        },
        executor);
  }

  /**
   * Writes the reply to a SASL token that has been evaluated.
   *
   * @return false if authentication has failed
   */
  boolean writeSaslReply(
      int xid, @Nullable Optional<byte[]> challenge, @Nullable Throwable failure, ByteBuf out) {
    SaslAuthenticator.Login attempt = login;
    Optional<Identity> identity = attempt == null ? Optional.empty() : attempt.identity();
    boolean accepted =
        challenge != null
            && (identity.isEmpty() || addIdentities(authenticator.identitiesOf(identity.get())));
    if (!accepted || identity.isPresent()) {
      login = null;
    }
    if (!accepted) {
      SASL_FAILURES.log(
          "Rejected a SASL login from {}: {}",
          address,
          failure == null ? "too many identities" : String.valueOf(failure.getMessage()));
    }
    int start = JuteWriter.beginReply(out, xid, 0);
    new JuteWriter(out)
        .writeData(accepted && challenge != null ? challenge.map(Bytes::wrap).orElse(null) : null);
    JuteWriter.endReply(out, start, accepted ? 0 : ErrorCode.AUTHFAILED.number());
    return accepted;
  }

  /** Adds identities; returns false if that would exceed the limits. */
  private boolean addIdentities(List<Identity> authenticated) {
    var merged = new ArrayList<Identity>(identities);
    for (Identity identity : authenticated) {
      if (!merged.contains(identity)) {
        merged.add(identity);
      }
    }
    int chars = merged.stream().mapToInt(identity -> identity.id().length()).sum();
    if (merged.size() > MAX_IDENTITIES || chars > MAX_IDENTITY_CHARS) {
      return false;
    }
    identities = List.copyOf(merged);
    return true;
  }
}
