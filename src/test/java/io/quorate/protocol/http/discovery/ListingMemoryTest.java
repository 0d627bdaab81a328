package io.quorate.protocol.http.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.server.discovery.Host;
import io.quorate.server.discovery.ServiceInstance;
import io.quorate.server.overload.ClientMemoryBudget;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The client memory is 8 MB. */
class ListingMemoryTest {
  private final ClientMemoryBudget budget = ClientMemoryBudget.ofHeap(10_000_000);
  private final ListingMemory memory = new ListingMemory(budget);

  @Test
  void listingsShareTheMemoryWithoutChargingClients() {
    try (ListingMemory.Reservation first = memory.newReservation();
        ListingMemory.Reservation second = memory.newReservation()) {
      list(first, 'x');

      assertThat(budget.usedBytes()).isZero();
      assertThatThrownBy(() -> list(second, 'x')).hasMessageContaining("too many large responses");
    }
    try (ListingMemory.Reservation third = memory.newReservation()) {
      list(third, 'x');
    }
  }

  @ParameterizedTest
  @ValueSource(chars = {'漢', '"', 1})
  void textCountsWithItsSizeInJson(char letter) {
    try (ListingMemory.Reservation reservation = memory.newReservation()) {
      assertThatThrownBy(() -> list(reservation, letter)).hasMessageContaining("raise -Xmx");
    }
  }

  /** Lists 1.2 million characters. */
  private static void list(ListingMemory.Reservation reservation, char letter) {
    Map<String, String> metadata = Map.of("text", String.valueOf(letter).repeat(10_000));
    var instance = new ServiceInstance("a", new Host.Name("shop"), 80, false, metadata, true, 0);
    Predicate<ServiceInstance> listed = reservation.reserving(any -> true);
    for (int i = 0; i < 120; i++) {
      assertThat(listed.test(instance)).isTrue();
    }
  }
}
