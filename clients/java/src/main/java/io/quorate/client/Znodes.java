package io.quorate.client;

import io.quorate.client.internal.retry.Errors;
import io.quorate.client.internal.retry.Request;
import io.quorate.client.internal.retry.Response;
import io.quorate.client.internal.session.ClusterClient;
import io.quorate.client.internal.session.Session;
import io.quorate.client.internal.support.Json;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The znode operations shared by {@link Quorate} and {@link Holding}. Writes through a {@code
 * Holding} carry the lock's fencing token.
 */
public abstract sealed class Znodes permits Quorate, Holding {
  private static final int PAGE_SIZE = 10_000;

  final ClusterClient cluster;
  final EphemeralRegistry ephemeralRegistry;

  Znodes(ClusterClient cluster, EphemeralRegistry ephemeralRegistry) {
    this.ephemeralRegistry = ephemeralRegistry;
    this.cluster = cluster;
  }

  /** Returns the lock that fences every write, if any. */
  abstract Optional<Holding> holder();

  /**
   * Calls {@code write} with the session that will own the ephemeral znodes that it creates.
   *
   * @param isRepeatable whether all effects of the write expire with the session
   */
  abstract <T> T withSession(boolean isRepeatable, Function<Session, T> write);

  abstract void onEphemeralCreated(
      String path, EphemeralRegistry.CreateArgs createArgs, Session owner);

  abstract void onTakenOver(String path, byte[] data, Session owner);

  /**
   * Reads a znode.
   *
   * @throws QuorateException {@code NONODE} if the znode does not exist
   */
  public Znode get(String path) {
    return find(path)
        .orElseThrow(() -> Errors.notApplied(ErrorCode.NONODE, "znode does not exist: " + path));
  }

  /** As {@link #get}, but returns empty if the znode does not exist. */
  public Optional<Znode> find(String path) {
    Response response =
        cluster.read(
            () -> Request.of("GET", "/znodes").with("path", path).accept(ErrorCode.NONODE));
    return response.hasError(ErrorCode.NONODE)
        ? Optional.empty()
        : Optional.of(new Znode(path, response.body(), version(response)));
  }

  /** Returns whether the znode exists. */
  public boolean exists(String path) {
    Response response = cluster.read(() -> viewRequest(path, "stat").accept(ErrorCode.NONODE));
    if (response.isSuccess()) {
      response.field("version"); // throws for a proxy's login page
    }
    return response.isSuccess();
  }

  /**
   * Reads the metadata of a znode.
   *
   * @throws QuorateException {@code NONODE} if the znode does not exist
   */
  public Stat stat(String path) {
    return Stat.of(cluster.read(() -> viewRequest(path, "stat")));
  }

  /**
   * Reads the ACL of a znode. Password hashes are masked unless the client has the ADMIN
   * permission.
   */
  public List<Acl> acl(String path) {
    return Json.objects(cluster.read(() -> viewRequest(path, "acl")).field("acl")).stream()
        .map(Acl::of)
        .toList();
  }

  /**
   * Replaces the ACL of a znode.
   *
   * @throws QuorateException {@code LOCKOUT} if this client would lose the ADMIN permission
   */
  public void setAcl(String path, List<Acl> acl) {
    setAcl(path, acl, Request.of("PUT", "/znodes"));
  }

  /**
   * Replaces the ACL only if its version ({@link Stat#aversion}) matches.
   *
   * @throws QuorateException {@code BADVERSION} if the version does not match
   */
  public void setAcl(String path, List<Acl> acl, int aversion) {
    setAcl(path, acl, Request.of("PUT", "/znodes").with("version", aversion));
  }

  private void setAcl(String path, List<Acl> acl, Request request) {
    request
        .with("path", ephemeralRegistry.resolve(path))
        .with("view", "acl")
        .fencedBy(holder().map(Holding::asFence));
    cluster.execute(request.json(Map.of("acl", Acl.toJson(acl)))).field("stat");
    ephemeralRegistry.onAclChanged(path, List.copyOf(acl));
  }

  private static Request viewRequest(String path, String view) {
    return Request.of("GET", "/znodes").with("path", path).with("view", view);
  }

  private static int version(Response response) {
    return Integer.parseInt(response.header("Quorate-Version"));
  }

  /**
   * Replaces the data of a znode, creating the znode and any missing parents if necessary. An
   * existing znode keeps its lifetime.
   *
   * @return the new data version
   */
  public int set(String path, byte[] data) {
    return version(
        ephemeralRegistry.put(
            cluster,
            path,
            data,
            request ->
                cluster.execute(request.fencedBy(holder().map(Holding::asFence)).body(data))));
  }

  /** As {@link #set(String, byte[])}, with the text encoded as UTF-8. */
  public int set(String path, String text) {
    return set(path, bytes(text));
  }

