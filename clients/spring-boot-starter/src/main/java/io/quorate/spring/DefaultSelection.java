package io.quorate.spring;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Selects all one-value znodes, and all top-level files except those of inactive profiles. */
record DefaultSelection(String root, List<String> profiles, String applicationName)
    implements FileSelection {
  /** In Spring Boot's ascending order of precedence. */
  private static final List<String> EXTENSIONS = List.of(".yaml", ".yml", ".properties");

  @Override
  public boolean isFile(String path) {
    return EXTENSIONS.contains(FileSelection.extension(path));
  }

  @Override
  public boolean isSkipped(String path) {
    return isFile(path)
        && (path.lastIndexOf('/') > root.length()
            || !profile(path).map(profiles::contains).orElse(true));
  }

  @Override
  public boolean isProfileSpecific(String path) {
    return profile(path).isPresent();
  }

  @Override
  public Comparator<String> precedence() {
    return Comparator.<String>comparingInt(path -> profile(path).map(profiles::indexOf).orElse(-1))
        .thenComparing(path -> !baseName(path).equals(SHARED_NAME))
        .thenComparing(this::baseName)
        .thenComparingInt(path -> EXTENSIONS.indexOf(FileSelection.extension(path)));
  }

  @Override
  public boolean isUnexpectedSkip(String path) {
    boolean isTopLevel = path.lastIndexOf('/') == root.length();
    return isSkipped(path) && isTopLevel && !baseName(path).equals(SHARED_NAME);
  }

  @Override
  public Stream<String> strayFiles(Set<String> paths, Set<String> imports) {
    var skipped = new SkippedFiles(this, paths, imports);
    return paths.stream().filter(this::isSkipped).filter(file -> !skipped.belongsElsewhere(file));
  }

  @Override
  public boolean isUnexpectedOverride(String overridden, String overriding) {
    return !applicationName.equals(SHARED_NAME)
        && baseName(overridden).equals(applicationName)
        && !List.of(SHARED_NAME, applicationName).contains(baseName(overriding));
  }

  /** Returns the profile in {@code NAME-PROFILE.yml}, unless the file itself is the import. */
  Optional<String> profile(String path) {
    String suffix = stem(path).substring(baseName(path).length());
    boolean hasNone = suffix.isEmpty() || path.equals(root);
    return hasNone ? Optional.empty() : Optional.of(suffix.substring(1));
  }

  String baseName(String path) {
    String stem = stem(path) + "-";
    return stem.startsWith(applicationName + "-")
        ? applicationName
        : stem.substring(0, stem.indexOf('-'));
  }

  static String stem(String path) {
    return path.substring(path.lastIndexOf('/') + 1, path.lastIndexOf('.'));
  }
}
