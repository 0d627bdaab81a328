package io.quorate.protocol.http.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.recipe.ReleaseStateMachine.Undo;
import io.quorate.protocol.http.recipe.SocketRequests.Request;
import io.quorate.server.IndeterminateException;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Submission;
import io.quorate.state.tree.ZPath;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rules alone. {@link SocketCancellationTest} covers them with a store and failing writes. */
class ReleaseStateMachineTest {
  private static final Undo UNDO =
      new Undo(
          Submission.of(
              new Submission.Author(7, Submission.Author.ANY_GENERATION, List.of()),
              new Command.Leave(ZPath.of("/lock"))),
          null);

  private final ReleaseStateMachine releases = new ReleaseStateMachine();

  @ParameterizedTest
  @CsvSource({
    // events, whether a release then repeats the undo
    "request,                          false",
    "request failure,                  true",
    "request failure release,          false",
    "request failure release failure,  true",
    "request release failure,          true",
    "request failure request,          false",
  })
  void idIsReleasableFromAFailureUntilItsReleaseOrReuse(String events, boolean isReleasable) {
    for (String event : events.split(" ", -1)) {
      switch (event) {
        case "request" -> releases.onNewRequest("1");
        case "failure" -> releases.onFailure("1", UNDO);
        case "release" -> releases.onRelease("1");
        default -> throw new IllegalArgumentException(event);
      }
    }

    assertThat(releases.onRelease("1")).isEqualTo(isReleasable ? UNDO : null);
  }

  @Test
  void oldestIdIsEvictedAboveTheLimit() {
    for (int id = 0; id <= SocketRequests.MAX_REQUESTS; id++) {
      releases.onFailure(Integer.toString(id), UNDO);
    }

    assertThat(releases.onRelease("0")).isNull();
    assertThat(releases.onRelease("1")).isEqualTo(UNDO);
  }

  @ParameterizedTest
  @CsvSource({
    // has waited, outcome unknown, may have left a lock node
    "false, false, false",
    "false, true,  true",
    "true,  false, true",
  })
  void lockNodeMayRemainAfterAWaitOrAnUnknownOutcome(
      boolean hasWaited, boolean isUnknown, boolean mayRemain) {
    Throwable cause = isUnknown ? new IndeterminateException("lost") : new IllegalStateException();

    assertThat(ReleaseStateMachine.mayHaveLeftLockNode(hasWaited, new CompletionException(cause)))
        .isEqualTo(mayRemain);
  }

  @ParameterizedTest
  @CsvSource({
    // session and path of the active request, whether it is the successor
    "7, /lock,  true",
    "8, /lock,  false",
    "7, /other, false",
  })
  void successorHasTheSameSessionAndPath(long session, String path, boolean isSuccessor) {
    var active = new Request("2");
    active.session = session;
    active.recipePath = ZPath.of(path);

    assertThat(UNDO.findSuccessor(List.of(active)).isPresent()).isEqualTo(isSuccessor);
  }

  @ParameterizedTest
  @CsvSource({
    "NOTHELD,        true",
    "SESSIONEXPIRED, true",
    "FENCED,         true",
    "NONODE,         true",
    "NOAUTH,         false",
  })
  void rejectionCountsAsReleasedOnlyIfNothingIsLeft(ErrorCode rejection, boolean isReleased) {
    assertThat(ReleaseStateMachine.isAlreadyReleased(rejection)).isEqualTo(isReleased);
  }
}
