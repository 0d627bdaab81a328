package shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.quorate.client.Quorate;
import io.quorate.junit.QuorateExtension;
import io.quorate.member.EmbeddedMember;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.health.actuate.endpoint.HealthEndpoint;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** Tests the application without its import, so that a dynamic property can name the member. */
@SpringBootTest(properties = {"quorate.lead=/shop/leader", "spring.config.name=none"})
@DirtiesContext
class StarterTest {
  @RegisterExtension
  static final QuorateExtension QUORATE = new QuorateExtension(EmbeddedMember.builder().http());

  @DynamicPropertySource
  static void quorate(DynamicPropertyRegistry properties) {
    properties.add("quorate.url", QUORATE::url);
  }

  @Autowired private Shop shop;
  @Autowired private Quorate quorate;
  @Autowired private HealthEndpoint health;
  @Autowired private MeterRegistry meters;

  @Test
  void applicationBecomesLeader() throws InterruptedException {
    assertThat(shop.leads().await(1, TimeUnit.MINUTES)).isTrue();
    assertThat(quorate.get("/shop/led").text()).isEqualTo("/shop/leader");
    assertThat(meters.get("quorate.client.leader").gauge().value()).isEqualTo(1);
  }

  @Test
  void callsAreTimed() {
    quorate.get("/");

    assertThat(meters.get("quorate.client.requests").tag("route", "znodes").timers()).isNotEmpty();
  }

  @Test
  void scheduledTaskRunsUnderShedLock() throws InterruptedException {
    assertThat(shop.reported().await(1, TimeUnit.MINUTES)).isTrue();
    assertThat(Instant.parse(quorate.get("/shedlock/report").text())).isAfter(Instant.now());
  }

  @Test
  void healthIndicatorIsUp() {
    assertThat(health.healthForPath("quorate").getStatus()).isEqualTo(Status.UP);
  }
}
