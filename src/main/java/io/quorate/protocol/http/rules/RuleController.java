package io.quorate.protocol.http.rules;

import static io.quorate.protocol.http.connection.RequestThread.await;

import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.LongPoll;
import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.EtagHash;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.exchange.TextOrBase64;
import io.quorate.protocol.http.exchange.Violations;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.handler.CommandSubmitter;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.security.auth.CallerView;
import io.quorate.server.Coordinator;
import io.quorate.server.WriteResult;
import io.quorate.server.rules.Folders;
import io.quorate.server.rules.InvalidRuleException;
import io.quorate.server.rules.ValueValidator;
import io.quorate.server.rules.Violation;
import io.quorate.state.Command;
import io.quorate.state.MirroredTree;
import io.quorate.state.State;
import io.quorate.state.WrittenValue;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.ScopedRule;
import io.quorate.state.rules.Usage;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Controller;
import tools.jackson.databind.JsonNode;

/** Serves {@code /rules}: sets, removes and lists rules, and validates values without writing. */
@Controller
class RuleController implements RuleApi {
  private static final int MAX_RULES_BYTES = 1 << 20;
  private static final int MAX_VALUES = 10_000;

  /** The limit on a list of values, relative to that on one value. As for a transaction. */
  private static final int VALUES_SIZE_FACTOR = 4;

  private static final List<String> SCOPE = List.of("path", "prefix", "prefixBase64");
  private static final List<String> NAME = List.of("path", "key", "keyBase64");

  private final HttpAuthenticator httpAuthenticator;
  private final BodyReader bodyReader;
  private final StateReader stateReader;
  private final CommandSubmitter submitter;
  private final ValueValidator validator;
  private final LongPoll longPoll;

  RuleController(
      HttpAuthenticator httpAuthenticator,
      BodyReader bodyReader,
      StateReader stateReader,
      CommandSubmitter submitter,
      Coordinator coordinator,
      LongPoll longPoll) {
    this.longPoll = longPoll;
    this.httpAuthenticator = httpAuthenticator;
    this.bodyReader = bodyReader;
    this.stateReader = stateReader;
    this.submitter = submitter;
    this.validator = coordinator.validator();
  }

  @Override
  public Response set(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    RuleScope scope = scopeToChange(target);
    boolean isDryRun = target.flag("dryRun");
    byte[] body = bodyReader.readJson(request, MAX_RULES_BYTES);
    HttpCaller caller = httpAuthenticator.authenticate(request);
    State state = stateReader.linearizableState();
    requireChangeable(state, scope, caller);
    List<Rule> rules = RuleDocuments.read(scope, bodyReader.json(request, body));
    boolean hasQuota = RuleSet.quotaOf(rules).hasLimit();
    List<String> ignoredKeywords = checkSchemas(rules, state.rules().at(scope));
    var command =
        new Command.SetRules(scope, rules, ConditionalHeaders.writePrecondition(request, target));
    Long version = null;
    Response response = Response.of(200).zxid(state.zxid());
    if (isDryRun) {
      submitter.dryRun(request, state, command);
    } else {
      WriteResult result = submitter.submit(request, target, body, command);
      state = result.state();
      response = Response.of(200, result);
      RuleSet stored = state.rules().at(scope);
      version = stored == null ? state.rules().version() : stored.version();
    }
    TextOrBase64 prefix = RuleDocuments.prefix(scope);
    Usage usage = hasQuota ? usage(scope, state) : null;
    return response.json(
        new RuleSchemas.RulesSet(
            RuleDocuments.path(scope),
            prefix.text(),
            prefix.base64(),
            version,
            rules.stream().map(RuleDocuments::write).toList(),
            ignoredKeywords.isEmpty() ? null : ignoredKeywords,
            ExistingValueCheck.run(validator, state, caller.identities(), scope, rules),
            usage == null ? null : usage.bytes(),
            usage == null ? null : usage.count()));
  }

  /** Scans the scope if it has no quota yet, as in a dry run. */
  private static Usage usage(RuleScope scope, State state) {
    Usage tracked = RuleDocuments.usage(state.rules().at(scope), state);
    return tracked != null ? tracked : Usage.ofScope(scope, state.tree(), state.keys().keys());
  }

