package io.quorate.protocol.etcd;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.protocol.etcd.api.TxnRequest;
import io.quorate.protocol.etcd.rpc.EtcdException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonMessagesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"success":[{"request_put":{"value":"TigerLily42!"}}]} | must be a string in Base64
          {"success":[{"request_put":{"value":"TigerLily"}}]}    | must be a string in Base64
          {"success":[{"request_put":{"lease":"TigerLily42"}}]}  | of the wrong type
          {"success":{"value":"TigerLily42"}}                    | of the wrong type
          {"success":["TigerLily42"]}                            | of the wrong type
          {"success":[{"request_put":{},"request_range":{}}]}    | only one of its alternatives
          {"TigerLily42" 1}                                      | not JSON at line 1 column 17
          """)
  void errorDoesNotQuoteRequest(String json, String hint) {
    assertThatThrownBy(() -> JsonMessages.read(json, TxnRequest.getDefaultInstance()))
        .isInstanceOf(EtcdException.class)
        .hasMessageContaining(hint)
        .hasMessageNotContaining("Tiger");
  }
}
