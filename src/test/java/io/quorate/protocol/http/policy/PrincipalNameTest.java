package io.quorate.protocol.http.policy;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PrincipalNameTest {
  private static final PrincipalName ALICE = new PrincipalName(null, "alice");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "digest | alice:aYXlLOpEooaV1cRAvUL1fp9Qt7E= | true",
        "digest | alicent:aYXlLOpEooaV1cRAvUL1fp9Qt7E= | false",
        "x509 | CN=alice,O=Acme | true",
        "x509 | CN=alicent | false",
        "sasl | alice@EXAMPLE | true",
        "jwt | alice | true",
        "group | alice | true",
        "world | anyone | false"
      })
  void nameMatchesIdentitiesOfEveryScheme(String scheme, String id, boolean expected) {
    assertThat(ALICE.matches(new Identity(scheme, id))).isEqualTo(expected);
  }

  @Test
  void unlistedNameHasWorldPermissions() {
    List<Identity> found = ALICE.findIn(List.of(Acl.OPEN));

    assertThat(found).hasSize(1);
    assertThat(Acl.OPEN.allows(Acl.WRITE, found)).isTrue();
    assertThat(Acl.CREATOR.allows(Acl.READ, found)).isFalse();
  }

  @Test
  void matchesPerNameAreLimited() {
    var entries =
        IntStream.range(0, 1_000)
            .mapToObj(i -> new Acl.Entry(Acl.READ, "digest", "alice:" + i))
            .toList();

    assertThat(ALICE.findIn(List.of(new Acl(entries)))).hasSize(20);
  }
}
