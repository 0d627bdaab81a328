package io.quorate.protocol.etcd;

import static io.quorate.testing.EtcdGateway.base64;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.config.AuditLevel;
import io.quorate.state.Command;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Bytes;
import io.quorate.testing.EtcdGateway;
import io.quorate.testing.TestServer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EtcdRulesTest {
  private static Map<String, Object> put(String key, String value) {
    return Map.of("request_put", Map.of("key", base64(key), "value", base64(value)));
  }

  @Test
  void invalidValueInTheTakenBranchIsAnInvalidArgument() throws Exception {
    try (TestServer member = TestServer.start();
        var server = new EtcdTestServer(member.server.keys(), AuditLevel.OFF)) {
      var rule = new Rule(null, Rule.Format.JSON, "{\"items\":{\"maximum\":9}}", false, 0);
      member.submit(
          new Command.SetRules(new RuleScope.KeyPrefix(Bytes.utf8("app/")), List.of(rule)));
      EtcdGateway etcd = EtcdGateway.at(server.port());
      long revision = etcd.put("app/a", "[1]");

      assertThatThrownBy(() -> etcd.put("app/a", "[10]"))
          .hasMessageContaining(
              "\"code\":3,\"message\":\"etcdserver: invalid value for key app/a: line 1, /0: must"
                  + " have a maximum value of 9\"");
      Map<String, Object> nested =
          Map.of("request_txn", Map.of("success", List.of(put("app/b", "{"))));
      assertThatThrownBy(
              () -> etcd.call("kv/txn", Map.of("success", List.of(put("free", "{"), nested))))
          .hasMessageContaining("invalid value for key app/b");
      assertThat(member.coordinator().state().keys().revision()).isEqualTo(revision);

      etcd.call(
          "kv/txn",
          Map.of("success", List.of(put("app/a", "[2]")), "failure", List.of(put("app/a", "{"))));
      assertThat(etcd.get("app/a")).isEqualTo("[2]");
    }
  }

  @Test
  void exceededQuotaIsResourceExhausted() throws Exception {
    try (TestServer member = TestServer.start();
        var server = new EtcdTestServer(member.server.keys(), AuditLevel.OFF)) {
      member.submit(
          new Command.SetRules(
              new RuleScope.KeyPrefix(Bytes.utf8("app/")), List.of(Rule.of(new Quota(1, 100)))));
      EtcdGateway etcd = EtcdGateway.at(server.port());
      long revision = etcd.put("app/a", "1");

      assertThatThrownBy(() -> etcd.put("app/b", "1"))
          .hasMessageContainingAll("\"code\":8,", "etcdserver: quota exceeded", "maxCount 1;");
      assertThat(etcd.put("other", "1")).isEqualTo(revision + 1);
    }
  }
}
