package io.quorate.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.jar.JarInputStream;
import org.junit.jupiter.api.Test;

/** Checks that the server jar bundles only libraries that it uses, and exposes none of them. */
class JarIT {
  @Test
  void jarContainsNoTestLibrariesAndOnlyTheOptionalNativeCode() throws IOException {
    var libraries = new ArrayList<String>();
    var nativeCode = new ArrayList<String>();

    try (var jar = new JarFile("target/quorate.jar")) {
      for (JarEntry library : jar.stream().filter(JarIT::isLibrary).toList()) {
        libraries.add(library.getName().replaceAll(".*/|-\\d.*", ""));
        try (var content = new JarInputStream(jar.getInputStream(library))) {
          for (JarEntry e = content.getNextJarEntry(); e != null; e = content.getNextJarEntry()) {
            if (e.getName().matches(".*\\.(so|dll|dylib|jnilib)")) {
              nativeCode.add(library.getName() + "/" + e.getName());
            }
          }
        }
      }
    }

    // Without the validator's annotations, /v3/api-docs and the Swagger UI return 500.
    assertThat(libraries)
        .contains("netty-handler", "h2", "hibernate-validator")
        .doesNotContainAnyElementsOf(
            List.of("junit-jupiter-api", "junit-platform-commons", "opentest4j"))
        .doesNotContain("netty-transport-native-epoll");
    assertThat(nativeCode).singleElement().asString().contains("/AmazonCorrettoCryptoProvider-");
  }

  @Test
  void jarContainsOneBuildOfAceWithItsLicence() throws IOException {
    try (var jar = new JarFile("target/quorate.jar")) {
      assertThat(jar.stream().map(JarEntry::getName).filter(name -> name.contains("ace-builds")))
          .noneMatch(name -> name.endsWith(".jar"))
          .anyMatch(name -> name.endsWith("/LICENSE"))
          .filteredOn(name -> name.endsWith(".js"))
          .isNotEmpty()
          .allMatch(name -> name.contains("/src-min-noconflict/"));
      assertThat(jar.getInputStream(jar.getEntry("META-INF/THIRD-PARTY.txt")))
          .asString(UTF_8)
          .contains("ace-builds");
    }
  }

  /** As quorate-server, the jar is on the class path of Spring Boot applications. */
  @Test
  void jarExposesNoSpringMetadataOrResourcesOnAClassPath() throws IOException {
    try (var jar = new JarFile("target/quorate.jar")) {
      assertThat(jar.stream().filter(entry -> !entry.isDirectory()).map(JarEntry::getName))
          .contains("BOOT-INF/classes/META-INF/spring.factories")
          .filteredOn(name -> !name.startsWith("BOOT-INF/"))
          .filteredOn(name -> !name.startsWith("org/springframework/boot/loader/"))
          .filteredOn(name -> !name.startsWith("META-INF/maven/io.quorate/"))
          .containsExactlyInAnyOrder(
              "META-INF/MANIFEST.MF",
              "META-INF/BOOT.SF",
              "META-INF/THIRD-PARTY.txt",
              "META-INF/services/java.nio.file.spi.FileSystemProvider");
    }
  }

  private static boolean isLibrary(JarEntry entry) {
    return entry.getName().startsWith("BOOT-INF/lib/") && entry.getName().endsWith(".jar");
  }
}
