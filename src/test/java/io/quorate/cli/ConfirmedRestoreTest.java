package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.client.Secrets;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.znode.RestorePlans;
import io.quorate.state.Command;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import java.io.ByteArrayOutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** A restore that the user confirms changes only what its preview has shown. */
class ConfirmedRestoreTest extends RecipeTestBase {
  private static final String LARGE = "x".repeat(1_000_000);

  /** Agrees to every prompt, and lets another client write during the first. */
  private static final class PromptedCommand extends CliCommand {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final Runnable duringFirstPrompt;

    /** The output before each prompt. */
    final List<String> previews = new ArrayList<>();

    PromptedCommand(Runnable duringFirstPrompt) {
      this.duringFirstPrompt = duringFirstPrompt;
      CommandLine line =
          Cli.commandLine(new UnsupportedOfflineCommands(), out, "ls")
              .setErr(new PrintWriter(new StringWriter()));
      line.parseArgs("ls", "--server=" + url(), "/");
      cli = line.getCommand();
      spec = line.getCommandSpec();
    }

    @Override
    void confirm(String prompt, boolean yes) {
      previews.add(out.toString(StandardCharsets.UTF_8));
      out.reset();
      if (previews.size() == 1) {
        duringFirstPrompt.run();
      }
    }

    @Override
    public Integer call() {
      throw new UnsupportedOperationException();
    }
  }

  private static List<String> previewsOfRestore(String root, String at, Runnable otherClient) {
    var command = new PromptedCommand(otherClient);
    var inBatches = new InBatchesOption();
    inBatches.isSet = true;
    new SubtreeRestore(command, root, at, null, false, new WiderAccessOption(), inBatches)
        .run(Secrets.MASKED, false);
    return command.previews;
  }

  private static RawResponse restore(String json, String etag) {
    return server.http().with("If-Match", etag).post("/restore", json.replace('\'', '"'));
  }

  @ParameterizedTest
  @ValueSource(strings = {"new", "same", "changed"})
  void writeDuringThePromptLeadsToANewPreview(String name) {
    set("/shop/same", "old");
    String at = set("/shop/changed", "old");
    set("/shop/changed", "bad");

    List<String> previews = previewsOfRestore("/shop", at, () -> set("/shop/" + name, "theirs"));

    assertThat(previews).hasSize(2);
    assertThat(previews.getLast()).contains("/shop/" + name);
    assertThat(valueOf("/shop/changed")).isEqualTo("old");
  }

  @Test
  void znodeThatChangesAfterThePreviewIsNotDeleted() {
    String request = "{'path':'/shop','at':'" + set("/shop/rate", "1") + "'";
    set("/shop/new", "previewed");
    String previewed = send("POST", "/restore", request + ",'dryRun':true}").header("ETag");
    set("/shop/new", "theirs");

    assertThat(restore(request + "}", previewed).status()).isEqualTo(412);

    assertThat(valueOf("/shop/new")).isEqualTo("theirs");
  }

  @Test
  void writesOutsideThePlanNeedNoNewPreview() {
    runOk("put", "/shop/jobs", "first");
    String at = set("/shop/rate", "old");
    set("/shop/rate", "bad");

    assertThat(previewsOfRestore("/shop", at, () -> runOk("put", "/shop/jobs", "second")))
        .hasSize(1);
  }

  @Test
  void restoredLifetimeDoesNotResetTheVersion() {
    String at = set("/shop/offer", "old");
    ok(server.http().delete("/znodes/shop/offer"));
    ok(server.http().put("/znodes/shop/offer?ttl=1h", "bad"));

    assertThat(previewsOfRestore("/shop", at, () -> {})).hasSize(1);

    assertThat(server.http().put("/znodes/shop/offer?version=0", "stale").status()).isEqualTo(412);
    assertThat(valueOf("/shop/offer")).isEqualTo("old");
  }

