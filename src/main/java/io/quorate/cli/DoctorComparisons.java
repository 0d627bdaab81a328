package io.quorate.cli;

import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * The checks of {@code doctor} for settings that the members must share. No member knows those of
 * the others. Not thread-safe.
 */
final class DoctorComparisons {
  private static final int MIN_ARCHIVES = 2;

  private final BiConsumer<String, String> reporter;
  private final Map<URI, List<String>> operators = new LinkedHashMap<>();
  private final Map<URI, String> revoked = new LinkedHashMap<>();
  private final List<URI> denying = new ArrayList<>();
  private final List<URI> plainServers = new ArrayList<>();
  private final Map<Long, List<URI>> serversByKeyId = new LinkedHashMap<>();
  private final Map<Integer, Boolean> hasArchiveById = new HashMap<>();

  /**
   * @param reporter receives each finding and its remedy
   */
  DoctorComparisons(BiConsumer<String, String> reporter) {
    this.reporter = reporter;
  }

  /** Records that the caller is no operator of {@code server}. */
  void onDenied(URI server) {
    denying.add(server);
  }

  /** Records a response to {@code GET /diagnostics/security}. */
  void addSecurity(URI server, JsonNode security) {
    operators.put(
        server, security.path("operators").valueStream().map(JsonNode::asString).toList());
    revoked.put(server, security.path("revoked").asString(""));
  }

  /** Records a response to {@code GET /diagnostics/setup}. */
  void addSetup(JsonNode setup) {
    hasArchiveById.put(setup.path("id").asInt(0), setup.path("archive").asBoolean(false));
  }

  /**
   * @param keyId 0 if the member writes plain text
   */
  void addEncryptionKey(URI server, long keyId) {
    if (keyId > 0) {
      serversByKeyId.computeIfAbsent(keyId, id -> new ArrayList<>()).add(server);
    } else {
      plainServers.add(server);
    }
  }

  void compareEncryption() {
    if (serversByKeyId.size() > 1) {
      reporter.accept(
          serversByKeyId.entrySet().stream()
              .map(entry -> "key " + entry.getKey() + " on " + join(entry.getValue()))
              .collect(Collectors.joining("; ", "the members encrypt with different keys (", ")")),
          "after a rotation, copy the key file to every member; if they have separate key files,"
              + " keep all of them, because each restores only its own member's backups");
    }
    if (!serversByKeyId.isEmpty()) {
      for (URI server : plainServers) {
        reporter.accept(
            server + " stores data in plain text, although other members encrypt it",
            "restart it with quorate.encryption.key-file");
      }
    }
  }

  void compareSecurity() {
    compare("revoke different certificates", revoked, "give all the same file as quorate.tls.crl");
    String remedy = "give all the same quorate.operators and quorate.super-digest, and restart";
    compare("have different operators", operators, remedy);
    // Without configured operators, only the members on this machine admit the caller.
    if (!denying.isEmpty() && operators.values().stream().anyMatch(names -> !names.isEmpty())) {
      reporter.accept(
          "the members have different operators (you are none on " + denying + ")", remedy);
    }
  }

  /**
   * The part of the production checklist that needs the setup of all members.
   *
   * @param members the field of {@code GET /cluster}
   */
  void compareSetups(JsonNode members) {
    List<Integer> unchecked =
        members
            .valueStream()
            .map(member -> member.path("id").asInt(0))
            .filter(id -> !hasArchiveById.containsKey(id))
            .toList();
    if (!unchecked.isEmpty()) {
      reporter.accept(
          "the setup of the members " + unchecked + " was not checked",
          "run doctor as an operator, and list all members in --server");
    }
    int archives = Collections.frequency(hasArchiveById.values(), true);
    if (archives + unchecked.size() < Math.min(MIN_ARCHIVES, members.size())) {
      reporter.accept(
          "the archive is enabled on %d of %d members".formatted(archives, members.size()),
          "set quorate.archive.directory on at least 2 members");
    }
  }

  private void compare(String difference, Map<URI, ?> values, String remedy) {
    if (Set.copyOf(values.values()).size() > 1) {
      reporter.accept(
          values.entrySet().stream()
              .map(entry -> entry.getValue() + " on " + entry.getKey())
              .collect(Collectors.joining("; ", "the members " + difference + " (", ")")),
          remedy);
    }
  }

  private static String join(List<URI> servers) {
    return servers.stream().map(URI::toString).collect(Collectors.joining(", "));
  }
}