  /**
   * Replaces the data only if the znode's data version matches (compare-and-set).
   *
   * @return the new data version
   * @throws QuorateException {@code BADVERSION} if the version does not match
   */
  public int set(String path, byte[] data, int version) {
    var request =
        Request.of("PUT", "/znodes")
            .with("path", ephemeralRegistry.resolve(path))
            .with("version", version);
    int newVersion =
        version(cluster.execute(request.fencedBy(holder().map(Holding::asFence)).body(data)));
    ephemeralRegistry.onDataChanged(path, data);
    return newVersion;
  }

  /**
   * Writes a znode and makes it {@link CreateMode#EPHEMERAL}, whether or not it exists. Use it to
   * register a service: after a restart, it takes the znode over from the previous session.
   *
   * @return the new data version
   */
  public int setEphemeral(String path, byte[] data) {
    return withSession(
        true,
        owner -> {
          String currentPath = ephemeralRegistry.resolve(path);
          Response response =
              cluster.execute(
                  Request.of("PUT", "/znodes")
                      .with("path", currentPath)
                      .with("parents", true)
                      .with("mode", CreateMode.EPHEMERAL.lifetime)
                      .headers(owner.headers())
                      .fencedBy(holder().map(Holding::asFence))
                      .body(data));
          int version = version(response);
          onTakenOver(currentPath, data, owner);
          return version;
        });
  }

  /** As {@link #setEphemeral(String, byte[])}, with the text encoded as UTF-8. */
  public int setEphemeral(String path, String text) {
    return setEphemeral(path, bytes(text));
  }

  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Creates a persistent znode and any missing parents.
   *
   * @throws QuorateException {@code NODEEXISTS} if the znode already exists
   */
  public void create(String path, byte[] data) {
    create(path, data, CreateMode.PERSISTENT);
  }

  /**
   * Creates a znode with the given mode, and any missing parents.
   *
   * @return the path of the new znode, which ends with a sequence number if {@code mode} is
   *     sequential
   */
  public String create(String path, byte[] data, CreateMode mode) {
    return create(new EphemeralRegistry.CreateArgs(path, data, mode, Optional.empty()));
  }

  /**
   * As {@link #create(String, byte[], CreateMode)}, with the given ACL instead of the cluster's
   * default. Missing parents get the default ACL.
   */
  public String create(String path, byte[] data, CreateMode mode, List<Acl> acl) {
    return create(
        new EphemeralRegistry.CreateArgs(path, data, mode, Optional.of(List.copyOf(acl))));
  }

  private String create(EphemeralRegistry.CreateArgs createArgs) {
    if (!createArgs.mode().isEphemeral()) {
      return create(createArgs.request());
    }
    return withSession(
        true,
        owner -> {
          String created = create(createArgs.request().headers(owner.headers()));
          onEphemeralCreated(created, createArgs, owner);
          return created;
        });
  }

  private String create(Request request) {
    return cluster
        .execute(request.fencedBy(holder().map(Holding::asFence)))
        .field("path")
        .toString();
  }

  /** Deletes a znode that has no children. */
  public void delete(String path) {
    delete(path, false, Request.of("DELETE", "/znodes"));
  }

  /** Deletes a znode only if its data version matches. */
  public void delete(String path, int version) {
    delete(path, false, Request.of("DELETE", "/znodes").with("version", version));
  }

  /** Atomically deletes a znode and all its descendants. */
  public void deleteTree(String path) {
    delete(path, true, Request.of("DELETE", "/znodes").with("recursive", true));
  }

  private void delete(String path, boolean recursive, Request request) {
    EphemeralRegistry.Deletion deletion = ephemeralRegistry.beginDeletion(path, recursive);
    boolean isDeleted = true;
    try {
      cluster
          .execute(
              request
                  .with("path", ephemeralRegistry.resolve(path))
                  .fencedBy(holder().map(Holding::asFence)))
          .requireNoContent();
    } catch (QuorateException e) {
      isDeleted =
          e.errorCode() == ErrorCode.NONODE || e.outcome() == QuorateException.Outcome.UNKNOWN;
      throw e;
    } finally {
      deletion.finish(isDeleted);
    }
  }

  /** Returns the names of a znode's children, sorted by their UTF-8 bytes. */
  public List<String> children(String path) {
    var names = new ArrayList<String>();
    Optional<Supplier<Request>> next = Optional.of(() -> childrenRequest(path));
    while (next.isPresent()) {
      Supplier<Request> request = next.get();
      Response response = cluster.read(() -> request.get().accept(ErrorCode.GONE));
      if (response.hasError(ErrorCode.GONE)) {
        // The snapshot behind the page token has expired; continue from the latest state.
        next = Optional.of(() -> childrenRequest(path).with("after", names.getLast()));
        continue;
      }
      Map<String, Object> page = response.json();
      names.addAll(Json.strings(page.get("children")));
      next =
          Optional.ofNullable(page.get("next"))
              .map(token -> () -> childrenRequest(path).with("page", token));
    }
    return names;
  }

  private static Request childrenRequest(String path) {
    return viewRequest(path, "children").with("limit", PAGE_SIZE);
  }

  /** Starts building a transaction, which {@link Transaction#commit} applies atomically. */
  public Transaction transaction() {
    return new Transaction(this);
  }
}
