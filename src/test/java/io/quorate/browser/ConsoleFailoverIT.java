package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cluster.LocalCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a save while the cluster elects a new leader. */
@Tag("campaign")
@Tag("scheduled")
class ConsoleFailoverIT extends ConsoleActionTestBase {
  @Test
  void saveDuringAnElectionIsWrittenOnceAndLosesNoTyping(@TempDir Path dir) throws Exception {
    try (var cluster = new LocalCluster(3, dir, List.of())) {
      int leader = cluster.leader();
      member = cluster.member(leader % 3 + 1);
      try {
        put("/config", "old");
        select("/config");
        browser.click("#edit");
        typeValue("new");
        // Holds the write back until the leader is gone, so that the save spans the election.
        browser.run(
            """
            const [realFetch, leaderIsGone] = [window.fetch, new Promise((resolve) => { window.release = resolve; })];
            window.fetch = async (target, options) => {
              window.isSaving ||= options?.method === 'PUT';
              await (options?.method === 'PUT' && leaderIsGone);
              return realFetch(target, options);
            };""");
        browser.click("#save");
        browser.await("window.isSaving");

        typeValue("typed during the save");
        String shown = editorText();
        cluster.member(leader).kill();
        browser.run("window.release();");

        awaitText("#notices", "Saved /config");
        assertThat(get("/config")).isEqualTo(shown);
        assertThat(send(request("/config")).headers().firstValue("Quorate-Version")).contains("1");
      } finally {
        useOpenMember();
        open("#query");
        browser.drainErrors(); // of the requests that met no leader
      }
    }
  }
}
