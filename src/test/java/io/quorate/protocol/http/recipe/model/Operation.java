package io.quorate.protocol.http.recipe.model;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.recipe.model.Snapshot.Node;
import io.quorate.state.tree.ZPath;
import java.util.List;
import java.util.Map;

/** A request, and its encodings. JSON has single quotes in place of double quotes. */
sealed interface Operation {
  ZPath path();

  /** Returns the method, the target and any body, separated by spaces. */
  String http();

  default Map<String, String> headers() {
    return Map.of();
  }

  /** Returns the WebSocket frame's fields, except the ID and the path; empty if it has no frame. */
  default String frame() {
    return "";
  }

  /** Whether the operation has the fencing token of an item. */
  default boolean namesLease() {
    return this instanceof Acknowledge || this instanceof Renew;
  }

  /** The paths that the operation names. */
  default List<ZPath> paths() {
    return List.of(path());
  }

  /** An operation that creates a lock node. Its HTTP body may get a {@code ttl}. */
  sealed interface Entry extends Operation {}

  record Acquire(ZPath path, String option) implements Entry {
    boolean isPeriodic() {
      return option.contains("every");
    }

    @Override
    public String http() {
      return "POST /locks%s {%s}".formatted(path, option);
    }

    @Override
    public String frame() {
      return "'op':'lock'," + option;
    }
  }

  /** Always has data: without any, a non-candidate's znode keeps its own ACL. */
  record Join(ZPath path, boolean leads, boolean hasId, String data) implements Entry {
    @Override
    public String http() {
      return "POST /groups%s {%s'leads':%s,'data':'%s'}"
          .formatted(path, hasId ? "'id':'x'," : "", leads, data);
    }

    @Override
    public String frame() {
      return "'op':'group','member':'x','leads':%s,'data':'%s'".formatted(leads, data);
    }
  }

  record Meet(ZPath path) implements Entry {
    @Override
    public String http() {
      return "POST /barriers%s {'parties':2}".formatted(path);
    }

    @Override
    public String frame() {
      return "'op':'barrier','parties':2";
    }
  }

  record Leave(ZPath path, String resource) implements Operation {
    @Override
    public String http() {
      return "DELETE /" + resource + path;
    }
  }

  record Enqueue(ZPath path, String data, String delay) implements Operation {
    @Override
    public String http() {
      return "POST /queues%s?delay=%s %s".formatted(path, delay, data);
    }

    @Override
    public String frame() {
      return "'op':'put','data':'%s'".formatted(data)
          + (delay.equals("0s") ? "" : ",'delay':'" + delay + "'");
    }
  }

  record Take(ZPath path, int count, String lease) implements Operation {
    @Override
    public String http() {
      return "POST /queue-items/take?path=%s&take=%d&lease=%s".formatted(path, count, lease);
    }

    @Override
    public String frame() {
      return "'op':'take','lease':'%s'".formatted(lease);
    }
  }

  record Acknowledge(Node item) implements Operation {
    @Override
    public ZPath path() {
      return item.object();
    }

    @Override
    public String http() {
      return "DELETE /queues%s?item=%s&fence=%s"
          .formatted(path(), item.path().name(), item.fence());
    }

    @Override
    public String frame() {
      return "'op':'done','item':'%s','fence':'%s'".formatted(item.path().name(), item.fence());
    }
  }

  /** A lease of 0 s returns the item. */
  record Renew(Node item, int seconds) implements Operation {
    @Override
    public ZPath path() {
      return item.object();
    }

    @Override
    public String http() {
      return "PUT /queues%s?item=%s&fence=%s&lease=%ds"
          .formatted(path(), item.path().name(), item.fence(), seconds);
    }
  }

  record Configure(ZPath path, int maxAttempts, ZPath dead) implements Operation {
    @Override
    public List<ZPath> paths() {
      return List.of(path, dead);
    }

    @Override
    public String http() {
      return "PUT /queues%s {'maxAttempts':%d,'dead':'%s'}".formatted(path, maxAttempts, dead);
    }
  }

  record Increment(ZPath path) implements Operation {
    @Override
    public String http() {
      return "POST /counters%s {'add':1}".formatted(path);
    }

    @Override
    public String frame() {
      return "'op':'add','add':1";
    }
  }

  /** An operation that replaces a znode's data. */
  sealed interface Write extends Operation {
    String data();
  }

  record SetCounter(ZPath path, String data) implements Write {
    @Override
    public String http() {
      return "PUT /counters%s {'value':%s}".formatted(path, data);
    }
  }

  /** The lifetime is empty, or a query parameter with its separator. */
  record Put(ZPath path, String data, String lifetime) implements Write {
    @Override
    public String http() {
      return "PUT /znodes%s?parents=true%s %s".formatted(path, lifetime, data);
    }
  }

  /** Requests an ACL that excludes the other user. */
  record RestrictedPut(ZPath path, String data) implements Write {
    @Override
    public String http() {
      return new Put(path, data, "&acl=creator").http();
    }
  }

  record FencedPut(ZPath path, String data, Node lockNode) implements Write {
    @Override
    public List<ZPath> paths() {
      return List.of(path, lockNode.object());
    }

    @Override
    public String http() {
      return new Put(path, data, "").http();
    }

    @Override
    public Map<String, String> headers() {
      return Map.of("Quorate-Holding", lockNode.object() + "@" + lockNode.fence());
    }
  }

  record Transact(ZPath path, String data, String verb) implements Write {
    @Override
    public String http() {
      return "POST /txn {'then':[{'%s':'%s','data':'%s'},{'get':'%s'}]}"
          .formatted(verb, path, data, path);
    }
  }

  record CreateChild(ZPath path) implements Operation {
    @Override
    public String http() {
      return "POST /znodes%s?name=n&sequential=true child".formatted(path);
    }
  }

  record Delete(ZPath path, boolean recursive) implements Operation {
    @Override
    public String http() {
      return "DELETE /znodes%s?recursive=%s".formatted(path, recursive);
    }
  }

  record SetAcl(ZPath path, boolean isPrivate) implements Operation {
    @Override
    public String http() {
      return "PUT /acl?recursive=false&path=%s [{%s,'perms':['read','write','create','delete','admin']}]"
          .formatted(
              path, isPrivate ? "'scheme':'auth','id':''" : "'scheme':'world','id':'anyone'");
    }
  }

  record Copy(ZPath path, ZPath to, boolean move) implements Operation {
    ZPath destinationOf(ZPath source) {
      return ZPath.of(to + source.toString().substring(path.toString().length()));
    }

    @Override
    public List<ZPath> paths() {
      return List.of(path, to);
    }

    @Override
    public String http() {
      return "POST /copy {'from':'%s','to':'%s','move':%s}".formatted(path, to, move);
    }
  }

  record Restore(ZPath path, Snapshot past) implements Operation {
    @Override
    public String http() {
      return "POST /restore?allow-wider-access=true {'path':'%s','at':'%s','keepAcls':false}"
          .formatted(path, Json.hex(past.zxid()));
    }
  }

  record Read(ZPath path, String resource) implements Operation {
    @Override
    public String http() {
      return "GET /" + resource + path;
    }
  }

  record ListAll(String resource) implements Operation {
    @Override
    public ZPath path() {
      return Snapshot.ROOT;
    }

    @Override
    public String http() {
      return "GET /" + resource;
    }
  }
}
