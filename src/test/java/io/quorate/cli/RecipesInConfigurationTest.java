package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.ConnectionSettings;
import io.quorate.cli.subtree.EnvironmentMapping;
import io.quorate.cli.subtree.SubtreeFollower;
import java.nio.file.Files;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** {@code pull}, {@code run} and {@code apply} on a subtree that recipes use too. */
class RecipesInConfigurationTest extends RecipeTestBase {

  private static void useRecipes() {
    lock("/shop/app.yml");
    lock("/shop/empty");
    lock("/shop/locks/held");
    lock("/shop/locks/idle").release();
    send("POST", "/locks/shop/nightly", "{'ttl':'5m','every':'1h'}");
    send("POST", "/barriers/shop/passed", "{'ttl':'5m','parties':1}");
    send("POST", "/barriers/shop/waiting", "{'ttl':'5m','parties':2}");
    runOk("put", "/shop/jobs/mail", "taken");
    runOk("take", "/shop/jobs/mail", "--lease=1h");
    runOk("put", "/shop/jobs/mail", "ready");
    runOk("put", "/shop/jobs/mail", "delayed", "--delay=1h");
  }

  private static SubtreeFollower follower() {
    return new SubtreeFollower(
        new CliClient(ConnectionSettings.of(url(), null)), "/shop", problem -> {});
  }

  private static Map<String, String> variables(SubtreeFollower follower) {
    return EnvironmentMapping.variables(follower.read(), Set.of());
  }

  @Test
  void recipesChangeNoFileAndCauseNoReload() {
    set("/shop/app.yml", "pool: 10");
    set("/shop/empty", "");
    runOk("pull", "/shop", dir.toString());

    useRecipes();

    assertThat(runOk("pull", "/shop", dir.toString(), "--exec=exit 1"))
        .isEqualTo("0 written, 0 deleted\n");
    assertThat(dir.resolve("app.yml")).hasContent("pool: 10");
    assertThat(dir.resolve("empty")).isEmptyFile();
  }

  @Test
  void recipesChangeNoVariable() {
    set("/shop/app.yml", "pool: 10");
    set("/shop/empty", "");
    SubtreeFollower follower = follower();
    Map<String, String> before = variables(follower);

    useRecipes();

    assertThat(variables(follower)).hasSize(2).isEqualTo(before);
  }

  @Test
  void groupMembersAndSimilarNamesStay() {
    set("/shop/block-0000000001", "block");
    set("/shop/ready/probe", "probe");
    send("POST", "/groups/shop/web", "{'ttl':'5m','id':'host1'}");
    var session = server.http().with("Quorate-Session", lock("/shop/lock").session());
    ok(session.put("/znodes/shop/address?mode=ephemeral", "host2"));
    ok(session.put("/znodes/shop/lock-0000000007?mode=ephemeral", "owner"));

    assertThat(variables(follower()).values())
        .hasSize(4)
        .contains("block", "probe", "host2")
        .anyMatch(value -> value.contains("host1"));
  }

  @Test
  void applyWithDeleteKeepsRecipeData() throws Exception {
    set("/shop/app.yml", "pool: 10");
    set("/shop/jobs/old", "x");
    Files.writeString(dir.resolve("app.yml"), "pool: 10");
    useRecipes();

    Result applied = applyWithDelete();

    assertThat(applied.err()).contains("--delete keeps", "/shop/jobs, /shop/locks", " and 2 more");
    assertThat(applied.out())
        .startsWith("- /shop/jobs/old \"x\"\n0 to create, 0 to change, 1 to delete");
  }

  @Test
  void doctorListsContainersThatWouldLoseData() {
    useRecipes();
    runOk("create", "/shop/valued", "x", "--mode=container");
    runOk("create", "/shop/private", "--mode=container");
    runOk("acl", "/shop/private", "world:anyone:rda");

    assertThat(run("doctor").err().lines().filter(line -> line.contains("/shop")))
        .containsExactly(
            "quorate: /shop/private is a container with a restricted ACL",
            "quorate: /shop/valued is a container with a value");
  }

  @Test
  void barrierOnEmptyValueIsAnEmptyFile() {
    set("/shop/app.yml", "pool: 10");
    set("/shop/flag", "");
    runOk("pull", "/shop", dir.toString());

    send("POST", "/barriers/shop/flag", "{'ttl':'5m','parties':1}");

    assertThat(runOk("pull", "/shop", dir.toString())).isEqualTo("0 written, 0 deleted\n");
    assertThat(dir.resolve("flag")).isEmptyFile();
    assertThat(runOk("plan", dir.toString(), "/shop")).startsWith("0 to create, 0 to change");
  }

  @Test
  void firstPullTellsLockedEmptyValueFromLockedEmptiedFolder() {
    set("/shop/app.yml", "pool: 10");
    set("/shop/flag", "");
    set("/shop/folder/old", "x");
    runOk("delete", "/shop/folder/old");
    lock("/shop/flag");
    lock("/shop/folder");

    runOk("pull", "/shop", dir.toString());

    assertThat(dir.resolve("flag")).isEmptyFile();
    assertThat(dir.resolve("folder")).isEmptyDirectory();
  }

  @Test
  void unreadableQueueFailsPullBecauseItMayHoldValues() {
    runOk("put", "/private/mail", "item");
    runOk("acl", "/private/mail", "world:anyone:ca");

    assertThat(runFailing("pull", "/private", dir.toString()))
        .contains("/private/mail cannot be read; grant read permission, or move it");
  }
}
