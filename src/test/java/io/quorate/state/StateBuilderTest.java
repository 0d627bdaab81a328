package io.quorate.state;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.Field;
import org.junit.jupiter.api.Test;

class StateBuilderTest {
  @Test
  void missingPartIsReportedByName() throws ReflectiveOperationException {
    State state = State.initial(ClusterSettings.NO_HISTORY);
    for (Field part : StateBuilder.class.getFields()) {
      if (!part.getType().isPrimitive()) {
        var parts = new StateBuilder(state);
        part.set(parts, null);

        assertThatThrownBy(() -> parts.build(state.tree())).hasMessage(part.getName());
      }
    }
  }
}
