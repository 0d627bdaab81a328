package io.quorate.testing;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.condition.OS;

/**
 * Everything besides a JDK that a test can need, and the only reason to skip one. Tests declare
 * their prerequisites with {@link Requires}. With {@code -Dquorate.prerequisites=required}, as in
 * CI, a missing prerequisite fails the test instead. Thread-safe.
 */
public enum Prerequisite {
  BROWSER("a browser: put chromium or google-chrome on the PATH"),
  NSS_TOOLS("certutil and pk12util on Linux: install libnss3-tools"),
  HELM("Helm: put helm on the PATH"),
  MINIO("MinIO's server: put minio on the PATH"),
  PYTHON("Python 3.9 or newer with the library's dependencies: pip install ./clients/python"),
  PYTEST("pytest: python3 -m pip install pytest"),
  KAZOO("kazoo 2.10 or newer: python3 -m pip install --upgrade kazoo"),
  NODE("Node.js 20 or newer: put node on the PATH"),
  JAVASCRIPT_CLIENT(
      "Node.js 20 or newer, and the client's dependencies: npm ci --prefix clients/javascript"),
  NPM("npm, with access to a registry: put npm on the PATH"),
  CURL("curl: put it on the PATH"),
  C_COMPILER("a C compiler: put cc on the PATH"),
  UNIX_TOOLS("bash, tar and gzip on a Unix system: install them"),
  LINUX("Linux: run the build there"),
  POSIX_ACLS("POSIX ACLs in the temporary directory, and setpriv: install acl and util-linux"),
  IPV6("IPv6: enable the loopback address ::1"),
  HOST_NAME("a host name that resolves: add it to /etc/hosts"),
  ROOT("root: run the build as root"),
  MOUNT(
      "permission to mount a tmpfs: run the build as root on Linux, in a privileged container if any"),
  USER_NAMESPACES("user namespaces: allow unshare -rm on Linux"),
  NETWORK_NAMESPACES("network namespaces: install iproute2, and run the build as root on Linux");

  private static final Map<Prerequisite, Boolean> PROBED = new ConcurrentHashMap<>();

  private final String description;

  Prerequisite(String description) {
    this.description = description;
  }

  /** Skips the running test if this is missing. For dynamic tests and shared fixtures. */
  public void assume() {
    skipReason().ifPresent(Assumptions::abort);
  }

  /**
   * Returns the reason to skip a test, with the remedy, or empty if this is present.
   *
   * @throws AssertionError if this is missing, and prerequisites are required
   */
  public Optional<String> skipReason() {
    return skipReason(
        PROBED.computeIfAbsent(this, Prerequisite::probeAndReport),
        System.getProperty("quorate.prerequisites", "optional"));
  }

  Optional<String> skipReason(boolean isPresent, String mode) {
    if (isPresent) {
      return Optional.empty();
    }
    if (!mode.equals("optional")) { // a mistyped value must not permit skipping
      throw new AssertionError(
          "quorate.prerequisites=" + mode + ", and this test needs " + description);
    }
    return Optional.of("Needs " + description);
  }

  /** Returns the executable that satisfies {@link #BROWSER}. */
  public static Optional<Path> findBrowser() {
    return findOnPath("chromium", "chromium-browser", "google-chrome", "chrome");
  }

  /** Returns the first of these programs that is on the PATH. */
  public static Optional<Path> findOnPath(String... names) {
    return Stream.of(names)
        .flatMap(
            name ->
                Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                    .map(directory -> Path.of(directory, name)))
        .filter(Files::isExecutable)
        .findFirst();
  }

  private boolean probeAndReport() {
    boolean isPresent = probe();
    if (!isPresent) {
      System.out.println("Some tests need " + description);
    }
    return isPresent;
  }

  private boolean probe() {
    return switch (this) {
      case BROWSER ->
          findBrowser().filter(file -> succeeds("'" + file + "' --version")).isPresent();
      case NSS_TOOLS ->
          OS.LINUX.isCurrentOs() && succeeds("command -v certutil && command -v pk12util");
      case HELM -> succeeds("command -v helm");
      case MINIO -> succeeds("command -v minio");
      case PYTHON ->
          succeeds(
              "python3 -c 'import sys, aiohttp, websockets.version;"
                  + " v = lambda text: [int(n) for n in text.split(\".\")[:2]];"
                  + " sys.exit(v(aiohttp.__version__) < [3, 13]"
                  + " or v(websockets.version.version) < [15, 0])'");
      case PYTEST -> succeeds("python3 -c 'import pytest'");
      case KAZOO ->
          succeeds(
              "python3 -c 'import sys; from kazoo.version import __version__ as v;"
                  + " sys.exit([int(n) for n in v.split(\".\")[:2]] < [2, 10])'");
      case NODE -> succeeds("node -e 'process.exit(parseInt(process.versions.node) < 20 ? 1 : 0)'");
      case JAVASCRIPT_CLIENT ->
          NODE.probe() && Files.isDirectory(Path.of("clients/javascript/node_modules/ws"));
      case NPM -> succeeds("command -v npm");
      case CURL -> succeeds("command -v curl");
      case C_COMPILER -> succeeds("echo '#include <time.h>' | cc -E -");
      case UNIX_TOOLS ->
          !OS.WINDOWS.isCurrentOs()
              && succeeds("command -v bash && command -v tar && command -v gzip");
      case LINUX -> OS.LINUX.isCurrentOs();
      case POSIX_ACLS ->
          succeeds(
              "command -v setpriv && f=$(mktemp) && trap 'rm $f' EXIT && setfacl -m u:1001:r $f");
      case IPV6 -> canBindIpv6Loopback();
      case HOST_NAME -> resolvesHostName();
      case ROOT -> succeeds("[ $(id -u) = 0 ]");
      // The namespaces, and so the mount and the link, end with the command.
      case MOUNT -> succeeds("unshare -m mount -t tmpfs probe /tmp");
      case USER_NAMESPACES -> succeeds("unshare -rm mount -t tmpfs probe /tmp");
      case NETWORK_NAMESPACES -> succeeds("command -v tc && unshare -n ip link add type veth");
    };
  }

  private static boolean canBindIpv6Loopback() {
    try (var socket = new ServerSocket(0, 1, InetAddress.getByName("::1"))) {
      return socket.isBound();
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean resolvesHostName() {
    try {
      return !InetAddress.getLocalHost().getHostName().isEmpty();
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean succeeds(String script) {
    var shell =
        new ProcessBuilder("sh", "-c", script)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD);
    try {
      return shell.start().onExit().join().exitValue() == 0;
    } catch (IOException noShell) {
      return false;
    }
  }
}
