import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.PrintStream;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryUntilElapsed;
import org.apache.zookeeper.CreateMode;

/** Runs the drill's part of the player protocol in clients/scenarios with Apache Curator. */
public final class CuratorPlayer {
  private final CuratorFramework client;
  private final Map<String, Lock> locks = new HashMap<>();

  private final class Lock extends InterProcessMutex {
    Lock(String path) {
      super(client, path);
    }

    boolean exists() throws Exception {
      return client.checkExists().forPath(getLockPath()) != null;
    }

    long acquireFencingToken() throws Exception {
      acquire();
      return client.checkExists().forPath(getLockPath()).getCzxid();
    }
  }

  private CuratorPlayer(String members, int sessionMs) {
    var retries = new RetryUntilElapsed(30_000, 200);
    client = CuratorFrameworkFactory.newClient(members, sessionMs, sessionMs, retries);
    client.start();
  }

  private String execute(String[] words) throws Exception {
    switch (words[0]) {
      case "set" -> client.create().orSetData().forPath(words[1], words[2].getBytes(UTF_8));
      case "create" ->
          client.create().idempotent().withMode(CreateMode.EPHEMERAL).forPath(words[1]);
      case "lock" -> {
        locks.put(words[2], new Lock(words[1]));
        return "held " + locks.get(words[2]).acquireFencingToken();
      }
      case "holds" -> {
        return locks.get(words[1]).exists() ? "yes" : "no";
      }
      case "release" -> locks.remove(words[1]).release();
      default -> throw new IllegalArgumentException("unknown command " + words[0]);
    }
    return "ok";
  }

  public static void main(String[] members) {
    PrintStream responses = System.out;
    System.setOut(System.err); // for the log
    int sessionSeconds = Integer.parseInt(System.getenv("QUORATE_SESSION").replace("s", ""));
    var player = new CuratorPlayer(String.join(",", members), sessionSeconds * 1000);
    for (var commands = new Scanner(System.in, UTF_8); commands.hasNextLine(); ) {
      try {
        responses.println(player.execute(commands.nextLine().split(" ")));
      } catch (Exception e) {
        responses.println("error " + e);
      }
    }
  }
}
