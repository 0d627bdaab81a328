package io.quorate.member;

import io.quorate.state.State;

/** Gives simulations in other packages the state with which a restored cluster starts. */
public final class RestoredStates {
  private RestoredStates() {}

  public static State of(State backup, long wallMs) {
    return NewClusterDirectory.initialState(backup, wallMs);
  }
}
