package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EtcdSettingsGuardTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "--quorate.id=1 --client-cert-auth=true",
        "--name a --client-cert-auth",
        "-client-cert-auth",
        "--quorate.id=1 --data-dir /var/lib/etcd --client-cert-auth"
      })
  void flagIsRejectedInEverySpelling(String commandLine) {
    assertThat(EtcdSettingsGuard.check(List.of(commandLine.split(" ")), Map.of()).orElseThrow())
        .contains("--client-cert-auth: use quorate.tls.clients=need", "quorate etcd-config");
  }

  @Test
  void allSettingsAreListedWithoutValues() {
    String message =
        EtcdSettingsGuard.check(
                List.of("--experimental-watch-progress-notify-interval=5s"),
                Map.of("ETCD_INITIAL_CLUSTER_TOKEN", "hunter2", "ETCD_CONFIG_FILE", "/etcd.yml"))
            .orElseThrow();

    assertThat(message)
        .contains(
            "quorate.etcd.progress-interval",
            "ETCD_INITIAL_CLUSTER_TOKEN: use quorate.members-secret",
            "ETCD_CONFIG_FILE: use application.yaml")
        .doesNotContain("hunter2");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ETCD_BIN",
        "ETCD_VERSION",
        "ETCD_ENDPOINTS",
        "ETCD_UNSUPPORTED_ARCH",
        "ETCDCTL_CERT",
        "ETCD_",
        "ETCD_PORT",
        "ETCD_SERVICE_HOST",
        "ETCD_PORT_2379_TCP_ADDR",
        "ETCD_METRICS_PORT",
        "ETCD_DISCOVERY_SERVICE_PORT"
      })
  void variableThatIsNoServerSettingIsAccepted(String name) {
    assertThat(EtcdSettingsGuard.check(List.of(), Map.of(name, "x"))).isEmpty();
  }

  @Test
  void emptyVariableIsAccepted() {
    assertThat(EtcdSettingsGuard.check(List.of(), Map.of("ETCD_NAME", ""))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--debug --server.port=1",
        "--version",
        "-",
        "lock /a -- etcd --name a",
        "--server host:8080 set /a -- --name",
        "-o json ls --data-dir"
      })
  void ownOptionsAndCommandArgumentsAreAccepted(String commandLine) {
    assertThat(EtcdSettingsGuard.check(List.of(commandLine.split(" ")), Map.of())).isEmpty();
  }
}
