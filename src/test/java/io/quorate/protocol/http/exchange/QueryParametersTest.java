package io.quorate.protocol.http.exchange;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class QueryParametersTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          path=%2Fa+b                      | path | /a b
          path=%2fa+b%2Bc                  | path | /a b+c
          path=%2Fa%20b%2Bc                | path | /a b+c
          path=/a+b                        | path | /a+b
          path=/a+b%2Bc%20d                | path | /a+b+c d
          name=a+b&path=%2F                | name | a b
          name=a+b&path=/                  | name | a+b
          name=a+b%2Bc                     | name | a b+c
          name=a+b%20c                     | name | a+b c
          path=%2Fa&who=digest:ann:ab+c=   | who  | digest:ann:ab+c=
          who=x509%3ACN%3DAnn+Lee          | who  | x509:CN=Ann Lee
          acl=%5B%7B%22id%22%3A+1%7D%5D    | acl  | [{"id": 1}]
          """)
  void plusIsSpaceOnlyInFormEncodedValue(String query, String name, String value) {
    assertThat(QueryParameters.parse(query)).containsEntry(name, value);
  }

  @ParameterizedTest
  @ValueSource(strings = {"name=a+b", "path=%2Fa/b+c", "path=%2Fa%20b+c"})
  void ambiguousPlusIsRejected(String query) {
    assertThatThrownBy(() -> QueryParameters.parse(query))
        .isInstanceOf(Problem.class)
        .hasMessageContaining("%20 for a space and %2B for a plus");
  }
}
