package io.quorate.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.Acl.Permission;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks the rules that all calls share, against the member at {@code -Dquorate.url}. Every
 * overload of every public method is found by reflection, and is either called or listed in {@link
 * #EXEMPT}.
 */
@EnabledIfSystemProperty(named = "quorate.url", matches = ".+")
@Timeout(Waits.LIMIT_SECONDS)
class PublicMethodsTest {
  private static final String NAME = "java-" + UUID.randomUUID();
  private static final String ROOT = "/" + NAME;
  private static final String DENIED = ROOT + "/restricted/denied";
  private static final String OPEN = ROOT + "/open";
  private static final List<Acl> ANYONE = List.of(Acl.anyone(Permission.values()));
  private static final List<Acl> STRANGER =
      List.of(new Acl("ip", "192.0.2.1", Set.of(Permission.values())));

  /** The first argument of these methods is a path, a list of paths or the name of a service. */
  private static final Set<String> CALLS =
      words(
          "get find list getAll exists stat acl children cache watch leader group service",
          "set setEphemeral setAcl update create delete deleteTree register registration",
          "lock tryLock lockOnce lead tryLead upsert add ifVersion ifExists ifAbsent");

  /** The methods of a queue, a counter and a lock builder that use its path. */
  private static final Set<String> RECIPE_CALLS = words("get set add put take work acquire");

  /** The other methods and classes, by the reason why the rules do not apply. */
  private static final Map<String, Set<String>> EXEMPT =
      Map.of(
          "returns an object whose own methods are called",
          words(
              "async transaction queue counter lockBuilder withTimeout uninterruptibly",
              "linearizable lending mode every waitAtMost otherwise"),
          "ends each call on a transaction",
          words("commit execute Transaction$Async"),
          "names no znode",
          words(
              "connect to ping hostAddress owner state onState onCall onNotGranted close",
              "fromEnvironment Quorate$Connection QuorateException"),
          "sends the application's own request",
          words("send RawResponse"),
          "uses what a checked call has opened, under the same path",
          words(
              "path fence header isHeld loss describe onLost release done",
              "Cache Cache$Async Watch Group Service Item Item$Async",
              "Registration Registration$Async"));

  private static Quorate q;
  private static Holding lock;

  /** A method with the class on whose instance it is called. */
  private record Call(Class<?> type, Method method) {
    boolean isOnRecipe() {
      Class<?> outer = type.isMemberClass() ? type.getEnclosingClass() : type;
      return Set.of(ItemQueue.class, Counter.class, LockBuilder.class).contains(outer);
    }

    boolean hasCase() {
      return (isOnRecipe() ? RECIPE_CALLS : CALLS).contains(method.getName());
    }

    boolean namesService() {
      return words("service register registration").contains(method.getName());
    }

    @Override
    public String toString() {
      List<String> parameters =
          Stream.of(method.getParameterTypes()).map(Class::getSimpleName).toList();
      return nameOf(type) + "." + method.getName() + parameters;
    }
  }

  @BeforeAll
  static void createZnodes() {
    q = Quorate.connect(System.getProperty("quorate.url").split(","));
    lock = q.lock(ROOT + "/lock");
    q.create(ROOT + "/restricted", "", CreateMode.PERSISTENT, ANYONE);
    q.create(DENIED, "7", CreateMode.PERSISTENT, STRANGER);
    q.setAcl(ROOT + "/restricted", List.of(Acl.anyone(Permission.ADMIN)), /* recursive= */ false);
    q.transaction().ifAbsent("/services").create("/services", "").commit();
    q.create("/services/" + NAME, "", CreateMode.PERSISTENT, STRANGER);
    q.set(OPEN, "7");
  }

  @AfterAll
  static void deleteZnodes() {
    try (Quorate client = q) {
      lock.release();
      client.setAcl(ROOT + "/restricted", ANYONE);
      client.delete("/services/" + NAME);
      client.deleteTree(ROOT);
    }
  }

  @Test
  void everyPublicMethodHasACaseOrAReason() {
    List<Call> uncovered =
        publicMethods()
            .filter(call -> !call.hasCase() && !isExempt(call.method.getName()))
            .toList();

    assertEquals(List.of(), uncovered);
  }

  @ParameterizedTest
  @MethodSource("calls")
  void callWithoutPermissionFails(Call call) throws Exception {
    assertEquals("NOAUTH", run(call, call.namesService() ? NAME : DENIED));
  }

  @ParameterizedTest
  @MethodSource("calls")
  void malformedPathIsRejected(Call call) throws Exception {
    List<String> paths =
        call.namesService()
            ? Arrays.asList(null, "", NAME + "/")
            : Arrays.asList(null, "", NAME + "-relative", "/" + ROOT + "-doubled", OPEN + "/");
    for (String path : paths) {
      String result = run(call, path);

      assertEquals(path == null ? "null" : "BADARGUMENTS", result, path);
    }
  }

  @ParameterizedTest
  @MethodSource("calls")
  void nullArgumentIsRejectedAndWritesNothing(Call call) throws Exception {
    String target = call.namesService() ? NAME + "-open" : OPEN;
    Stat before = q.stat(OPEN);
    for (int i = 0; i < call.method.getParameterCount(); i++) {
      if (!call.method.getParameterTypes()[i].isPrimitive()) {
        Object[] arguments = arguments(call, target);
        arguments[i] = null;

        assertEquals("null", run(call, target, arguments), "argument " + i);
        assertEquals(before, q.stat(OPEN), "argument " + i);
      }
    }
  }

  @ParameterizedTest
  @MethodSource("writesInATransaction")
  void writeHasTheSameResultAloneAndInATransaction(Call operation) throws Exception {
    String name = operation.method.getName();
    Call alone =
        name.equals("add")
            ? new Call(Counter.class, Counter.class.getMethod("add", long.class))
            : new Call(
                Quorate.class,
                Quorate.class.getMethod(
                    name.equals("upsert") ? "set" : name, operation.method.getParameterTypes()));
    // A transaction's set never creates a znode; its upsert does.
    List<String> children =
        name.equals("set") ? List.of("", "/leaf") : List.of("", "/leaf", "/new", "/new/below");
    for (String child : children) {
      assertEquals(effectOf(alone, child), effectOf(operation, child), child);
    }
  }

  static Stream<Call> calls() {
    return publicMethods().filter(Call::hasCase);
  }

  static Stream<Call> writesInATransaction() {
    return calls()
        .filter(call -> call.type == Transaction.class && !call.method.getName().startsWith("if"));
  }

  private static Stream<Call> publicMethods() {
    var types = new HashSet<Class<?>>();
    addReachableTypes(Quorate.class, types);
    return types.stream()
        .filter(type -> !isExempt(nameOf(type)) && !isValue(type))
        .flatMap(type -> Stream.of(type.getMethods()).map(method -> new Call(type, method)))
        .filter(call -> call.method.getDeclaringClass() != Object.class)
        .filter(call -> !call.method.getName().equals("toString"))
        .sorted(Comparator.comparing(Call::toString));
  }

  private static void addReachableTypes(Type type, Set<Class<?>> types) {
    if (type instanceof ParameterizedType generic) {
      Stream.of(generic.getActualTypeArguments()).forEach(each -> addReachableTypes(each, types));
    } else if (type instanceof Class<?> each
        && each.getPackageName().equals(Quorate.class.getPackageName())
        && Modifier.isPublic(each.getModifiers())
        && types.add(each)) {
      for (Method method : each.getMethods()) {
        addReachableTypes(method.getGenericReturnType(), types);
      }
    }
  }

  private static boolean isValue(Class<?> type) {
    return type.isRecord() || type.isEnum() || type == Znode.class;
  }

  private static boolean isExempt(String name) {
    return EXEMPT.values().stream().anyMatch(names -> names.contains(name));
  }

  /** Returns the result of a write to a new subtree, and the znodes that the subtree then has. */
  private static Map<String, Object> effectOf(Call call, String child) throws Exception {
    String folder = ROOT + "/" + UUID.randomUUID();
    q.set(folder + "/leaf", ZnodeValue.of("7", "text/x-old"));
    var effect = new TreeMap<String, Object>(Map.of("result", run(call, folder + child)));
    for (String each : List.of("", "/leaf", "/new", "/new/below")) {
      q.find(folder + each)
          .map(znode -> List.of(znode.text(), znode.contentType(), q.acl(znode.path())))
          .ifPresent(fields -> effect.put(each, fields));
    }
    return effect;
  }

  private static String run(Call call, String path) throws Exception {
    return run(call, path, arguments(call, path));
  }

  /** Returns {@code ok}, the error's code, or {@code null} for a NullPointerException. */
  private static String run(Call call, String path, Object[] arguments) throws Exception {
    try {
      complete(call.method.invoke(receiver(call.type, path), arguments));
      return "ok";
    } catch (InvocationTargetException | ExecutionException | RuntimeException e) {
      return switch (e instanceof RuntimeException ? e : e.getCause()) {
        case QuorateException error -> error.code();
        case NullPointerException unused -> "null";
        default -> throw e;
      };
    }
  }

  /** Sends what a call has only prepared, and closes what it has opened. */
  private static void complete(Object result) throws Exception {
    switch (result) {
      case CompletableFuture<?> future -> complete(future.get());
      case Optional<?> optional -> complete(optional.orElse(null));
      case Transaction transaction -> transaction.commit();
      case Registration registration -> {
        try (registration) {
          registration.reportPassing();
        }
      }
      case Watch watch -> {
        try (watch) {
          assertEquals(Optional.empty(), watch.next(Duration.ofMillis(100)));
        }
      }
      case AutoCloseable resource -> resource.close();
      case null, default -> {}
    }
  }

  private static Object receiver(Class<?> type, String path) {
    return switch (nameOf(type)) {
      case "Quorate" -> q;
      case "AsyncQuorate" -> q.async();
      case "Holding" -> lock;
      case "AsyncHolding" -> lock.async();
      case "Transaction" -> q.transaction();
      case "ItemQueue" -> q.queue(path);
      case "ItemQueue$Async" -> q.queue(path).async();
      case "Counter" -> q.counter(path);
      case "Counter$Async" -> q.counter(path).async();
      case "LockBuilder" -> q.lockBuilder(path);
      case "LockBuilder$Async" -> q.lockBuilder(path).async();
      default -> throw new AssertionError("add a receiver of " + type);
    };
  }

  private static Object[] arguments(Call call, String path) {
    Class<?>[] types = call.method.getParameterTypes();
    Object[] arguments = Stream.of(types).map(PublicMethodsTest::example).toArray();
    if (!call.isOnRecipe()) {
      arguments[0] = types[0] == Collection.class ? Arrays.asList(OPEN, path) : path;
    }
    return arguments;
  }

  private static Object example(Class<?> type) {
    return switch (type.getSimpleName()) {
      case "String" -> "8";
      case "byte[]" -> "8".getBytes(UTF_8);
      case "ZnodeValue" -> ZnodeValue.of("8", "text/x-new");
      case "int" -> 0;
      case "long" -> 1L;
      case "boolean" -> true;
      case "Duration" -> Duration.ofSeconds(10);
      case "List", "Collection" -> List.of(Acl.anyone(Permission.READ, Permission.ADMIN));
      case "CreateMode" -> CreateMode.PERSISTENT;
      case "LockMode" -> LockMode.EXCLUSIVE;
      case "Scope" -> Watch.Scope.TREE;
      case "Begin" -> Watch.Begin.NOW;
      case "ServiceInstance" -> ServiceInstance.of("instance", "host", 80);
      case "Function" -> (Function<Znode, String>) znode -> "8";
      case "Task" -> (ItemQueue.Task) item -> {};
      default -> throw new AssertionError("add an example of " + type);
    };
  }

  private static String nameOf(Class<?> type) {
    return type.getName().substring(type.getPackageName().length() + 1);
  }

  private static Set<String> words(String... lines) {
    return Set.of(String.join(" ", lines).split(" "));
  }
}
