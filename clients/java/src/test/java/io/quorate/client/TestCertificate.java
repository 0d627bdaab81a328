package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.TrustManagerFactory;

/** A self-signed certificate for {@code localhost}, and TLS contexts that trust only it. */
public record TestCertificate(KeyStore store) {
  private static final String PASSWORD = "secret";

  public static TestCertificate create(Path directory) throws Exception {
    return create(directory, "dns:localhost");
  }

  /**
   * @param subjectAltName replaces {@code localhost}, in the syntax of {@code keytool}
   */
  public static TestCertificate create(Path directory, String subjectAltName) throws Exception {
    Path file = directory.resolve("key.p12");
    Process keytool =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-genkeypair",
                "-keyalg",
                "EC",
                "-dname",
                "CN=test",
                "-ext",
                "san=" + subjectAltName,
                "-storepass",
                PASSWORD,
                "-keystore",
                file.toString())
            .start();
    assertEquals(0, keytool.waitFor());
    return new TestCertificate(KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray()));
  }

  public SSLContext withKey() {
    return context(true);
  }

  public SSLContext withoutKey() {
    return context(false);
  }

  public SSLServerSocket listen() throws IOException {
    return (SSLServerSocket)
        withKey()
            .getServerSocketFactory()
            .createServerSocket(0, 0, InetAddress.getLoopbackAddress());
  }

  private SSLContext context(boolean hasKey) {
    try {
      var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(store, PASSWORD.toCharArray());
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(store);
      var context = SSLContext.getInstance("TLS");
      context.init(hasKey ? keys.getKeyManagers() : null, trust.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }
}
