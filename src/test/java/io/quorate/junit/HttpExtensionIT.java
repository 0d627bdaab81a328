package io.quorate.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.client.Quorate;
import io.quorate.member.EmbeddedMember;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.testing.MemberProcess;
import java.io.UncheckedIOException;
import java.net.URI;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class HttpExtensionIT {
  /** Other tests in this JVM choose their launcher by this property, so it is restored. */
  private static final boolean HAD_JAR_PROPERTY =
      System.getProperties().putIfAbsent("quorate.jar", "target/quorate.jar") != null;

  @RegisterExtension
  static final QuorateExtension QUORATE =
      new QuorateExtension(
          EmbeddedMember.builder().http(MemberProcess.freePort()).port(MemberProcess.freePort()));

  @AfterAll
  static void restoreJarProperty() {
    if (!HAD_JAR_PROPERTY) {
      System.clearProperty("quorate.jar");
    }
  }

  @Test
  void javaClientAndZooKeeperClientShareDataAcrossARestart() throws Exception {
    try (Quorate client = Quorate.connect(QUORATE.url())) {
      client.set("/colour", "blue");
    }

    QUORATE.member().restart();

    try (ZooKeeper client = QuorateExtensionTest.connect(QUORATE.connectString())) {
      assertThat(client.getData("/colour", false, null)).asString().isEqualTo("blue");
    }
  }

  @Test
  void actuatorServesMetricsByDefault() {
    var http = new RawHttpClient(URI.create(QUORATE.url()).getPort());

    assertThat(http.get("/actuator/metrics").text()).contains("\"quorate.");
    assertThat(http.get("/actuator/metrics/jvm.memory.used").status()).isEqualTo(200);
  }

  @Test
  @Tag("campaign")
  void portInUseFailsWithTheServersLog() {
    int port = URI.create(QUORATE.url()).getPort();

    assertThatThrownBy(() -> EmbeddedMember.builder().http(port).start())
        .isInstanceOf(UncheckedIOException.class)
        .hasMessageContaining("the server did not start")
        .hasMessageContaining(Integer.toString(port));
  }

  @Test
  void memberWithoutHttpNamesTheRemedy() {
    try (EmbeddedMember member = EmbeddedMember.start()) {
      assertThatThrownBy(member::url).hasMessageContaining("builder().http()");
    }
  }
}
