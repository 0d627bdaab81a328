package io.quorate.app.jvm;

import com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider;
import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the Amazon Corretto Crypto Provider (AWS-LC) the JVM's first security provider. The JDK's
 * ciphers and signatures are fast only after C2 has compiled them. TLS itself stays the JDK's, with
 * its settings, and so does every algorithm that the provider lacks.
 */
public final class NativeCrypto {
  private static final Logger LOG = LoggerFactory.getLogger(NativeCrypto.class);
  private static final String ENABLED_PROPERTY = "io.quorate.nativeCrypto";
  private static final String LIBRARY = "libamazonCorrettoCryptoProvider.so";

  /** Offset of the 2 bytes of an ELF header that name the architecture. */
  private static final int ELF_MACHINE_OFFSET = 18;

  private NativeCrypto() {}

  /** Must run before keys are loaded. If the provider is unusable, only logs the reason. */
  public static void install() {
    Optional<String> obstacle;
    try {
      obstacle = findObstacle();
      if (obstacle.isEmpty()) {
        AmazonCorrettoCryptoProvider.INSTANCE.assertHealthy();
        AmazonCorrettoCryptoProvider.install();
        return;
      }
    } catch (IOException | GeneralSecurityException | RuntimeException | LinkageError e) {
      obstacle =
          Optional.of(
              (e.getCause() == null ? e : e.getCause())
                  + "; java.io.tmpdir must be writable, and not mounted noexec");
    }
    if (isC1Only()) {
      LOG.warn(
          "Using the JDK's cryptography, which is slow without the C2 compiler: reason={}. To"
              + " enable C2, set QUORATE_CPUS=1",
          obstacle.get());
    } else {
      LOG.info("Using the JDK's cryptography: reason={}", obstacle.get());
    }
  }

  private static Optional<String> findObstacle() throws IOException, GeneralSecurityException {
    if (!Boolean.parseBoolean(System.getProperty(ENABLED_PROPERTY, "true"))) {
      return Optional.of(ENABLED_PROPERTY + " is false");
    }
    if (!MessageDigest.getInstance("SHA-256").getProvider().getName().equals("SUN")) {
      return Optional.of("another security provider is configured"); // as in FIPS mode
    }
    // The runtime of the package and the image has the library, so that no /tmp is needed.
    if (Files.exists(Path.of(System.getProperty("java.home"), "lib", LIBRARY))) {
      System.setProperty("com.amazon.corretto.crypto.provider.useExternalLib", "true");
      return Optional.empty();
    }
    return matchesPlatform()
        ? Optional.empty()
        : Optional.of("the native library is for another platform");
  }

  /** The library needs glibc. musl might load it, and then crash. */
  private static boolean matchesPlatform() throws IOException {
    Path maps = Path.of("/proc/self/maps");
    if (!Files.isReadable(maps)
        || Files.readString(maps, StandardCharsets.ISO_8859_1).contains("/ld-musl")) {
      return false;
    }
    try (InputStream library =
            NativeCrypto.class.getResourceAsStream(
                "/com/amazon/corretto/crypto/provider/" + LIBRARY);
        InputStream java = Files.newInputStream(Path.of("/proc/self/exe"))) {
      return library != null && Arrays.equals(architectureOf(library), architectureOf(java));
    }
  }

  private static byte[] architectureOf(InputStream elf) throws IOException {
    elf.skipNBytes(ELF_MACHINE_OFFSET);
    return elf.readNBytes(2);
  }

  private static boolean isC1Only() {
    try {
      var hotSpot = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
      return hotSpot != null && hotSpot.getVMOption("TieredStopAtLevel").getValue().equals("1");
    } catch (IllegalArgumentException anotherJvm) {
      return false;
    }
  }
}
