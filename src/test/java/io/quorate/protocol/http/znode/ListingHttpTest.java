package io.quorate.protocol.http.znode;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.state.Command;
import io.quorate.state.MirroredTree;
import io.quorate.state.Precondition;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests the node, stat, children and tree views of a znode, and their pagination. */
class ListingHttpTest extends ZnodeTestBase {
  @Test
  void nodeViewReturnsTextOrBase64() {
    String target = uniqueTarget();
    http().put(target, "grüß");
    JsonNode text = http().get(target + "?view=node").json();
    http().send("PUT", target, new byte[] {(byte) 0xff, 0});
    JsonNode bytes = http().get(target + "?view=node").json();

    assertThat(text.path("data").asString()).isEqualTo("grüß");
    assertThat(text.has("dataBase64")).isFalse();
    assertThat(bytes.path("dataBase64").asString()).isEqualTo("/wA=");
    assertThat(bytes.has("data")).isFalse();
    assertThat(bytes.path("stat").path("dataLength").asInt()).isEqualTo(2);
  }

  @Test
  void storedReplacementCharacterIsText() {
    String target = uniqueTarget();
    http().put(target, "a\uFFFD");

    assertThat(http().get(target + "?view=node").json().path("data").asString())
        .isEqualTo("a\uFFFD");
  }

  @Test
  void trailingSlashErrorExplainsHowToListChildren() {
    RawResponse response = http().get("/znodes/my%20app/");

    assertThat(response.status()).isEqualTo(400);
    assertThat(response.json().path("detail").asString())
        .endsWith("GET /znodes/my%20app?view=children to list its children");
  }

  @Test
  void statUsesZooKeeperFieldNames() {
    String target = uniqueTarget();
    http().put(target, "abc");

    RawResponse response = http().get(target + "?view=stat");

    assertThat(response.json().propertyNames())
        .containsExactlyInAnyOrder(
            "czxid",
            "mzxid",
            "ctime",
            "mtime",
            "version",
            "cversion",
            "aversion",
            "ephemeralOwner",
            "dataLength",
            "numChildren",
            "pzxid",
            "mode");
    assertThat(response.has("ETag")).isTrue();
  }

  @Test
  void childPagesReadOneSnapshot() {
    String target = uniqueTarget();
    http().put(target, "");
    for (int i = 0; i < 7; i++) {
      http().put(target + "/c" + i, "d" + i);
    }

    RawResponse first = http().get(target + "?view=children&limit=3");
    http().put(target + "/c3a", "");
    http().delete(target + "/c5");
    RawResponse second = http().get(nextPageLink(first));
    RawResponse third = http().get(nextPageLink(second));
    RawResponse newest = http().get(target + "?view=children&after=c3&limit=2");

    assertThat(childNames(first)).containsExactly("c0", "c1", "c2");
    assertThat(first.json().path("total").asInt()).isEqualTo(7);
    assertThat(childNames(second)).containsExactly("c3", "c4", "c5");
    assertThat(childNames(third)).containsExactly("c6");
    assertThat(third.json().has("next")).isFalse();
    assertThat(third.has("Link")).isFalse();
    assertThat(second.json().path("zxid")).isEqualTo(first.json().path("zxid"));
    assertThat(third.header("Quorate-Zxid")).isEqualTo(first.header("Quorate-Zxid"));
    assertThat(first.json().path("zxid").asString()).isEqualTo(first.header("Quorate-Zxid"));
    assertThat(childNames(newest)).containsExactly("c3a", "c4");
    assertThat(first.header("ETag"))
        .isEqualTo(
            "\"0x"
                + Long.toHexString(
                    Long.parseLong(first.json().path("zxid").asString().substring(2), 16))
                + ".children\"");
    assertThat(first.json().path("next").asString())
        .isEqualTo(nextPageLink(first).substring(nextPageLink(first).indexOf("page=") + 5));
  }

  @Test
  void pageTokenWithoutAPinnedStateContinuesFromTheHistory() {
    String target = uniqueTarget();
    for (String name : List.of("a", "b", "c")) {
      http().put(target + "/" + name + "?parents=true", "old");
    }
    RawResponse first = http().get(target + "?view=children&include=data&limit=1");
    http().delete(target + "/b");
    http().put(target + "/c", "new");

    server.advance(PagedListings.IDLE_TIMEOUT.plusSeconds(1));
    RawResponse second = http().get(nextPageLink(first));
    RawResponse third = http().get(nextPageLink(second));

    assertThat(second.json().at("/children/0/name").asString()).isEqualTo("b");
    assertThat(third.json().at("/children/0/data").asString()).isEqualTo("old");
    assertThat(third.header("Quorate-Zxid")).isEqualTo(first.header("Quorate-Zxid"));
  }

  @Test
  void pageTokenOfAnotherPathOrOutsideTheHistoryReturns410() {
    String target = uniqueTarget();
    http().put(target + "/a?parents=true", "");
    http().put(target + "/b", "");
    var issued =
        PageToken.parse(
            http().get(target + "?view=children&limit=1").json().at("/next").asString());
    var future = new PageToken("0", issued.zxid() + 1_000, issued.scope(), "a");
    var foreign = new PageToken("0", issued.zxid(), "0", "a");

    for (String token : List.of(future.format(), foreign.format(), "nonsense")) {
      assertThat(http().get(target + "?view=children&page=" + token).code()).isEqualTo("GONE");
    }
  }

