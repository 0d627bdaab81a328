package io.quorate.protocol.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that the errors for common mistakes name a request that works. */
class ErrorHintsTest extends WebServerTestBase {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          PUT  | /znodes/a?version=0                | 404 | no /a; omit the version to create it
          PUT  | /znodes/a/b?version=0&parents=true | 404 | no /a/b; omit the version to create it
          PUT  | /text?path=/a&version=3            | 404 | no /a; omit the version to create it
          PUT  | /znodes/a/b                        | 404 | parents=true creates missing parents
          POST | /znodes/a?name=b                   | 404 | parents=true creates missing parents
          GET  | /znodes/a?children                 | 400 | use view=children
          GET  | /znodes/a?stat=true                | 400 | use view=stat
          GET  | /znodes/a?watch=true               | 400 | GET /watch/PATH
          GET  | /children?path=/a&watch            | 400 | GET /watch/PATH
          GET  | /znodes/a?recursive=true           | 400 | view=tree
          PUT  | /znodes/a?ephemeral=true           | 400 | use mode=ephemeral
          PUT  | /znodes/a?sequential=true          | 400 | POST /znodes/PARENT?sequential=true
          POST | /locks/a?wait=30                   | 400 | Prefer: wait=30
          """)
  void errorNamesTheRemedy(String method, String target, int status, String hint) {
    RawResponse response = http().send(method, target, new byte[0]);

    assertThat(response.status()).isEqualTo(status);
    assertThat(response.json().path("detail").asString()).contains(hint);
  }
}
