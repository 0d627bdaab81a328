package io.quorate.spring;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.util.StringUtils;

/** Selects the files that Spring Cloud Config Server would serve to the application. Immutable. */
final class ConfigServerSelection implements FileSelection {
  /** In Spring Boot's ascending order of precedence. */
  private static final List<String> EXTENSIONS = List.of(".yaml", ".yml", ".xml", ".properties");

  private final String root;
  private final List<String> profiles;
  private final List<String> names;

  /** In ascending order of precedence. */
  private final List<String> files = new ArrayList<>();

  private final List<String> profileFiles = new ArrayList<>();

  ConfigServerSelection(String root, List<String> profiles, String applicationNames) {
    this.root = root;
    this.profiles = profiles;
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

  /**
   * Detects a repository that relies on a search path: {@code {application}}, or a folder with a
   * file of this application's name.
   */
  @Override
  public Stream<String> strayFiles(Set<String> paths, Set<String> imports) {
    var skipped =
        new SkippedFiles(new DefaultSelection(root, profiles, names.getLast()), paths, imports);
    return paths.stream()
        .filter(path -> isFile(path) && isSkipped(path) && isOwn(path))
        .filter(file -> !skipped.isInOthersFolder(file));
  }

  private boolean isOwn(String path) {
    String fileName = path.substring(path.lastIndexOf('/') + 1);
    boolean isInOwnFolder =
        names.stream().anyMatch(name -> path.startsWith(root + "/" + name + "/"));
    if (files.contains(root + "/" + fileName)) {
      boolean hasOwnName =
          names.stream().anyMatch(name -> !name.equals(SHARED_NAME) && fileName.startsWith(name));
      return isInOwnFolder || hasOwnName;
    }
    boolean isForInactiveProfile = names.stream().anyMatch(name -> fileName.startsWith(name + "-"));
    return isInOwnFolder && !isForInactiveProfile;
  }

  private List<String> pathsWithSuffix(String suffix) {
    return names.stream()
        .flatMap(
            name -> EXTENSIONS.stream().map(extension -> root + "/" + name + suffix + extension))
        .toList();
  }
}
