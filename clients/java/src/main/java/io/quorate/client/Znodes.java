package io.quorate.client;

import io.quorate.client.internal.retry.Errors;
import io.quorate.client.internal.retry.Request;
import io.quorate.client.internal.retry.Response;
import io.quorate.client.internal.session.ClusterClient;
import io.quorate.client.internal.session.Session;
import io.quorate.client.internal.support.Json;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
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
  static final int PAGE_SIZE = 10_000;

  /** The order in which members list names. */
  static final Comparator<String> NAME_ORDER =
      Comparator.comparing(Znodes::bytes, Arrays::compareUnsigned);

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

  abstract void onTakenOver(String path, ZnodeValue value, Response response, Session owner);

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
    Response response = cluster.read(() -> dataRequest(path).accept(ErrorCode.NONODE));
    return response.hasError(ErrorCode.NONODE)
        ? Optional.empty()
        : Optional.of(Znode.fromResponse(path, response));
  }

  static Request dataRequest(String path) {
    return Request.of("GET", "/znodes").with("path", path);
  }

  /**
   * Reads the children of a znode from one snapshot, also through a failover.
   *
   * @return the children by name, sorted by their UTF-8 bytes
   * @throws QuorateException {@code NONODE} if the znode does not exist, or {@code NOAUTH} if the
   *     client may not read it or a child
   */
  public Map<String, Znode> list(String path) {
    return SnapshotReads.list(cluster, path);
  }

  /**
   * Reads up to 100,000 znodes from one snapshot.
   *
   * @return the znodes by path, in the given order, without absent ones
   * @throws QuorateException {@code NOAUTH} if the client may not read one of them
   */
  public Map<String, Znode> getAll(Collection<String> paths) {
    return SnapshotReads.getAll(cluster, List.copyOf(paths));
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
   * @throws QuorateException {@code LOCKOUT} if this client would lose the ADMIN permission, and
   *     {@code WIDERACCESS} if a client that loses READ or WRITE would keep it on a znode below
   */
  public void setAcl(String path, List<Acl> acl) {
    setAcl(path, acl, Request.of("PUT", "/znodes"));
  }

  /**
   * Replaces the ACL of a znode with children.
   *
   * @param recursive whether each znode below loses what {@code acl} does not grant
   */
  public void setAcl(String path, List<Acl> acl, boolean recursive) {
    setAcl(path, acl, Request.of("PUT", "/znodes").with("recursive", recursive));
  }

  /** Combines {@link #setAcl(String, List, int)} and {@link #setAcl(String, List, boolean)}. */
  public void setAcl(String path, List<Acl> acl, int aversion, boolean recursive) {
    setAcl(
        path,
        acl,
        Request.of("PUT", "/znodes").with("version", aversion).with("recursive", recursive));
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

  static int version(Response response) {
    return Integer.parseInt(response.header("Quorate-Version"));
  }

  /**
   * Replaces the data of a znode, creating the znode and any missing parents if necessary. An
   * existing znode keeps its lifetime.
   *
   * @return the new data version
   */
  public int set(String path, ZnodeValue value) {
    return version(ephemeralRegistry.put(cluster, path, value, request -> write(request, value)));
  }

  /** As {@link #set(String, ZnodeValue)}, without a content type. */
  public int set(String path, byte[] data) {
    return set(path, ZnodeValue.untyped(data));
  }

  /** As {@link #set(String, ZnodeValue)}, with UTF-8 text and no content type. */
  public int set(String path, String text) {
    return set(path, ZnodeValue.untyped(text));
  }

  /**
   * Replaces the data only if the znode's data version matches (compare-and-set). A re-created
   * znode starts at version 0 again; {@link #update} is safe against that.
   *
   * @return the new data version
   * @throws QuorateException {@code BADVERSION} if the version does not match
   */
  public int set(String path, ZnodeValue value, int version) {
    var request =
        Request.of("PUT", "/znodes")
            .with("path", ephemeralRegistry.resolve(path))
            .with("version", version);
    Response response = write(request, value);
    int newVersion = version(response);
    ephemeralRegistry.onDataChanged(path, value, response);
    return newVersion;
  }

  /** As {@link #set(String, ZnodeValue, int)}, without a content type. */
  public int set(String path, byte[] data, int version) {
    return set(path, ZnodeValue.untyped(data), version);
  }

  /** As {@link #set(String, ZnodeValue, int)}, with UTF-8 text and no content type. */
  public int set(String path, String text, int version) {
    return set(path, ZnodeValue.untyped(text), version);
  }

  private Response write(Request request, ZnodeValue value) {
    return cluster.execute(value.addTo(request.fencedBy(holder().map(Holding::asFence))));
  }

  /**
   * Atomically replaces the data of a znode with a function of it. If another write comes first,
   * even a delete and re-create, the function is called again, so it should have no side effects.
   * What it throws propagates, and nothing is written. The updates of one client for one path run
   * one at a time.
   *
   * @param function returns a {@code String} or {@code byte[]}, which keeps the content type, or a
   *     {@link ZnodeValue}
   * @return the new znode
   * @throws QuorateException {@code NONODE} if the znode does not exist, {@code BADVERSION} if
   *     other writes came first until the timeout, or {@code TIMEOUT} if the function returned
   *     after it, or earlier updates lasted until then
   */
  public Znode update(String path, Function<Znode, ?> function) {
    return new ZnodeUpdate(this, path, function).execute();
  }

  /**
   * Writes a znode and makes it {@link CreateMode#EPHEMERAL}, whether or not it exists. Use it to
   * register a service: after a restart, it takes the znode over from the previous session.
   *
   * @return the new data version
   */
  public int setEphemeral(String path, ZnodeValue value) {
    return withSession(
        true,
        owner -> {
          String currentPath = ephemeralRegistry.resolve(path);
          Request request =
              Request.of("PUT", "/znodes")
                  .with("path", currentPath)
                  .with("parents", true)
                  .with("mode", CreateMode.EPHEMERAL.lifetime)
                  .headers(owner.headers());
          Response response = write(request, value);
          int version = version(response);
          onTakenOver(currentPath, value, response, owner);
          return version;
        });
  }

  /** As {@link #setEphemeral(String, ZnodeValue)}, without a content type. */
  public int setEphemeral(String path, byte[] data) {
    return setEphemeral(path, ZnodeValue.untyped(data));
  }

  /** As {@link #setEphemeral(String, ZnodeValue)}, with UTF-8 text and no content type. */
  public int setEphemeral(String path, String text) {
    return setEphemeral(path, ZnodeValue.untyped(text));
  }

  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Creates a persistent znode and any missing parents.
   *
   * @throws QuorateException {@code NODEEXISTS} if the znode already exists
   */
  public void create(String path, ZnodeValue value) {
    create(path, value, CreateMode.PERSISTENT);
  }

  /** As {@link #create(String, ZnodeValue)}, without a content type. */
  public void create(String path, byte[] data) {
    create(path, ZnodeValue.untyped(data));
  }

  /** As {@link #create(String, ZnodeValue)}, with UTF-8 text and no content type. */
  public void create(String path, String text) {
    create(path, ZnodeValue.untyped(text));
  }

  /**
   * Creates a znode with the given mode, and any missing parents.
   *
   * @return the path of the new znode, which ends with a sequence number if {@code mode} is
   *     sequential
   */
  public String create(String path, ZnodeValue value, CreateMode mode) {
    return create(new EphemeralRegistry.CreateArgs(path, value, mode, Optional.empty()));
  }

  /** As {@link #create(String, ZnodeValue, CreateMode)}, without a content type. */
  public String create(String path, byte[] data, CreateMode mode) {
    return create(path, ZnodeValue.untyped(data), mode);
  }

  /** As {@link #create(String, ZnodeValue, CreateMode)}, with UTF-8 text and no content type. */
  public String create(String path, String text, CreateMode mode) {
    return create(path, ZnodeValue.untyped(text), mode);
  }

  /**
   * As {@link #create(String, ZnodeValue, CreateMode)}, with the given ACL instead of the cluster's
   * default. Missing parents get the default ACL.
   */
  public String create(String path, ZnodeValue value, CreateMode mode, List<Acl> acl) {
    return create(
        new EphemeralRegistry.CreateArgs(path, value, mode, Optional.of(List.copyOf(acl))));
  }

  /** As {@link #create(String, ZnodeValue, CreateMode, List)}, without a content type. */
  public String create(String path, byte[] data, CreateMode mode, List<Acl> acl) {
    return create(path, ZnodeValue.untyped(data), mode, acl);
  }

  /**
   * As {@link #create(String, ZnodeValue, CreateMode, List)}, with UTF-8 text and no content type.
   */
  public String create(String path, String text, CreateMode mode, List<Acl> acl) {
    return create(path, ZnodeValue.untyped(text), mode, acl);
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

  static Request childrenRequest(String path) {
    return viewRequest(path, "children").with("limit", PAGE_SIZE);
  }

  /** Starts building a transaction, which {@link Transaction#execute} applies atomically. */
  public Transaction transaction() {
    return new Transaction(this);
  }
}
