package io.quorate.cli.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests settings that are spread over several files, each in both orders. */
class EtcdSettingsReaderTest {
  private static final String DATA_DIR = "quorate.data-dir";

  @Test
  void flagsInEnvironmentFileOverrideUnitsEmptyDefault() {
    var unit =
        unit(
            "EnvironmentFile=-/etc/default/%p",
            "Environment=DAEMON_ARGS= ETCD_NAME=%H ETCD_DATA_DIR=/d",
            "ExecStart=/usr/bin/etcd $DAEMON_ARGS");
    var env =
        file(
            "etcd",
            "ETCD_CERT_FILE=/c",
            "ETCD_KEY_FILE = '/k'",
            "DAEMON_ARGS=\"--client-cert-auth \\",
            "",
            "  --trusted-ca-file '/my ca'\"");

    assertThat(translate(unit, env))
        .containsEntry("quorate.tls.clients", "need")
        .containsEntry("quorate.tls.key", "/k")
        .containsEntry("quorate.tls.trusted", "/my ca");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/usr/bin/etcd --data-dir ${DIR}",
        "/usr/bin/etcd --data-dir $DIR $UNSET",
        "-@/usr/bin/etcd store '--data-dir=${DIR}'",
        "/usr/bin/ionice -c2 -n 0 /usr/bin/etcd --data-dir=${DIR}",
        "/usr/bin/env ETCD_DATA_DIR=${DIR} etcd",
        "/bin/bash -c \"GOMAXPROCS=$(nproc --all) /usr/bin/etcd --data-dir=\\\"${DIR}\\\"\"",
        "/bin/sh -ec 'exec etcd --data-dir=$$DIR'",
        "/usr/bin/etcd \\\n# comment\n --data-dir=store\nWorkingDirectory=-/srv/"
      })
  void commandLineOverridesEnvironmentFile(String command) {
    var unit = unit("EnvironmentFile=/etc/etcd.env", "ExecStart=" + command);

    assertThat(translate(unit, file("copy", "DIR=/srv/store", "ETCD_DATA_DIR=/other")))
        .containsEntry(DATA_DIR, "/srv/store/quorate");
  }

  @Test
  void dropInsResetAndOverrideInOrderOfTheirNames() {
    var unit = unit("Environment=ETCD_LOG_LEVEL=warn", "ExecStart=etcd --election-timeout=500");
    var first =
        file(
            "z/10.conf",
            "[Service]",
            "Environment=",
            "Environment=ETCD_DATA_DIR=/a ETCD_PROXY=on",
            "ExecStart=",
            "ExecStart=etcd");
    var second =
        file(
            "a/20.conf",
            "[Service]",
            "Environment=ETCD_DATA_DIR=/b",
            "UnsetEnvironment=ETCD_PROXY");

    assertThat(translate(unit, first, second))
        .containsEntry(DATA_DIR, "/b/quorate")
        .doesNotContainKeys("logging.level.root", "quorate.election-timeout");
  }

  @Test
  void environmentFilesApplyInOrderOfTheirDirectives() {
    var unit =
        unit(
            "EnvironmentFile=/etc/b",
            "EnvironmentFile=-/etc/absent",
            "EnvironmentFile=/etc/a",
            "ExecStart=etcd");

    assertThat(
            translate(
                unit, file("a", "ETCD_DATA_DIR=/a"), file("b", "ETCD_DATA_DIR=/b"), file("empty")))
        .containsEntry(DATA_DIR, "/a/quorate");
  }

  @Test
  void configFileReplacesFlagsAndVariables() {
    var unit =
        unit(
            "Environment=ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379",
            "WorkingDirectory=/srv",
            "ExecStart=etcd --config-file /etc/etcd.yml");

    assertThat(translate(unit, file("etcd.yml", "name: a")))
        .containsEntry(DATA_DIR, "/srv/a.etcd/quorate")
        .containsEntry("quorate.listen", "127.0.0.1");
  }

  @Test
  void containerOverridesEnvFrom() {
    var pod =
        file(
            "pod.yaml",
            "kind: Pod",
            "spec: {containers: [{name: etcd, envFrom: [{}], args: ['--data-dir=$(DIR)']}]}");

    assertThat(translate(pod, file("env", "DIR=/a", "ETCD_DATA_DIR=/b")))
        .containsEntry(DATA_DIR, "/a/quorate");
    assertThatThrownBy(() -> translate(pod)).hasMessageContaining("envFrom");
  }

  /** A tilde stands for a line break. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ExecStart=etcd | ARGS=--client-cert-auth | ARGS contains flags",
        "ExecStart=etcd ${ARGS} | ARGS=--name=a --client-cert-auth | without further flags",
        "ExecStart=etcd --data-dir=$A | A=/a | without variables",
        "ExecStart=:etcd --data-dir=${A} | A=/a | without variables",
        "ExecStart=etcd --trusted-ca-file=${CA} | A=1 | without variables",
        "ExecStart=etcd | A=/a~ETCD_DATA_DIR=${A} | without variables",
        "ExecStart=etcd | A=1~export ETCD_NAME=a | env: line 2 is not NAME=VALUE",
        "ExecStart=etcd | ETCD_NAME=a # first | line 1 is not NAME=VALUE",
        "ExecStart=etcd | ETCD_NAME=\"a | line 1 is not NAME=VALUE",
        "ExecStart=etcd~--client-cert-auth=true | A=1 | line 4 is not a directive",
        "ExecStart=etcd --name=a # --client-cert-auth | A=1 | neither a flag nor a variable",
        "ExecStart=etcd~ExecStart=etcd | A=1 | second ExecStart",
        "ExecStart=etcd~EnvironmentFile=/etc/tls | A=1 | takes variables from /etc/tls",
        "ExecStart=etcd~EnvironmentFile=/etc/*.env | A=1 | wildcard",
        "ExecStart=etcd~EnvironmentFile= | A=1 | cannot match [env]",
        "ExecStart=etcd~PassEnvironment=ETCD_NAME | A=1 | PassEnvironment",
        "ExecStart=etcd~Environment=ARGS=--name=a --client-cert-auth | A=1 | systemd ignores",
        "ExecStart=etcd~[Install]~Environment=ETCD_NAME=a | A=1 | outside [Service]",
        "ExecStart=/opt/start-etcd.sh | A=1 | starts /opt/start-etcd.sh",
        "ExecStart=docker run --env-file=/tls image etcd | A=1 | starts docker",
        "ExecStart=env -i etcd | A=1 | starts env",
        "Restart=always | ETCD_NAME=a | no ExecStart"
      })
  void unitThatCannotBeInterpretedIsRejected(String directives, String variables, String message) {
    var unit = unit("EnvironmentFile=/etc/env", directives.replace('~', '\n'));

    assertThatThrownBy(() -> translate(unit, file("env", variables.replace('~', '\n'))))
        .hasMessageContaining(message);
  }

  private static EtcdSettingsFile unit(String... directives) {
    return file("etcd.service", "[Service]", String.join("\n", directives));
  }

  private static EtcdSettingsFile file(String name, String... lines) {
    return new EtcdSettingsFile(name, String.join("\n", lines));
  }

  private static Map<String, String> translate(EtcdSettingsFile... files) {
    Map<String, String> keys = keysOf(List.of(files));
    assertThat(keysOf(List.of(files).reversed())).isEqualTo(keys);
    return keys;
  }

  private static Map<String, String> keysOf(List<EtcdSettingsFile> files) {
    return EtcdTranslator.translate(EtcdSettingsReader.read(files), Optional.empty()).keys();
  }
}
