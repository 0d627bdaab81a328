package io.quorate.spring;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Decides whether a file that the default layout skips belongs to another profile or application.
 * Its name alone cannot say so: {@code db-eu.yml} and {@code feature-flags.yml} have the same form.
 * Immutable.
 */
final class SkippedFiles {
  private static final Set<String> CONVENTIONAL_PROFILES =
      Set.of(
          "default",
          "local",
          "dev",
          "development",
          "test",
          "qa",
          "uat",
          "stage",
          "staging",
          "prod",
          "production");

  private final DefaultSelection selection;

  /** The base names that evidently take a profile as their suffix. */
  private final Set<String> baseNames = new HashSet<>();

  private final Set<String> inactiveProfiles = new HashSet<>(CONVENTIONAL_PROFILES);

  /** Whether the subfolders are per application or profile, as the import of one of them shows. */
  private final boolean hasOwnSubfolder;

  /**
   * Collects the evidence of a subtree.
   *
   * @param imports the paths of the application's other imports below the root
   */
  SkippedFiles(DefaultSelection selection, Set<String> paths, Set<String> imports) {
    this.selection = selection;
    List<String> files = paths.stream().filter(selection::isFile).toList();
    var ownNames = List.of(FileSelection.SHARED_NAME, selection.applicationName());
    baseNames.addAll(ownNames);
    for (String file : files) {
      if (!selection.isSkipped(file)) {
        baseNames.add(selection.baseName(file));
      } else if (ownNames.contains(selection.baseName(file))) {
        selection.profile(file).ifPresent(inactiveProfiles::add);
      }
    }
    selection.profiles().forEach(inactiveProfiles::remove);
    Set<String> subfolders =
        imports.stream()
            .map(path -> path.substring(selection.root().length() + 1))
            .collect(Collectors.toSet());
    hasOwnSubfolder =
        subfolders.contains(selection.applicationName())
            || selection.profiles().stream().anyMatch(subfolders::contains);
  }

  boolean belongsElsewhere(String file) {
    List<String> segments = List.of(file.substring(selection.root().length() + 1).split("/"));
    boolean isInOthersFolder =
        segments.subList(0, segments.size() - 1).stream()
            .anyMatch(folder -> hasOwnSubfolder || inactiveProfiles.contains(folder));
    return isInOthersFolder || isNamedForInactiveProfile(file);
  }

  private boolean isNamedForInactiveProfile(String file) {
    String stem = DefaultSelection.stem(file);
    Predicate<String> endsStem = profile -> stem.endsWith("-" + profile);
    boolean hasInactiveSuffix =
        selection.profile(file).filter(name -> !selection.profiles().contains(name)).isPresent();
    boolean endsInKnownProfile =
        inactiveProfiles.stream().anyMatch(endsStem)
            && selection.profiles().stream().noneMatch(endsStem);
    return hasInactiveSuffix
        && (baseNames.contains(selection.baseName(file)) || endsInKnownProfile);
  }
}