  @Test
  void busyQueueDoesNotOutdateACopy() {
    set("/shop/rate", "1");
    String request = "{'from':'/shop','to':'/copy'";
    String previewed = send("POST", "/copy", request + ",'dryRun':true}").header("ETag");
    runOk("put", "/shop/jobs", "first");

    ok(server.http().with("If-Match", previewed).post("/copy", request.replace('\'', '"') + "}"));

    assertThat(valueOf("/copy/rate")).isEqualTo("1");
  }

  @Test
  void writeToAKeyDuringThePromptLeadsToANewPreview() {
    String at =
        send("POST", "/txn", "{'then':[{'put':'app/a','value':'old'}]}").header("Quorate-Zxid");
    send("POST", "/txn", "{'then':[{'put':'app/a','value':'bad'}]}");
    var command =
        new PromptedCommand(
            () -> send("POST", "/txn", "{'then':[{'put':'app/b','value':'theirs'}]}"));

    new KeyRestore(command, "app/", null, Secrets.MASKED).run(null, at, false);

    assertThat(command.previews).hasSize(2);
    assertThat(command.previews.getLast()).contains("- app/b");
  }

  @Test
  void writeBetweenPlanAndApplyFailsTheRestore() {
    set("/shop/rate", "old");
    State old = server.member.coordinator().state();
    set("/shop/rate", "bad");
    var view = RestorePlans.target(old, server.member.coordinator().state());
    List<Command.Op> plan = RestorePlans.confirmed(view, ZPath.of("/shop"));
    set("/shop/rate", "theirs");

    Outcome outcome = server.member.submit(new Command.Multi(plan)).outcome();

    assertThat(outcome).isInstanceOf(Outcome.MultiRejected.class);
    assertThat(valueOf("/shop/rate")).isEqualTo("theirs");
  }

  @Test
  void writeBetweenPlanAndApplyFailsADelete() {
    set("/shop/rate", "1");
    State old = server.member.coordinator().state();
    set("/shop/new", "previewed");
    var view = RestorePlans.target(old, server.member.coordinator().state());
    List<Command.Op> plan = RestorePlans.confirmed(view, ZPath.of("/shop"));
    set("/shop/new", "theirs");

    Outcome outcome = server.member.submit(new Command.Multi(plan)).outcome();

    assertThat(outcome).isInstanceOf(Outcome.MultiRejected.class);
    assertThat(valueOf("/shop/new")).isEqualTo("theirs");
  }

  @Test
  void eachBatchIsConditionalOnThePreview() {
    List<String> paths = IntStream.range(0, 5).mapToObj(i -> "/large/n" + i).toList();
    paths.forEach(path -> set(path, LARGE));
    String request = "{'path':'/large','inBatches':true,'at':'" + set("/shop", "") + "'";
    paths.forEach(path -> set(path, "bad"));
    String previewed = send("POST", "/restore", request + ",'dryRun':true}").header("ETag");

    String afterFirst = ok(restore(request + "}", previewed)).header("ETag");
    String afterSecond = ok(restore(request + "}", afterFirst)).header("ETag");
    set(paths.getLast(), "theirs");

    assertThat(restore(request + "}", afterSecond).status()).isEqualTo(412);
    assertThat(valueOf(paths.getLast())).isEqualTo("theirs");
  }

  @Test
  void restoredZnodesDoNotCountTowardsTheLimit() {
    createFolder("/wide", 10_001);
    String at = set("/wide/busy", "old");
    for (int from : List.of(0, 5_001)) {
      String rewrites =
          IntStream.range(from, Math.min(from + 5_001, 10_001))
              .mapToObj(i -> "{'set':'/wide/n" + i + "','data':'v'}")
              .collect(Collectors.joining(","));
      send("POST", "/txn", "{'then':[" + rewrites + "]}");
    }
    set("/wide/busy", "bad");

    runOk("restore", "/wide", "--at", at, "--yes");

    assertThat(valueOf("/wide/busy")).isEqualTo("old");
  }
}
