package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.exchange.TextOrBase64;
import io.quorate.protocol.http.znode.ZnodeSchemas.Child;
import io.quorate.protocol.http.znode.ZnodeSchemas.StatDocument;
import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.SecretMask;
import io.quorate.server.history.PinnedStates;
import io.quorate.state.Precondition.Etags;
import io.quorate.state.RecipeRole;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Builds the response for each view of a znode: data, text, node, stat, acl, children and tree. */
final class ZnodeViews {
  static final String OCTET_STREAM = "application/octet-stream";
  static final int DEFAULT_PAGE_SIZE = 1_000;
  static final int MAX_PAGE_SIZE = 10_000;

  /** Maximum number of znodes in a tree response. */
  static final int MAX_TREE_ZNODES = 100_000;

  /** Maximum number of levels in a tree response, since many JSON parsers reject deeper nesting. */
  static final int MAX_TREE_LEVELS = 200;

  private ZnodeViews() {}

  /** Adds the ETag, version, modification time and ephemeral owner headers. */
  static Response withDataHeaders(Response response, Znode node) {
    response
        .etag(Etags.data(node))
        .header("Quorate-Version", Integer.toString(node.version()))
        .header("Last-Modified", HttpDate.format(node.mtime()));
    return node.isEphemeral()
        ? response.header("Quorate-Ephemeral-Owner", Json.hex(node.ephemeralOwner()))
        : response;
  }

  /**
   * Returns the raw data, with headers that stop a browser from sniffing its type or executing it.
   */
  static Response data(CallerView view, Znode node) {
    return withDataHeaders(Response.of(200), node)
        .zxid(view.zxid())
        .header("X-Content-Type-Options", "nosniff")
        .header("Content-Security-Policy", "sandbox")
        .bytes(node.data().orElse(Bytes.EMPTY), RecipeZnodes.valueType(node).orElse(OCTET_STREAM));
  }

  /** Returns the data as plain text, regardless of its stored Content-Type. */
  static Response text(CallerView view, ZPath path, Znode node) {
    Bytes data = node.data().orElse(Bytes.EMPTY);
    if (Json.text(data).isEmpty()) {
      throw new Problem(
              406,
              "UNIMPLEMENTED",
              "the value of " + path + " is not valid UTF-8; read it as bytes with GET /znodes")
          .with("path", path.toString())
          .atZxid(view.zxid());
    }
    return data(view, node).bytes(data, "text/plain;charset=UTF-8");
  }

  static Response node(CallerView view, ZPath path, Znode node) {
    return Response.of(200)
        .zxid(view.zxid())
        .json(
            node.dataLength(),
            () -> {
              boolean isMasked = view.isMasked(path, node);
              var data = TextOrBase64.of(isMasked ? null : node.data().orElse(null));
              return new ZnodeSchemas.Node(
                  path.toString(),
                  data.text(),
                  data.base64(),
                  isMasked ? true : null,
                  RecipeZnodes.valueType(node).orElse(null),
                  mode(node),
                  ttlMs(node),
                  StatDocument.of(node.stat()));
            });
  }

  static Response stat(CallerView view, Znode node) {
    return Response.of(200)
        .zxid(view.zxid())
        .json(StatDocument.of(node.stat(), mode(node), ttlMs(node)));
  }

  private static String mode(Znode node) {
    return switch (node.lifetime()) {
      case Lifetime.Persistent persistent -> "persistent";
      case Lifetime.Ttl ttl -> "persistent";
      case Lifetime.Ephemeral ephemeral -> "ephemeral";
      case Lifetime.Container container -> "container";
    };
  }

  private static @Nullable Long ttlMs(Znode node) {
    return node.lifetime() instanceof Lifetime.Ttl ttl ? ttl.ttlMs() : null;
  }

  static Response acl(CallerView view, ZPath path, Znode node) {
    var document = new ZnodeSchemas.AclDocument(Json.acl(view.acl(path, node)), node.aversion());
    return Response.of(200).zxid(view.zxid()).json(document);
  }

  /** A page ends early once its names, data and ACLs total this many bytes. */
  static final int MAX_PAGE_BYTES = 1 << 20;

  /** Estimated JSON size of an ACL entry, excluding its identity. */
  private static final int ACL_ENTRY_BYTES = 75;

  /**
   * One page of a znode's children.
   *
   * @param bytes total size of the names, data and ACLs
   * @param document builds the JSON document on demand, given the token of the next page
   * @param lastName the last name on this page; null if this is the last page
   */
  record Page(
      List<Entry> entries,
      long bytes,
      Function<@Nullable String, Record> document,
      @Nullable String lastName) {}

  /** A child, whose node is null if the caller may not read it, or only names are listed. */
  record Entry(String name, @Nullable Znode node) {}

  /**
   * Reads one page of children.
   *
   * @param after the page starts after this name; null for the first page
   */
  static Page page(
      CallerView view,
      ZPath path,
      Znode node,
      @Nullable String after,
      int limit,
      Set<String> include) {
    CallerView.Children children = view.children(path, after);
    int total = children.total(node);
    var entries = new ArrayList<Entry>();
    String last = null;
    long bytes = 0;
    boolean hasMore = children.next();
    while (hasMore && entries.size() < limit && bytes < MAX_PAGE_BYTES) {
      last = children.name();
      Znode child = include.isEmpty() ? null : children.node();
      bytes += last.length();
      if (child != null) {
        bytes += include.contains("data") ? child.dataLength() : 0;
        // Children may share one large ACL in memory, but the document repeats it for each of them.
        bytes += include.contains("acl") ? aclBytes(view.acl(path.child(last), child)) : 0;
      }
      entries.add(new Entry(last, child));
      hasMore = children.next();
    }
    return new Page(
        entries,
        bytes,
        next -> {
          String zxid = Json.hex(view.zxid());
          if (include.isEmpty()) {
            List<String> names = entries.stream().map(Entry::name).toList();
            return new ZnodeSchemas.Children(path.toString(), zxid, total, names, next);
          }
          var details = new ArrayList<Child>();
          for (Entry entry : entries) {
            details.add(
                describe(view, path.child(entry.name), entry.node, include, Integer.MIN_VALUE));
          }
          return new ZnodeSchemas.ChildDetails(path.toString(), zxid, total, details, next);
        },
        hasMore ? last : null);
  }

