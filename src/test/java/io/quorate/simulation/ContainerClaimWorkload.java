package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.Submission.DefaultAcl;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import java.util.stream.Stream;

/**
 * Uses a counter's folder as its creator and as kazoo. A claimed folder must stay, and be private
 * if its creator claimed it. An unclaimed one must disappear.
 */
final class ContainerClaimWorkload implements Workload {
  private static final ZPath FOLDER = ZPath.of("/claimed");
  private static final ZPath COUNTER = FOLDER.child("n");
  private static final ZPath KAZOO_NODE = FOLDER.child("0".repeat(32) + "__lock__0000000000");
  private static final List<Identity> OWNER = List.of(new Identity("x509", "owner"));

  private enum Folder {
    ABSENT,
    MARKED,
    MARKED_AND_KEPT,
    PRIVATE
  }

  private final Requests requests;
  private Folder folder = Folder.ABSENT;
  private boolean hasCounter;

  ContainerClaimWorkload(Requests requests) {
    this.requests = requests;
  }

  @Override
  public void act(Node node) {
    DefaultAcl acl = requests.oneIn(2) ? DefaultAcl.CREATOR : DefaultAcl.OPEN;
    Command command =
        switch (requests.random.nextInt(6)) {
          case 0 -> new Command.DeleteTree(FOLDER, Precondition.NONE);
          case 1 -> new Command.Delete(COUNTER, Precondition.NONE);
          case 2 -> lockAndReleaseAsKazoo();
          default -> new Command.Count(COUNTER, 1, Command.CountMode.ADD);
        };
    requests.write(node, new Author(0, Author.ANY_GENERATION, OWNER, acl), command);
  }

  private static Command lockAndReleaseAsKazoo() {
    return new Command.Multi(
        List.of(
            new Command.Create(
                FOLDER,
                KAZOO_NODE.name(),
                Command.Naming.EXACT,
                Bytes.EMPTY,
                null,
                Acl.OPEN,
                Lifetime.PERSISTENT,
                Command.Parents.REQUIRED),
            new Command.Delete(KAZOO_NODE, Precondition.NONE)));
  }

  @Override
  public void onCommand(Submission submission, Outcome outcome) {
    Command command = submission.command();
    ZPath path = command.path();
    if (path != null && path.isWithin(FOLDER)) {
      boolean succeeds = apply(submission);
      Requests.checkError(command, outcome, succeeds ? null : ErrorCode.NONODE);
    }
  }

  /** Returns false if the command misses its znode. */
  private boolean apply(Submission submission) {
    boolean hadFolder = folder != Folder.ABSENT;
    boolean hadCounter = hasCounter;
    switch (submission.command()) {
      case Command.Count count -> {
        onCounted(submission.author());
        return true;
      }
      case Command.Multi kazoo -> {
        if (isContainer()) {
          folder = Folder.MARKED_AND_KEPT;
        }
        return hadFolder;
      }
      case Command.Delete delete -> {
        hasCounter = false;
        return hadCounter;
      }
      case Command.DeleteTree delete -> {
        folder = Folder.ABSENT;
        hasCounter = false;
        return hadFolder;
      }
      case Command.Reap reap -> {
        folder = isUnused() ? Folder.ABSENT : folder;
        return true;
      }
      default -> throw new AssertionError("unexpected command " + submission.command());
    }
  }

  private void onCounted(Author author) {
    if (folder == Folder.ABSENT) {
      folder = Folder.MARKED;
    }
    boolean isMarked = folder == Folder.MARKED || folder == Folder.MARKED_AND_KEPT;
    if (!hasCounter && isMarked && author.defaultAcl() == DefaultAcl.CREATOR) {
      folder = Folder.PRIVATE;
    }
    hasCounter = true;
  }

  private boolean isContainer() {
    return folder == Folder.MARKED;
  }

  private boolean isUnused() {
    return isContainer() && !hasCounter;
  }

  @Override
  public void onEntry(State after) {
    Znode node = after.find(FOLDER);
    assertThat(node == null).as("%s folder is missing", folder).isEqualTo(folder == Folder.ABSENT);
    if (node != null) {
      assertThat(node.isReapable()).as("%s folder is a container", folder).isEqualTo(isContainer());
      assertThat(node.acl().allows(Acl.CREATE, List.of())).as("anyone may create").isTrue();
      assertThat(node.acl().allows(Acl.DELETE, List.of()))
          .as("anyone may delete in the %s folder", folder)
          .isEqualTo(folder != Folder.PRIVATE);
    }
  }

  @Override
  public Stream<String> unfinished() {
    return isUnused() ? Stream.of("deletion of the unused path " + FOLDER) : Stream.empty();
  }
}
