package io.quorate.migration.zookeeper;

import io.quorate.protocol.zookeeper.jute.JuteReader;
import io.quorate.protocol.zookeeper.jute.JuteWriter;
import io.quorate.state.Migration;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Map;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.RealmCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslClient;

/**
 * The learner's side of SASL quorum authentication, for ensembles that require it.
 *
 * <p>Source: ZooKeeper's {@code SaslQuorumAuthLearner}.
 */
final class QuorumSaslLogin {
  private static final long MAGIC = -0xa0dbcafecafe1234L;
  private static final int IN_PROGRESS = 0;
  private static final int SUCCESS = 1;

  private QuorumSaslLogin() {}

  static void authenticate(Migration.Source source, JuteReader in, OutputStream out)
      throws IOException {
    SaslClient client =
        Sasl.createSaslClient(
            new String[] {"DIGEST-MD5"},
            null,
            "zookeeper-quorum",
            "zk-quorum-sasl-md5",
            Map.of(),
            callbacks -> handleCallbacks(callbacks, source));
    if (client == null) {
      throw new IOException("this JVM does not support the DIGEST-MD5 SASL mechanism");
    }
    try {
      int status = IN_PROGRESS;
      byte[] token = new byte[0];
      while (status == IN_PROGRESS) {
        out.write(
            new JuteWriter().writeLong(MAGIC).writeInt(IN_PROGRESS).writeBuffer(token).drain());
        if (in.readLong() != MAGIC) {
          throw new IOException(
              "the ensemble's leader does not use SASL authentication: omit \"sasl\"");
        }
        status = in.readInt();
        byte[] challenge = in.readBuffer();
        if (status == IN_PROGRESS || status == SUCCESS && !client.isComplete()) {
          token = client.evaluateChallenge(challenge == null ? new byte[0] : challenge);
        }
      }
      if (status != SUCCESS) {
        throw new IOException(
            "the ensemble's leader rejected SASL authentication for user " + source.user());
      }
    } finally {
      client.dispose();
    }
  }

  private static void handleCallbacks(Callback[] callbacks, Migration.Source source) {
    for (Callback callback : callbacks) {
      switch (callback) {
        case NameCallback name -> name.setName(source.user());
        case PasswordCallback password -> password.setPassword(source.password().toCharArray());
        case RealmCallback realm -> realm.setText(realm.getDefaultText());
        default -> {}
      }
    }
  }
}
