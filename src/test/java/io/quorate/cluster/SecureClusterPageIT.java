package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.testing.MemberProcess;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of {@code docs/operating/secure-cluster.md}, with each machine in a network
 * namespace. {@code machines.sh} stands in for SSH, apt and systemd. The commands of {@code
 * teams.md} run on the same cluster, after its first service.
 */
@Tag("campaign")
@Tag("scheduled")
@Requires({Prerequisite.NETWORK_NAMESPACES, Prerequisite.UNIX_TOOLS, Prerequisite.CURL})
class SecureClusterPageIT {
  private static final int MACHINES = 4;
  private static final int WORKSTATION = MACHINES + 1;
  private static final Pattern COMMANDS = Pattern.compile("(?sm)^```sh\n(.*?)^```");

  /** What happens, and what must hold, after a section's commands. */
  private static final Map<String, String> AFTER_SECTION =
      Map.of(
          "Creating the cluster",
          """
          $(cat node1.example/enter) ss -Hltn | grep -oE ':[0-9]+ ' | sort | xargs echo ports
          status() { curl -s -o /dev/null -w '%{http_code}' --cacert cluster/admin/authority.crt "$@"; }
          [[ $(status -X PUT https://node1.example:8080/znodes/a) = 40[13] ]]
          """,
          "Adding a service",
          """
          billing='--cert cluster/billing/client.crt --key cluster/billing/client.key'
          [ $(status $billing https://node2.example:8080/znodes/config/billing/db/url) = 200 ]
          [ $(status $billing -X PUT https://node2.example:8080/znodes/config/billing/db/url) = 403 ]
          grep -rq CN=billing */var/lib/quorate/audit
          """,
          "Applying the file",
          """
          as() { status --cert cluster/$1/client.crt --key cluster/$1/client.key "${@:3}" https://node3.example:8080$2; }
          [ $(as shop /znodes/teams/shop/greeting) = 200 ]
          [ $(as search /znodes/teams/shop/greeting) = 403 ]
          [ $(as shop /znodes/teams/search/index -X PUT) = 403 ]
          [ $(as shop '/rules?path=/teams/shop' -X DELETE) = 403 ]
          [ $(as ci /znodes/teams/shop/vault/password -X PUT -d secret) = 201 ]
          [ $(as ci /znodes/teams/shop/vault/password) = 403 ]
          [ $(as shop /znodes/teams/shop/vault/password) = 200 ]
          """,
          "Detecting drift",
          """
          [ $(as search /znodes/teams/shop/greeting) = 403 ]
          [ $(as billing /znodes/config/billing/db/url) = 200 ]
          [ $(as shop /services/search) = 200 ]
          [ $(as shop /queues/teams/shop/orders -d pens) = 201 ]
          """,
          "Renaming a team",
          """
          [ $(as shop /znodes/teams/store/vault/password) = 200 ]
          [ $(as ci /znodes/teams/store/vault/password) = 403 ]
          quorate export --setup /teams | grep 'dead: /teams/store/failed'
          (. cluster/shop/env && quorate take /teams/store/orders) | grep pens
          sh check-drift
          """,
          "Removing a team",
          """
          [ $(as shop /znodes/teams/store -X PUT) = 403 ]
          [ $(as shop /services/search) = 403 ]
          [ $(as search /znodes/teams/search/index) = 200 ]
          sh check-drift
          """,
          "Testing a restore",
          """
          ssh node2.example 'systemctl stop'
          ssh node4.example 'apt install'
          """,
          "Replacing a dead member",
          """
          until quorate cluster | grep -E '^2 +(follower|leader) .*node4.example'; do sleep 1; done
          ssh node3.example 'systemctl stop'
          until quorate --server https://node4.example:8080 set /replaced yes; do sleep 1; done
          """,
          "Renewing certificates",
          """
          until curl -s -o /dev/null -w '%{certs}' --cacert cluster/admin/authority.crt https://node1.example:8080 |
            grep -F "$(sed -n 2p cluster/member-1/member.crt)"; do sleep 1; done
          [ $(status $billing https://node1.example:8080/znodes/config/billing/db/url) = 200 ]
          """);

