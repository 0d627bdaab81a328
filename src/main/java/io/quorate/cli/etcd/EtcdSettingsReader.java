package io.quorate.cli.etcd;

import io.quorate.cli.client.CliException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Combines the files of one member with the precedence of systemd, Kubernetes and etcd. */
public final class EtcdSettingsReader {
  private static final Pattern MANIFEST = Pattern.compile("(?m)(^|[{,])\\h*\"?kind\"?\\h*:");

  private EtcdSettingsReader() {}

  /**
   * @throws CliException with the file, the line and the remedy, if a file is malformed or missing
   */
  public static EtcdSettings read(List<EtcdSettingsFile> files) {
    var settings = new EtcdSettings();
    List<EtcdSettingsFile> units = files.stream().filter(EtcdSettingsFile::isUnit).toList();
    List<EtcdSettingsFile> texts =
        files.stream().filter(file -> !file.isUnit() && !file.isYaml()).toList();
    var remaining = new ArrayList<>(files);
    if (!units.isEmpty()) {
      new SystemdUnit(units).applyTo(settings, texts);
      remaining.removeIf(file -> !file.isYaml());
    } else if (files.stream()
        .anyMatch(file -> isManifest(file) && file.text().contains("envFrom"))) {
      remaining.removeAll(texts);
      remaining.addAll(0, texts); // env and the arguments override envFrom
    }
    for (EtcdSettingsFile file : remaining) {
      file.parseWith(
          file.isYaml()
              ? text -> YamlReader.read(text, texts.size(), settings)
              : text -> FlagTextReader.read(text, settings));
    }
    List<EtcdSettingsFile> configFiles =
        files.stream().filter(file -> file.isYaml() && !isManifest(file)).toList();
    if (settings.has("config-file") && configFiles.size() == 1) {
      settings.clear();
      settings.note("config-file", "as in etcd, flags and variables are ignored");
      configFiles.getFirst().parseWith(text -> YamlReader.read(text, 0, settings));
    } else if (!units.isEmpty() && !remaining.isEmpty()) {
      throw CliException.failed(
          "the unit does not pass "
              + remaining.getLast().name()
              + " to etcd as its config-file; omit one of them");
    }
    return settings;
  }

  private static boolean isManifest(EtcdSettingsFile file) {
    return file.isYaml() && MANIFEST.matcher(file.text()).find();
  }
}
