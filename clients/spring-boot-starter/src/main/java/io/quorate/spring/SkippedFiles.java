package io.quorate.spring;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Decides whether a skipped file belongs to another profile or application. Its name alone cannot
 * say so: {@code db-eu.yml} and {@code feature-flags.yml} have the same form. Immutable.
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
  private final Set<String> inactiveProfiles = new HashSet<>(CONVENTIONAL_PROFILES);

  /** The names of this application and its active profiles. */
  private final Set<String> ownNames = new HashSet<>();

  /** Whether the subfolders are per application or profile, as the import of one of them shows. */
  private final boolean hasOwnSubfolder;

  /** Whether the files are per application: one has this application's name, and no folder does. */
  private final boolean isSharedFolder;

  /**
   * Collects the evidence of a subtree.
   *
   * @param imports the paths of the application's other imports below the root
   */
  SkippedFiles(DefaultSelection selection, Set<String> paths, Set<String> imports) {
    this.selection = selection;
    String application = selection.applicationName();
    ownNames.add(application);
    ownNames.addAll(selection.profiles());
    List<String> files = paths.stream().filter(selection::isFile).toList();
    var baseNames = new HashSet<>(List.of(FileSelection.SHARED_NAME, application));
    files.stream()
        .filter(file -> !selection.isSkipped(file))
        .forEach(file -> baseNames.add(selection.baseName(file)));
    files.stream()
        .filter(file -> baseNames.contains(selection.baseName(file)))
        .forEach(file -> selection.profile(file).ifPresent(inactiveProfiles::add));
    selection.profiles().forEach(inactiveProfiles::remove);
    hasOwnSubfolder =
        imports.stream().flatMap(path -> segments(path).stream()).anyMatch(ownNames::contains);
    boolean hasOwnFile =
        !application.equals(FileSelection.SHARED_NAME)
            && files.stream().anyMatch(file -> selection.baseName(file).equals(application));
    isSharedFolder = hasOwnFile && !List.of(selection.root().split("/")).contains(application);
  }

  boolean belongsElsewhere(String file) {
    boolean isOtherApplications = isSharedFolder && folders(file).isEmpty();
    return isOtherApplications || isInOthersFolder(file) || isNamedForInactiveProfile(file);
  }

  boolean isInOthersFolder(String file) {
    List<String> folders = folders(file);
    boolean isInOwnFolder = folders.stream().allMatch(ownNames::contains);
    return (hasOwnSubfolder && !isInOwnFolder)
        || folders.stream().anyMatch(inactiveProfiles::contains);
  }

  private boolean isNamedForInactiveProfile(String file) {
    String stem = DefaultSelection.stem(file);
    Predicate<String> endsStem = profile -> stem.endsWith("-" + profile);
    boolean hasInactiveSuffix =
        selection.profile(file).filter(inactiveProfiles::contains).isPresent();
    boolean endsInInactiveProfile =
        selection.profile(file).isPresent()
            && inactiveProfiles.stream().anyMatch(endsStem)
            && selection.profiles().stream().noneMatch(endsStem);
    return hasInactiveSuffix || endsInInactiveProfile;
  }

  private List<String> folders(String file) {
    List<String> segments = segments(file);
    return segments.subList(0, segments.size() - 1);
  }

  /** Returns the segments below the root. */
  private List<String> segments(String path) {
    return List.of(path.substring(selection.root().length() + 1).split("/"));
  }
}
