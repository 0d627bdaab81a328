package io.quorate.protocol.http.setup;

import io.quorate.config.HashedPassword;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.security.tls.SubjectName;
import io.quorate.state.Command;
import io.quorate.state.SetupScope;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ArrayNode;

/** Parses the {@code grants} of one setup. Not thread-safe. */
final class GrantsReader {
  private static final String EXAMPLE = "grants such as \"x509:CN=shop: [read, write]\"";

  /** A wildcard for a whole name, an empty attribute as from an unset variable, or a variable. */
  private static final Pattern PLACEHOLDER =
      Pattern.compile("[:=]\\*(,|@|$)|^group:.*\\*|^x509:(.*,)?\\w+=(,|$)|" + SetupReader.VARIABLE);

  private final State state;
  private final List<Identity> caller;
  private final List<SetupSchemas.Warning> warnings;
  private @Nullable Set<String> storedGrantees;

  GrantsReader(State state, List<Identity> caller, List<SetupSchemas.Warning> warnings) {
    this.warnings = warnings;
    this.state = state;
    this.caller = caller;
  }

  /** Returns the permissions by {@code scheme:id}. */
  Map<String, Integer> read(Field section) {
    var grants = new HashMap<String, Integer>();
    for (Field grant : section.fields(EXAMPLE + ", or {} for none")) {
      if (grants.put(grantee(grant), permissions(grant)) != null) {
        throw grant.error("duplicate key: another spelling of this identity is above");
      }
    }
    return grants;
  }

  /** A spelling that a policy already has is not normalized, as in {@code PUT /policies}. */
  private String grantee(Field grant) {
    String text = grant.name();
    if (text.indexOf(':') < 1) {
      throw grant.error("expected an identity as scheme:id, in " + EXAMPLE);
    }
    Acl.Entry written = Grants.entry(text, 0);
    String scheme = written.scheme().toLowerCase(Locale.ROOT);
    String id = written.id();
    String who = scheme + ":" + id;
    if (PLACEHOLDER.matcher(who).find()) {
      warnings.add(
          grant.warningIf(
              isStored(who),
              "an identity is no pattern or template, and has no empty name; name each identity, or use world:anyone"));
    }
    if (isStored(who)) {
      return who;
    } else if (scheme.equals("auth")) {
      throw grant.error("auth would depend on who applies the file; name the identity");
    } else if (scheme.equals("digest") && !HashedPassword.isWellFormed(id)) {
      throw grant.error(
          "expected digest:USER:HASH; compute the hash with: " + HashedPassword.HASH_COMMAND);
    } else if (scheme.equals("x509") && !SubjectName.canMatch(id)) {
      return SubjectName.normalize(id)
          .filter(subject -> !SubjectName.hasAmbiguousOrder(id))
          .map("x509:"::concat)
          .orElseThrow(() -> grant.error("invalid or ambiguous subject; " + SubjectName.REMEDY));
    } else if (!id.equals(id.strip()) || !Grants.entry(who, 0).isWellFormed()) {
      throw grant.error(
          "invalid identity; expected world:anyone, or x509, digest, jwt, group, sasl or ip, a"
              + " colon and an ID");
    }
    return who;
  }

  private boolean isStored(String who) {
    if (storedGrantees == null) {
      storedGrantees =
          state.policies().all().stream()
              .filter(
                  policy ->
                      SetupScope.mayAdminister(
                          state, caller, policy.path(), Command.SetupMode.REVOKING))
              .flatMap(policy -> Grants.of(policy.grants()).permissions().keySet().stream())
              .collect(Collectors.toSet());
    }
    return storedGrantees.contains(who);
  }

  private static int permissions(Field grant) {
    ArrayNode names = Json.MAPPER.createArrayNode();
    for (Field name : grant.elements()) {
      names.add(name.json().isString() ? name.text().toLowerCase(Locale.ROOT) : "");
    }
    try {
      return Json.readPermissions(names);
    } catch (Problem unknown) {
      throw grant.error(
          "expected a list of read, write, create, delete, admin or all, such as [read, write];"
              + " [] withholds an inherited grant");
    }
  }
}
