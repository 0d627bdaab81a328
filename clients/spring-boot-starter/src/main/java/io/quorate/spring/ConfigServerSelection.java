package io.quorate.spring;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.springframework.util.StringUtils;

/** Selects the files that Spring Cloud Config Server would serve to the application. Immutable. */
final class ConfigServerSelection implements FileSelection {
  /** In Spring Boot's ascending order of precedence. */
  private static final List<String> EXTENSIONS = List.of(".yaml", ".yml", ".xml", ".properties");

  private final String root;
  private final List<String> names;

  /** In ascending order of precedence. */
  private final List<String> files = new ArrayList<>();

  private final List<String> profileFiles = new ArrayList<>();

  ConfigServerSelection(String root, List<String> profiles, String applicationNames) {
    this.root = root;
    this.names =
        List.of(StringUtils.tokenizeToStringArray(SHARED_NAME + "," + applicationNames, ","));
    files.addAll(pathsWithSuffix(""));
    for (String profile : profiles) {
      List<String> paths = pathsWithSuffix("-" + profile);
      files.addAll(paths);
      if (!profile.equals("default")) { // Config Server's client makes the same exception
        profileFiles.addAll(paths);
      }
    }
  }

  @Override
  public boolean isFile(String path) {
    return !path.equals(root) && EXTENSIONS.contains(FileSelection.extension(path));
  }

  @Override
  public boolean isSkipped(String path) {
    return !path.equals(root) && !files.contains(path);
  }

  @Override
  public boolean isProfileSpecific(String path) {
    return profileFiles.contains(path);
  }

  @Override
  public Comparator<String> precedence() {
    return Comparator.comparingInt(files::indexOf);
  }

  /** Detects a repository that relies on the search path {@code {application}}. */
  @Override
  public boolean isUnexpectedSkip(String path) {
    return isFile(path)
        && names.stream().anyMatch(name -> path.startsWith(root + "/" + name + "/"));
  }

  private List<String> pathsWithSuffix(String suffix) {
    return names.stream()
        .flatMap(
            name -> EXTENSIONS.stream().map(extension -> root + "/" + name + suffix + extension))
        .toList();
  }
}