  private static long aclBytes(Acl acl) {
    return acl.chars() + (long) ACL_ENTRY_BYTES * acl.entries().size();
  }

  /** Describes a znode without its children. Omits a sequence counter below {@code minSequence}. */
  static Child describe(
      CallerView view, ZPath path, @Nullable Znode node, Set<String> include, int minSequence) {
    if (node == null) {
      return Child.denied(path.name());
    }
    boolean hasData = include.contains("data");
    boolean hasStat = include.contains("stat");
    boolean hasAcl = include.contains("acl");
    boolean isMasked = hasData && view.isMasked(path, node);
    var data = TextOrBase64.of(hasData && !isMasked ? node.data().orElse(null) : null);
    // A listing with ACLs is the source of a transfer, which must keep a recipe's marker.
    Optional<String> contentType = hasAcl ? node.contentType() : RecipeZnodes.valueType(node);
    return new Child(
        path.name(),
        /* code= */ null,
        data.text(),
        data.base64(),
        isMasked ? true : null,
        hasData ? contentType.orElse(null) : null,
        hasData && !hasStat ? node.version() : null,
        hasData && !hasStat ? ViewEtags.data(path, node) : null,
        hasStat ? StatDocument.of(node.stat()) : null,
        hasAcl ? Json.acl(view.acl(path, node)) : null,
        hasAcl ? !view.as(List.of()).mayRead(path, node) : null,
        hasAcl && node.childCreations() >= minSequence ? node.childCreations() : null,
        hasAcl && node.lifetime() instanceof Lifetime.Container ? "container" : null,
        hasAcl && node.lifetime() instanceof Lifetime.Ttl ttl ? ttl.ttlMs() + "ms" : null,
        hasAcl ? RecipeRole.of(path, node).map(RecipeRole::apiName).orElse(null) : null,
        /* children= */ null);
  }

  /**
   * Whether a masked listing of {@code depth} levels below {@code root} would leave a value out.
   */
  static boolean hasSecrets(CallerView view, ZPath root, int depth) {
    CallerView masked = view.masking(SecretMask.ALL);
    if (!view.state().rules().hasSecrets() || !(view.find(root) instanceof Znode top)) {
      return false;
    }
    if (masked.isMasked(root, top)) {
      return true;
    }
    if (depth > 1) {
      return view.anyBelow(
          root,
          (path, node) -> path.depth() - root.depth() <= depth && masked.isMasked(path, node));
    }
    for (var children = view.children(root, null); depth == 1 && children.next(); ) {
      if (children.node() instanceof Znode node
          && masked.isMasked(root.child(children.name()), node)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Streams the subtree as one document while walking it. A znode that the caller may not read
   * shows only its name and {@code NOAUTH}.
   *
   * @param depth number of levels below {@code root} to include
   * @param from the first znode of a page; null for the whole subtree
   * @param include {@code acl} or empty; data and stat are always included
   */
  static Response tree(
      PinnedStates pinnedStates,
      CallerView view,
      ZPath root,
      int depth,
      @Nullable ZPath from,
      Set<String> include) {
    if (from != null && !from.isWithin(root)) {
      throw Problem.badArguments("\"from\" must be " + root + " or a path below it");
    }
    if (from == null && countZnodes(view, root, depth) > MAX_TREE_ZNODES) {
      throw Problem.tooLarge(
              "the subtree has more than "
                  + MAX_TREE_ZNODES
                  + " znodes; use a smaller depth, or add from=PATH to read it in pages",
              MAX_TREE_ZNODES)
          .with("path", root.toString());
    }
    int maxDepth = root.depth() + MAX_TREE_LEVELS;
    if (depth > MAX_TREE_LEVELS && view.anyBelow(root, (path, node) -> path.depth() > maxDepth)) {
      throw Problem.tooLarge(
              "the subtree has more than " + MAX_TREE_LEVELS + " levels; use a smaller depth",
              MAX_TREE_LEVELS)
          .with("path", root.toString());
    }
    return Response.of(200).zxid(view.zxid()).stream(
        "application/json", new TreeDocument(pinnedStates, view, root, depth, from, include));
  }

  private static int countZnodes(CallerView view, ZPath root, int depth) {
    if (depth == Integer.MAX_VALUE) {
      return 1 + view.unfilteredTree().countBelow(root, MAX_TREE_ZNODES);
    }
    int count = 1;
    List<ZPath> level = List.of(root);
    for (int d = 0; d < depth && !level.isEmpty(); d++) {
      var nextLevel = new ArrayList<ZPath>();
      for (ZPath path : level) {
        CallerView.Children children = view.childrenToTransfer(path, null);
        while (children.next()) {
          if (++count > MAX_TREE_ZNODES) {
            return count;
          }
          if (children.node() instanceof Znode child && child.numChildren() > 0) {
            nextLevel.add(path.child(children.name()));
          }
        }
      }
      level = nextLevel;
    }
    return count;
  }
}