  /** Earlier releases accepted such names, and a mirror still copies them. */
  @Test
  void storedNamesThatAreTooLongForAUrlAreListedAndDeleted() {
    String target = uniqueTarget();
    String prefix = "n".repeat(1_100_000);
    List<String> names = List.of("a", prefix, prefix + "a", prefix + "b", "z");
    http().put(target, "");
    var operations = new ArrayList<Command.Op>(List.of(put(MirroredTree.MIRROR)));
    names.forEach(name -> operations.add(put(ZPath.of(path(target)).child(name))));
    operations.add(new Command.Delete(MirroredTree.MIRROR, Precondition.NONE));
    var mirror = Submission.of(Author.CLUSTER, new Command.Multi(operations));
    server.member.coordinator().submit(mirror).join();

    RawResponse page = http().get(target + "?view=children");
    var listed = new ArrayList<>(childNames(page));
    while (page.json().hasNonNull("next")) {
      page = http().get(nextPageLink(page));
      listed.addAll(childNames(page));
    }

    assertThat(listed.equals(names)).as("listed %d names", listed.size()).isTrue();
    assertThat(http().delete(target + "?recursive=true").status()).isEqualTo(204);
  }

  private static Command.Op put(ZPath path) {
    return new Command.Put(
        path,
        Bytes.EMPTY,
        null,
        Precondition.NONE,
        Acl.OPEN,
        Lifetime.PERSISTENT,
        Command.Parents.CREATED);
  }

  @Test
  void childWithDataHasTheVersionAndEtagOfARead() {
    String target = uniqueTarget();
    http().put(target + "/a?parents=true", "same");
    RawResponse before = http().get(target + "?view=children&include=data");
    String etag = http().put(target + "/a", "same").header("ETag");

    RawResponse after = http().get(target + "?view=children&include=data");

    assertThat(after.json().at("/children/0/version").asInt()).isEqualTo(1);
    assertThat('"' + after.json().at("/children/0/etag").asString() + '"').isEqualTo(etag);
    assertThat(after.header("ETag")).isNotEqualTo(before.header("ETag"));
  }

  @Test
  void childrenMayIncludeStatAndData() {
    String target = uniqueTarget();
    http().put(target, "");
    http().put(target + "/a", "one");

    RawResponse response = http().get(target + "?view=children&include=stat,data");

    JsonNode child = response.json().path("children").path(0);
    assertThat(child.path("name").asString()).isEqualTo("a");
    assertThat(child.path("data").asString()).isEqualTo("one");
    assertThat(child.path("stat").path("version").asInt()).isZero();
    assertThat(response.has("ETag")).isTrue();
    assertThat(http().get(target + "?view=children&include=all").status()).isEqualTo(400);
    assertThat(http().get(target + "?view=children&limit=0").status()).isEqualTo(400);
  }

  /** A page ends once its data exceeds 1 MB, which limits the memory used to build it. */
  @Test
  void pageWithLargeDataEndsEarlyAndNextPageContinues() {
    String target = uniqueTarget();
    http().put(target, "");
    for (int i = 0; i < 5; i++) {
      http().put(target + "/c" + i, "x".repeat(700_000));
    }

    var names = new ArrayList<String>();
    int pages = 0;
    String next = "";
    do {
      RawResponse page =
          http()
              .get(
                  target + "?view=children&include=data" + (next.isEmpty() ? "" : "&page=" + next));
      page.json().path("children").forEach(child -> names.add(child.path("name").asString()));
      assertThat(page.body().length).isLessThan(2_000_000);
      next = page.json().path("next").asString("");
      pages++;
    } while (!next.isEmpty());

    assertThat(names).containsExactly("c0", "c1", "c2", "c3", "c4");
    assertThat(pages).isEqualTo(3);
  }

  @Test
  void treeViewReturnsSubtreeAsOneDocument() {
    String target = uniqueTarget();
    http().put(target, "top");
    http().put(target + "/a", "1");
    http().put(target + "/a/b", "2");

    RawResponse full = http().get(target + "?view=tree");
    RawResponse shallow = http().get(target + "?view=tree&depth=1");

    JsonNode a = full.json().path("children").path(0);
    assertThat(full.json().path("path").asString()).isEqualTo(path(target));
    assertThat(full.json().path("zxid").asString()).isEqualTo(full.header("Quorate-Zxid"));
    assertThat(full.json().path("data").asString()).isEqualTo("top");
    assertThat(a.path("name").asString()).isEqualTo("a");
    assertThat(a.path("children").path(0).path("data").asString()).isEqualTo("2");
    assertThat(shallow.json().path("children").path(0).has("children")).isFalse();
  }

  @Test
  void tooDeepTreeReturns413() {
    String target = uniqueTarget();
    for (int levels : List.of(80, 160, 200)) {
      RawResponse put = http().put(target + "/x".repeat(levels) + "?parents=true", "");
      assertThat(put.status()).as(put.toString()).isEqualTo(201);
    }
    RawResponse deep = http().get(target + "?view=tree");
    RawResponse last = http().put(target + "/x".repeat(201) + "?parents=true", "");
    assertThat(last.status()).as(last.toString()).isEqualTo(201);
    RawResponse deeper = http().get(target + "?view=tree");
    RawResponse shallow = http().get(target + "?view=tree&depth=3");

    assertThat(deep.status()).isEqualTo(200);
    assertThat(deep.text()).endsWith("}");
    assertThat(deeper.status()).isEqualTo(413);
    assertThat(deeper.json().path("limit").asInt()).isEqualTo(200);
    assertThat(shallow.status()).isEqualTo(200);
  }
}