  /** Returns the keywords that have no effect, or throws a 400. */
  private List<String> checkSchemas(List<Rule> rules, @Nullable RuleSet stored) {
    List<JsonNode> storedSchemas =
        stored == null
            ? List.of()
            : schemasOf(stored.rules()).stream().map(Json.MAPPER::readTree).toList();
    Predicate<String> isStored = schema -> storedSchemas.contains(Json.MAPPER.readTree(schema));
    try {
      return await(
          validator.submit(
              checks ->
                  schemasOf(rules).stream()
                      .map(
                          schema ->
                              isStored.test(schema)
                                  ? checks.checkStoredSchema(schema)
                                  : checks.checkSchema(schema))
                      .flatMap(List::stream)
                      .distinct()
                      .toList()));
    } catch (InvalidRuleException e) {
      throw Problem.badArguments(String.valueOf(e.getMessage()));
    }
  }

  private static List<String> schemasOf(List<Rule> rules) {
    return rules.stream().map(Rule::schema).filter(Objects::nonNull).toList();
  }

  @Override
  public Response remove(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    RuleScope scope = scopeToChange(target);
    byte[] body = bodyReader.read(request, MAX_RULES_BYTES);
    HttpCaller caller = httpAuthenticator.authenticate(request);
    State state = stateReader.linearizableState();
    requireChangeable(state, scope, caller);
    var remove =
        new Command.RemoveRules(scope, ConditionalHeaders.writePrecondition(request, target));
    return Response.of(204, submitter.submit(request, target, body, remove));
  }

  static void requireChangeable(State state, RuleScope scope, HttpCaller caller) {
    if (!caller.view(state).mayAdminister(scope)) {
      throw Problems.noAuth("not allowed to administer " + scope, caller).atZxid(state.zxid());
    }
    if (MirroredTree.isMirrored(state, scope)) {
      throw new Problem(
              409,
              "NOTREADONLY",
              "the rules on "
                  + scope
                  + " are mirrored from another cluster: change them on the source, or set a rule"
                  + " above the mirrored path")
          .atZxid(state.zxid());
    }
  }

  @Override
  public Response rules(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    HttpCaller caller = httpAuthenticator.authenticate(request);
    Optional<Integer> seconds = LongPoll.pollSeconds(request);
    RuleScope scope =
        SCOPE.stream().allMatch(name -> target.parameter(name) == null) ? null : scope(target);
    return seconds.isEmpty()
        ? readRules(request, scope, caller, stateReader.state(request, target))
        : awaitRules(request, target, scope, seconds.get());
  }

  private Response awaitRules(
      ApiRequest request, RequestTarget target, @Nullable RuleScope scope, int seconds) {
    HttpCaller caller = httpAuthenticator.authenticate(request);
    stateReader.state(request, target);
    Predicate<State> hasChanged =
        state ->
            scope != null && !caller.view(state).maySeeRules(scope)
                || !ConditionalHeaders.isCached(
                    request, etag(scope, visibleSets(scope, caller, state), state));
    // The ACL of any znode can decide whether the caller sees a rule.
    State state = longPoll.awaitState(request, ZPath.ROOT, LongPoll.ANY_DEPTH, hasChanged, seconds);
    stateReader.requireFresh(request, state);
    return readRules(request, scope, caller, state).header("Preference-Applied", "wait=" + seconds);
  }

  /** Returns the rules at {@code scope}, or all that the caller may see if it is null. */
  private static Response readRules(
      ApiRequest request, @Nullable RuleScope scope, HttpCaller caller, State state) {
    if (scope != null && !caller.view(state).maySeeRules(scope)) {
      throw Problems.noAuth("not allowed to read or write " + scope, caller).atZxid(state.zxid());
    }
    List<RuleSet> sets = visibleSets(scope, caller, state);
    String etag = etag(scope, sets, state);
    boolean isCached = ConditionalHeaders.isCached(request, etag);
    if (scope != null
        && sets.isEmpty()
        && !(isCached && LongPoll.pollSeconds(request).isPresent())) {
      throw ConditionalHeaders.absent(new Problem(404, "NONODE", "there are no rules at " + scope))
          .atZxid(state.zxid());
    }
    if (isCached) {
      return Response.of(304).zxid(state.zxid()).etag(etag);
    }
    Response response = Response.of(200).zxid(state.zxid()).etag(etag);
    return scope != null
        ? response.json(RuleDocuments.write(sets.getFirst(), state))
        : response.json(
            state.rules().sizeBytes(),
            () ->
                new RuleSchemas.RuleList(
                    sets.stream().map(set -> RuleDocuments.write(set, state)).toList()));
  }

