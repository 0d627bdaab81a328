package shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.Quorate;
import io.quorate.junit.QuorateExtension;
import io.quorate.member.EmbeddedMember;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;

/** The test of docs/using/embedded.md. */
@SpringBootTest(properties = "quorate.owner=ShopTest")
@DirtiesContext
class ShopTest {
  @RegisterExtension
  static final QuorateExtension QUORATE = new QuorateExtension(EmbeddedMember.builder().http());

  @BeforeAll
  static void useEmbeddedMember() {
    System.setProperty("quorate.url", QUORATE.url());
    try (var client = Quorate.connect(QUORATE.url())) {
      client.set("/config/shop/colour", "blue");
    }
  }

  @AfterAll
  static void clearUrl() {
    System.clearProperty("quorate.url");
  }

  @Test
  void configurationIsImported(@Value("${colour}") String colour) {
    assertThat(colour).isEqualTo("blue");
  }
}
