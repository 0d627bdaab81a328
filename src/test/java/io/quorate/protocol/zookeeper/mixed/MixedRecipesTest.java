package io.quorate.protocol.zookeeper.mixed;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import io.quorate.protocol.http.WebServerTestBase;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.zookeeper.ZooKeeperPort;
import io.quorate.protocol.zookeeper.ZooKeeperPortRig;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Stock Curator, stock kazoo and HTTP clients acquire, downgrade, update, cancel and die. */
class MixedRecipesTest extends WebServerTestBase {
  private static final int SEEDS = 20;

  private final List<Contender> contenders = new ArrayList<>();
  private ZooKeeperPort port;
  private String address;

  @BeforeEach
  void connect() {
    port =
        ZooKeeperPortRig.serve(
            server.member,
            0,
            Duration.ofHours(1),
            ZooKeeperPortRig.SUPER_DIGEST,
            Optional.empty(),
            Optional.empty());
    address = "127.0.0.1:" + port.port();
    for (String name : List.of("ann", "bob")) {
      contenders.add(new CuratorContender(address));
      contenders.add(new HttpContender(server, name));
    }
  }

  @AfterEach
  void disconnect() {
    contenders.forEach(Contender::close);
    port.close();
  }

  @ParameterizedTest
  @EnumSource(names = {"MUTEX", "READ_WRITE", "GROUP"})
  void curatorAndHttpClientsExcludeEachOtherAndProgress(Recipe recipe) {
    runSeeds("curator", recipe);
  }

  @Requires(Prerequisite.KAZOO)
  @ParameterizedTest
  @EnumSource(names = {"MUTEX", "MUTEX_WITH_KAZOO_READERS", "READ_WRITE"})
  void kazooAndHttpClientsExcludeEachOtherAndProgressBesideCurator(Recipe recipe)
      throws IOException {
    contenders.add(new KazooContender(address));
    contenders.add(new KazooContender(address));

    runSeeds("kazoo", recipe);
  }

  /** Odd seeds run in a private folder, with the grants that the manual names. */
  private void runSeeds(String name, Recipe recipe) {
    String folder = "/" + name + "-" + recipe;
    String perms =
        recipe == Recipe.GROUP ? "'create','read','delete','write'" : "'create','read','delete'";
    String acl =
        "[{'scheme':'ip','id':'127.0.0.1','perms':[%s]}]".formatted(perms).replace('\'', '"');
    assertThat(http().put("/znodes" + folder + "?acl=" + RequestTarget.encode(acl), "").status())
        .isEqualTo(201);
    Seeds.each(
        SEEDS,
        seed -> {
          String path = folder + (seed % 2 == 0 ? "-" : "/") + seed;
          new MixedRun(server, contenders, recipe, path, seed).run();
        });
  }
}