  @TempDir Path work;

  @Test
  @Timeout(value = 16, unit = TimeUnit.MINUTES)
  void commandsLeadFromEmptyMachinesToARestoredBackupAndAReplacedMember() throws Exception {
    try (var network = NetworkNamespaces.create(WORKSTATION)) {
      for (int host = 1; host <= MACHINES; host++) {
        Path root = Files.createDirectory(work.resolve(network.address(host)));
        Files.writeString(root.resolve("enter"), String.join(" ", network.prefix(host)) + "\n");
      }

      Process shell = start(network);
      try {
        boolean succeeded = shell.waitFor(15, TimeUnit.MINUTES) && shell.exitValue() == 0;

        assertThat(succeeded).as("%s", logs(network)).isTrue();
        assertThat(work.resolve("out"))
            .content()
            .contains(
                "ports :2281 :2379 :8080 :9641\n",
                "\npostgres://db1/billing",
                "\nisolated\n",
                "\nexit status 3\n");
        SecureOperationsIT.assertOnlyMachineFindings(Files.readString(work.resolve("doctor")));
      } finally {
        shell.destroyForcibly().waitFor();
      }
    }
  }

  /** The PID namespace makes all processes exit with the shell. */
  private Process start(NetworkNamespaces network) throws IOException {
    var command = new ArrayList<>(network.prefix(WORKSTATION));
    command.addAll(List.of("unshare", "--pid", "--mount-proc", "--kill-child"));
    command.addAll(List.of("bash", "-evc", script(network)));
    var builder = new ProcessBuilder(command).directory(work.toFile());
    builder
        .redirectOutput(work.resolve("out").toFile())
        .redirectError(work.resolve("err").toFile());
    Map<String, String> environment = builder.environment();
    environment.keySet().retainAll(List.of("PATH"));
    environment.put("HOME", work.toString());
    environment.put("WORK", work.toString());
    environment.put("DEBIAN", absolute("deploy/debian"));
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put("PROGRAM", MemberProcess.program());
    return builder.start();
  }

  private String script(NetworkNamespaces network) throws IOException {
    String teams = Files.readString(Path.of("docs/operating/teams.md"));
    String page =
        Files.readString(Path.of("docs/operating/secure-cluster.md"))
            .replace("\n## Testing a restore\n", "\n#" + teams + "\n## Testing a restore\n");
    AFTER_SECTION.keySet().forEach(title -> assertThat(page).contains("\n## " + title + "\n"));
    var script = new StringBuilder();
    for (String section : page.split("\n## ", -1)) {
      script.append(
          COMMANDS
              .matcher(section)
              .results()
              .map(block -> block.group(1))
              .collect(Collectors.joining()));
      script.append(AFTER_SECTION.getOrDefault(section.lines().findFirst().orElseThrow(), ""));
    }
    String subnet = network.address(1).replaceFirst("1$", "");
    return ". '%s'\n".formatted(absolute("src/test/resources/secure-cluster/machines.sh"))
        + script
            .toString()
            .replaceAll("node(\\d|\\$i)\\.example", subnet + "$1")
            .replace("doctor --production\n", "doctor --production >doctor 2>&1 || [ $? = 1 ]\n")
            .replace("/mnt/archive", work.resolve("archive").toString());
  }

  private String logs(NetworkNamespaces network) throws IOException {
    var text = new StringBuilder();
    for (int host = 1; host <= MACHINES; host++) {
      Path log = work.resolve(network.address(host)).resolve("log");
      text.append(Files.exists(log) ? Files.readString(log) : "");
    }
    return text + Files.readString(work.resolve("out")) + Files.readString(work.resolve("err"));
  }

  private static String absolute(String path) {
    return Path.of(path).toAbsolutePath().toString();
  }
}