  private static List<RuleSet> visibleSets(
      @Nullable RuleScope scope, HttpCaller caller, State state) {
    CallerView access = caller.view(state);
    return (scope == null
            ? state.rules().all().stream()
            : Stream.ofNullable(state.rules().at(scope)))
        .filter(set -> access.maySeeRules(set.scope()))
        .toList();
  }

  /** The usage is a suffix of one scope's tag, which {@code If-Match} ignores. */
  private static String etag(@Nullable RuleScope scope, List<RuleSet> sets, State state) {
    var hash = new EtagHash();
    for (RuleSet set : sets) {
      hash.add(set.version());
      Usage usage = RuleDocuments.usage(set, state);
      if (usage != null) {
        hash.add(usage.count()).add(usage.bytes());
      }
    }
    if (scope == null) {
      return "r" + hash;
    }
    if (sets.isEmpty()) {
      return ConditionalHeaders.ABSENT_ETAG;
    }
    RuleSet set = sets.getFirst();
    return set.quota().hasLimit()
        ? set.etag() + ConditionalHeaders.VIEW_SEPARATOR + hash
        : set.etag();
  }

  @Override
  public Response validate(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    requireOne(target, NAME, "?path=/config/shop/application.yml or ?key=app/settings");
    Bytes data = Bytes.wrap(bodyReader.readData(request));
    HttpCaller caller = httpAuthenticator.authenticate(request);
    State state = stateReader.linearizableState();
    CallerView access = caller.view(state);
    var values = new ProposedValues(state, state.rules());
    String path = target.parameter("path");
    if (path == null
        ? !access.mayUse(KeyRange.of(bytes(target, "key")))
        : !access.mayUse(ZPath.of(path))) {
      throw Problems.noAuth(
              "not allowed to read or write " + (path == null ? "this key" : path), caller)
          .atZxid(state.zxid());
    }
    WrittenValue value =
        path == null ? values.of(bytes(target, "key"), data) : values.of(ZPath.of(path), data);
    List<Violation> violations =
        await(validator.submit(data.size(), checks -> values.validate(value, checks)));
    var rules = value.rules().stream().map(rule -> applied(rule, value)).toList();
    var document =
        new RuleSchemas.Validation(violations.isEmpty(), Violations.documents(violations), rules);
    return Response.of(200).zxid(state.zxid()).json(document);
  }

  private static RuleSchemas.AppliedRule applied(ScopedRule scoped, WrittenValue value) {
    TextOrBase64 prefix = RuleDocuments.prefix(scoped.scope());
    return new RuleSchemas.AppliedRule(
        RuleDocuments.path(scoped.scope()),
        prefix.text(),
        prefix.base64(),
        Objects.toString(scoped.rule().match(), null),
        RuleDocuments.name(ValueValidator.formatOf(scoped.rule(), value)));
  }

