package io.quorate.app.jvm;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.security.tls.CertificateChainAndKey;
import io.quorate.security.tls.TlsManagers;
import io.quorate.storage.encryption.DecryptionException;
import io.quorate.storage.encryption.EncryptionKey;
import io.quorate.storage.encryption.KeyFile;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.TestCertificateAuthority;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Security;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import javax.crypto.Cipher;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("campaign")
class NativeCryptoTest {
  private static final String PROVIDER = "AmazonCorrettoCryptoProvider";
  private static final String PASSWORD = "password";

  @TempDir Path directory;

  @AfterEach
  void uninstall() {
    Security.removeProvider(PROVIDER);
    System.clearProperty("io.quorate.nativeCrypto");
  }

  @Test
  void propertyKeepsTheJdksProviders() {
    System.setProperty("io.quorate.nativeCrypto", "false");

    NativeCrypto.install();

    assertThat(Security.getProviders()[0].getName()).isEqualTo("SUN");
  }

  @ParameterizedTest
  @CsvSource({
    "EC -groupname secp256r1, ECDHE_ECDSA",
    "EC -groupname secp521r1, ECDHE_ECDSA",
    "RSA -keysize 2048, ECDHE_RSA",
    "RSASSA-PSS -keysize 2048, ECDHE_RSA",
    "Ed25519, ECDHE_ECDSA",
    "Ed448, ECDHE_ECDSA"
  })
  void keysAndCipherSuitesOfTheJdkKeepWorking(String key, String exchange) throws Exception {
    Prerequisite.LINUX.assume();
    NativeCrypto.install();
    assertThat(Cipher.getInstance("AES/GCM/NoPadding").getProvider().getName()).isEqualTo(PROVIDER);
    CertificateChainAndKey identity = selfSigned(key);
    SSLContext context =
        TlsManagers.context(
            TlsManagers.keyManager(identity, "a"), TlsManagers.trustManager(identity.chain()));

    for (String group : List.of("x25519", "x448", "secp256r1", "secp384r1")) {
      exchange(context, "TLS_AES_256_GCM_SHA384", group);
    }
    for (String cipher :
        List.of("AES_128_GCM_SHA256", "AES_128_CBC_SHA256", "CHACHA20_POLY1305_SHA256")) {
      exchange(context, "TLS_" + exchange + "_WITH_" + cipher, "secp256r1", "secp521r1");
    }
  }

  @ParameterizedTest
  @CsvSource({"true, 0", "true, 70000", "false, 0", "false, 70000"})
  void storedDataOpensWithTheOtherProvider(boolean isWrittenNatively, int size) throws Exception {
    Prerequisite.LINUX.assume();
    EncryptionKey key = KeyFile.generate().primary();
    byte[] data = "x".repeat(size).getBytes(US_ASCII);
    byte[] context = {1};

    byte[] stored = call(isWrittenNatively, () -> key.encrypt(data, context));

    assertThat(call(!isWrittenNatively, () -> key.decrypt(stored, context))).isEqualTo(data);
    byte[] torn = Arrays.copyOf(stored, stored.length - 1);
    stored[stored.length / 2] ^= 1;
    for (byte[] damaged : List.of(torn, stored)) {
      assertThatThrownBy(() -> call(!isWrittenNatively, () -> key.decrypt(damaged, context)))
          .hasCauseInstanceOf(DecryptionException.class);
    }
  }

  /** Uses a new thread, because Tink keeps a cipher per thread. */
  private byte[] call(boolean isNative, Callable<byte[]> operation) throws Exception {
    uninstall();
    if (isNative) {
      NativeCrypto.install();
    }
    var task = new FutureTask<>(operation);
    Thread.ofPlatform().start(task);
    return task.get();
  }

  private CertificateChainAndKey selfSigned(String algorithm) throws Exception {
    var command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/keytool"));
    String arguments = "-genkeypair -alias a -dname CN=a -keystore keys -storepass " + PASSWORD;
    command.addAll(List.of((arguments + " -keyalg " + algorithm).split(" ", -1)));
    assertThat(new ProcessBuilder(command).directory(directory.toFile()).start().waitFor())
        .isZero();
    var store = KeyStore.getInstance(directory.resolve("keys").toFile(), PASSWORD.toCharArray());
    var key = (PrivateKey) store.getKey("a", PASSWORD.toCharArray());
    var chain = List.of((X509Certificate) store.getCertificate("a"));
    byte[] pem = TestCertificateAuthority.pem("PRIVATE KEY", key.getEncoded()).getBytes(US_ASCII);
    return algorithm.startsWith("RSASSA-PSS") // only clients can have such a key
        ? new CertificateChainAndKey(key, chain)
        : CertificateChainAndKey.find(chain, pem).orElseThrow();
  }

  private static void exchange(SSLContext context, String suite, String... groups)
      throws Exception {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    byte[] message = "x".repeat(20_000).getBytes(US_ASCII);
    try (var listener =
            (SSLServerSocket) context.getServerSocketFactory().createServerSocket(0, 1, loopback);
        var client =
            (SSLSocket)
                context.getSocketFactory().createSocket(loopback, listener.getLocalPort())) {
      listener.setNeedClientAuth(true);
      var received =
          new FutureTask<>(
              () -> {
                try (var accepted = listener.accept()) {
                  return accepted.getInputStream().readNBytes(message.length);
                }
              });
      Thread.ofPlatform().daemon().start(received);
      var parameters = client.getSSLParameters();
      parameters.setCipherSuites(new String[] {suite});
      parameters.setProtocols(new String[] {suite.contains("WITH") ? "TLSv1.2" : "TLSv1.3"});
      parameters.setNamedGroups(groups);
      client.setSSLParameters(parameters);
      client.getOutputStream().write(message);

      assertThat(received.get()).as("%s with %s", suite, groups[0]).isEqualTo(message);
    }
  }
}
