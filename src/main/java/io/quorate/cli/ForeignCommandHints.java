package io.quorate.cli;

import java.util.Map;
import java.util.Optional;

/**
 * Maps commands and options of the ZooKeeper, etcd and Consul CLIs to their Quorate equivalents,
 * for "did you mean" hints.
 */
final class ForeignCommandHints {
  private static final Map<String, String> COMMANDS =
      Map.ofEntries(
          Map.entry("addauth", "--user NAME:PASSWORD"),
          Map.entry("agent", "server"),
          Map.entry("cat", "get"),
          Map.entry("connect", "--server URL"),
          Map.entry("cp", "copy"),
          Map.entry("del", "delete"),
          Map.entry("deleteall", "delete --recursive"),
          Map.entry("elect", "lead"),
          Map.entry("endpoint", "doctor"),
          Map.entry("getAcl", "acl"),
          Map.entry("getEphemerals", "sessions"),
          Map.entry("health", "doctor"),
          Map.entry("kv", "get, set or delete"),
          Map.entry("members", "cluster"),
          Map.entry("mv", "move"),
          Map.entry("rm", "delete"),
          Map.entry("rmr", "delete --recursive"),
          Map.entry("serve", "server"),
          Map.entry("setAcl", "acl"),
          Map.entry("snapshot", "backup"),
          Map.entry("start", "server"),
          Map.entry("start-foreground", "server"),
          Map.entry("status", "cluster"),
          Map.entry("version", "--version"));

  private static final Map<String, String> OPTIONS =
      Map.ofEntries(
          Map.entry("create -c", "create --mode=container"),
          Map.entry(
              "create -e", "lock or lead, which hold an ephemeral znode while a command runs"),
          Map.entry("create -t", "create --ttl"),
          Map.entry("delete --prefix", "delete --recursive"),
          Map.entry("get --prefix", "tree"),
          Map.entry("get -s", "stat"),
          Map.entry("get -w", "watch"),
          Map.entry("ls -R", "tree"),
          Map.entry("ls -s", "ls -l"),
          Map.entry("ls -w", "watch"),
          Map.entry("set -p", "set --parents"),
          Map.entry("create -p", "create --parents"),
          Map.entry("stat -w", "watch"),
          Map.entry("watch --prefix", "watch --depth '*'"));

  private ForeignCommandHints() {}

  static Optional<String> command(String word) {
    return Optional.ofNullable(COMMANDS.get(word));
  }

  /**
   * Returns the equivalent of an option of another CLI, if there is one.
   *
   * @param command a Quorate command
   * @param option an option that {@code command} does not have
   */
  static Optional<String> option(String command, String option) {
    return Optional.ofNullable(OPTIONS.get(command + " " + option));
  }
}
