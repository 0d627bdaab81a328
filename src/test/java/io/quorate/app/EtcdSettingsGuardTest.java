package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
    assertThat(EtcdSettingsGuard.checkArguments(List.of(commandLine.split(" "))).orElseThrow())
        .contains("--client-cert-auth: use quorate.tls.clients=need", "quorate etcd-config");
  }

  @Test
  void variablesAreListedWithoutValues() {
    var environment =
        Map.of(
            "ETCD_INITIAL_CLUSTER_TOKEN",
            "hunter2",
            "ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL",
            "5s");

    assertThatThrownBy(() -> EtcdSettingsGuard.checkEnvironment(environment))
        .hasMessageContainingAll(
            "quorate.etcd.progress-interval",
            "ETCD_INITIAL_CLUSTER_TOKEN: use quorate.members-secret")
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void clientAuthenticationIsNotSilentlyLost() {
    var certificates = Map.of("ETCD_CLIENT_CERT_AUTH", "true");

    assertThatThrownBy(() -> EtcdSettingsGuard.checkEnvironment(certificates))
        .hasMessageContaining("quorate.tls.clients=need");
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
    assertThatCode(() -> EtcdSettingsGuard.checkEnvironment(Map.of(name, "x")))
        .doesNotThrowAnyException();
  }

  @Test
  void emptyVariableIsAccepted() {
    assertThatCode(() -> EtcdSettingsGuard.checkEnvironment(Map.of("ETCD_NAME", "")))
        .doesNotThrowAnyException();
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
    assertThat(EtcdSettingsGuard.checkArguments(List.of(commandLine.split(" ")))).isEmpty();
  }
}
