package io.quorate.protocol.zookeeper.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.zookeeper.ZooKeeperPortRig;
import io.quorate.security.auth.SaslAuthenticator;
import io.quorate.security.auth.SaslAuthenticator.NamePart;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.AppConfigurationEntry.LoginModuleControlFlag;
import javax.security.auth.login.Configuration;
import org.apache.kerby.kerberos.kerb.server.SimpleKdcServer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.data.ClientInfo;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests Kerberos authentication of ZooKeeper's Java client against a real KDC. */
@NullUnmarked // the JDK takes null for no configuration
class KerberosClientTest {
  private static final String SERVICE = "zookeeper/localhost@EXAMPLE.COM";
  private static final String OTHER_SERVICE = "coordination/localhost@EXAMPLE.COM";
  private static final String CLIENT = "worker/localhost@EXAMPLE.COM";

  @TempDir static Path directory;
  private static Path serviceKeytab;
  private static Path clientKeytab;
  private static SimpleKdcServer kdc;

  @BeforeAll
  static void start() throws Exception {
    kdc = new SimpleKdcServer();
    kdc.setWorkDir(directory.toFile());
    kdc.setKdcHost("localhost");
    kdc.setKdcRealm("EXAMPLE.COM");
    kdc.setAllowUdp(false);
    kdc.init();
    kdc.start();
    serviceKeytab = directory.resolve("service.keytab");
    clientKeytab = directory.resolve("client.keytab");
    kdc.createAndExportPrincipals(serviceKeytab.toFile(), SERVICE, OTHER_SERVICE);
    kdc.createAndExportPrincipals(clientKeytab.toFile(), CLIENT);
    System.setProperty("java.security.krb5.conf", directory.resolve("krb5.conf").toString());
  }

  @AfterAll
  static void stop() throws Exception {
    Configuration.setConfiguration(null);
    System.clearProperty("java.security.krb5.conf");
    kdc.stop();
  }

  @Test
  void clientPrincipalBecomesSaslIdentity() throws Exception {
    assertThat(authenticatedIdentity(SERVICE, Set.of())).isEqualTo(CLIENT);
  }

  @Test
  void servicePrincipalAndNameShorteningAreConfigurable() throws Exception {
    assertThat(authenticatedIdentity(OTHER_SERVICE, Set.of(NamePart.REALM)))
        .isEqualTo("worker/localhost");
    assertThat(authenticatedIdentity(OTHER_SERVICE, Set.of(NamePart.HOST)))
        .isEqualTo("worker@EXAMPLE.COM");
    assertThat(authenticatedIdentity(OTHER_SERVICE, EnumSet.allOf(NamePart.class)))
        .isEqualTo("worker");
  }

  /** Authenticates a client, checks that it can write, and returns its SASL identity. */
  private static String authenticatedIdentity(String service, Set<NamePart> dropped)
      throws Exception {
    SaslAuthenticator sasl =
        SaslAuthenticator.open(
            Optional.empty(),
            Optional.of(new SaslAuthenticator.Kerberos(serviceKeytab, service, dropped)));
    try (ZooKeeperPortRig rig = ZooKeeperPortRig.start(Optional.empty(), Optional.of(sasl))) {
      ZooKeeper client = connect(rig, clientKeytab, service);
      client.create("/a", new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
      List<ClientInfo> identities = client.whoAmI();
      client.close(1_000);
      return identities.stream()
          .filter(info -> info.getAuthScheme().equals("sasl"))
          .map(ClientInfo::getUser)
          .collect(Collectors.joining());
    }
  }

  private static ZooKeeper connect(ZooKeeperPortRig rig, Path keytab, String service)
      throws Exception {
    var entry =
        new AppConfigurationEntry(
            "com.sun.security.auth.module.Krb5LoginModule",
            LoginModuleControlFlag.REQUIRED,
            Map.of(
                "useKeyTab", "true",
                "keyTab", keytab.toString(),
                "principal", CLIENT,
                "storeKey", "true",
                "useTicketCache", "false",
                "doNotPrompt", "true"));
    Configuration.setConfiguration(
        new Configuration() {
          @Override
          public AppConfigurationEntry[] getAppConfigurationEntry(String section) {
            return section.equals("Client") ? new AppConfigurationEntry[] {entry} : null;
          }
        });
    var config = new ZKClientConfig();
    config.setProperty("zookeeper.server.principal", service);
    var connected = new CountDownLatch(1);
    var client =
        new ZooKeeper(
            "localhost:" + rig.zooKeeperPort.port(),
            20_000,
            event -> {
              if (event.getState() == KeeperState.SaslAuthenticated) {
                connected.countDown();
              }
            },
            config);
    assertThat(connected.await(20, TimeUnit.SECONDS)).as("authenticated").isTrue();
    return client;
  }
}
