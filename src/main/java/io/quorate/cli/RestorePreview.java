package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.cli.client.Secrets;
import io.quorate.cli.subtree.ValueDiff;
import tools.jackson.databind.JsonNode;

/** Formats the value changes that {@code restore} previews for znodes. */
final class RestorePreview {
  private RestorePreview() {}

  /** Returns the diff from the current value of {@code path} to its value at {@code zxid}. */
  static String valueDiff(CliCommand command, Secrets secrets, String path, String zxid) {
    CliClient client = command.client();
    JsonNode current = secrets.read(client, CliClient.target("/znodes", path, "view", "node"));
    JsonNode restored =
        secrets.read(client, CliClient.target("/znodes", path, "view", "node", "at", zxid));
    return Secrets.isMasked(current) || Secrets.isMasked(restored)
        ? Secrets.PLACEHOLDER
        : ValueDiff.formatDiff(
            command.printer(), RemoteZnode.decodeData(current), RemoteZnode.decodeData(restored));
  }
}