  @Override
  public Response validateAll(ApiRequest request) {
    byte[] bytes = bodyReader.readJson(request, bodyReader.maxDataBytes() * VALUES_SIZE_FACTOR);
    var body =
        JsonRecords.read(bodyReader.json(request, bytes), "the body", RuleSchemas.Values.class);
    List<Map.Entry<ZPath, Bytes>> proposed = readValues(body.values());
    HttpCaller caller = httpAuthenticator.authenticate(request);
    State state = stateReader.linearizableState();
    CallerView access = caller.view(state);
    if (!proposed.isEmpty() && proposed.stream().map(Map.Entry::getKey).noneMatch(access::mayUse)) {
      throw Problems.noAuth("not allowed to read or write any of these znodes", caller)
          .atZxid(state.zxid());
    }
    JsonNode changes = body.ruleChanges();
    RuleChangePreview preview =
        changes == null ? null : RuleChangePreview.of(changes, state, caller);
    var values = new ProposedValues(state, preview == null ? state.rules() : preview.rules());
    RuleSchemas.InvalidValues document =
        await(
            validator.submit(
                bytes.length,
                checks -> {
                  var invalid = new InvalidValueList();
                  var folders = new Folders();
                  proposed.forEach(entry -> folders.addAncestorsOf(entry.getKey()));
                  for (Map.Entry<ZPath, Bytes> entry : proposed) {
                    boolean isNewFolder =
                        entry.getValue().size() == 0
                            && folders.contains(entry.getKey())
                            && access.isAbsent(entry.getKey());
                    if (!isNewFolder && access.mayUse(entry.getKey())) {
                      WrittenValue value = values.of(entry.getKey(), entry.getValue());
                      invalid.add(value, values.validate(value, checks));
                    }
                  }
                  return invalid.document(preview == null ? null : preview.droppedVersions());
                }));
    return Response.of(200).zxid(state.zxid()).json(document);
  }

  private static List<Map.Entry<ZPath, Bytes>> readValues(JsonNode list) {
    if (!list.isArray() || list.size() > MAX_VALUES) {
      throw Problem.badArguments(
          "\"values\" must be a list of at most "
              + MAX_VALUES
              + " objects such as {\"path\":\"/a\",\"data\":\"text\"}");
    }
    var values = new ArrayList<Map.Entry<ZPath, Bytes>>();
    for (JsonNode element : list) {
      var value = JsonRecords.read(element, "a value", RuleSchemas.Value.class);
      String encoded = value.dataBase64();
      Bytes data = encoded == null ? Bytes.utf8(value.data()) : base64("dataBase64", encoded);
      if (encoded != null && !value.data().isEmpty()) {
        throw Problem.badArguments("send only one of \"data\" and \"dataBase64\"");
      }
      values.add(Map.entry(ZPath.of(value.path()), data));
    }
    return values;
  }

  /** An unset variable in a script must not replace or remove the rules of all keys. */
  private static RuleScope scopeToChange(RequestTarget target) {
    List<String> given = SCOPE.stream().map(target::parameter).filter(Objects::nonNull).toList();
    boolean isAllKeys = target.flag(ALL_KEYS);
    if (given.size() != (isAllKeys ? 0 : 1) || given.contains("")) {
      throw Problem.badArguments(
          "give exactly one of path, a non-empty prefix or prefixBase64, and allKeys=true; example:"
              + " ?path=/config/shop or ?prefix=app/");
    }
    return isAllKeys ? new RuleScope.KeyPrefix(Bytes.EMPTY) : scope(target);
  }

  private static RuleScope scope(RequestTarget target) {
    requireOne(target, SCOPE, "?path=/config/shop or ?prefix=app/");
    String path = target.parameter("path");
    return path == null
        ? new RuleScope.KeyPrefix(bytes(target, "prefix"))
        : new RuleScope.Subtree(ZPath.of(path));
  }

  private static void requireOne(RequestTarget target, List<String> names, String example) {
    if (names.stream().filter(name -> target.parameter(name) != null).count() != 1) {
      throw Problem.badArguments(
          "give exactly one of " + String.join(", ", names) + "; example: " + example);
    }
  }

  /** Returns the parameter {@code name}, or else its Base64 form. */
  private static Bytes bytes(RequestTarget target, String name) {
    String text = target.parameter(name);
    return text != null
        ? Bytes.utf8(text)
        : base64(name + "Base64", Objects.requireNonNull(target.parameter(name + "Base64")));
  }

  /** Accepts both alphabets of RFC 4648, and the space into which URL decoding turns a plus. */
  private static Bytes base64(String name, String text) {
    try {
      return Bytes.wrap(Base64.getDecoder().decode(text.replaceAll("[- ]", "+").replace('_', '/')));
    } catch (IllegalArgumentException e) {
      throw Problem.badArguments("\"" + name + "\" is not valid Base64");
    }
  }
}
