# Not generated. AsyncApiTest checks /watch against the frames of a running member, and CallsDescriptionTest checks /calls.
asyncapi: 3.0.0
info:
  title: Quorate WebSocket
  version: "1"
  description: >-
    Watches, locks, groups, queues, counters and barriers, multiplexed over the WebSocket /watch. Each frame is a text message that contains a
    JSON object, whose op field gives the message type. Client frames are limited to 65,536 characters, and null fields are treated as
    absent. Any request can fail with an error frame. See quorate.yaml for the HTTP API, whose requests the WebSocket /calls
    carries in binary frames.
  license: {name: Apache-2.0, url: "https://www.apache.org/licenses/LICENSE-2.0"}
  contact: {name: Quorate}
defaultContentType: application/json
servers:
  member:
    host: localhost:8080
    protocol: ws
    description: "Any member of the cluster. Use wss if TLS is enabled. Credentials are needed only if an ACL or a policy requires them."
    security:
      - $ref: "#/components/securitySchemes/basic"
      - $ref: "#/components/securitySchemes/bearer"
channels:
  watch:
    address: /watch
    description: "If any query parameter is given, the socket immediately starts that watch, with the id url."
    bindings:
      ws:
        query:
          type: object
          properties:
            path: {type: string, description: "Path of the znode. Defaults to the root."}
            depth: {type: string, enum: ["0", "1", "*"]}
            since: {type: string, description: "Starts after this position: a zxid, or the pos field of an event."}
            cluster: {type: string, description: "The clusterId that since belongs to. Another cluster responds with gone."}
            include: {type: string, enum: [data, node]}
            initial: {type: string, enum: [snapshot]}
        headers:
          type: object
          properties:
            Authorization: {type: string, description: "Basic or Bearer credentials. Browsers cannot set headers and send an authenticate frame instead."}
            Quorate-Session: {type: string, description: "A session token. Browsers cannot set headers and send an attach frame instead."}
    messages:
      # Client to server
      subscribe:
        summary: "Starts a watch. Response: subscribed, followed by event and bookmark frames; or gone. Without since, the error NOAUTH if the path exists and the client may read nothing there."
        payload:
          type: object
          required: [op, id, path]
          properties:
            op: {type: string, const: subscribe}
            id: {$ref: "#/components/schemas/Id"}
            path: {type: string, description: Path of the znode.}
            depth: {type: [string, integer], description: "0 (default): the znode only. 1: the znode and its children. *: the whole subtree."}
            since: {type: string, description: "Starts after this position: a zxid, or the pos field of an event."}
            cluster: {type: string, description: "The clusterId that since belongs to. Another cluster responds with gone."}
            include: {type: array, description: "data: adds the znode's data to each event. node: adds all its fields; requires depth *.", maxItems: 1, items: {type: string, enum: [data, node]}}
            initial: {type: string, description: "Starts with one created event for each existing znode.", enum: [snapshot]}
            window: {type: integer, description: "Flow control: the watch pauses whenever it has sent at least this many bytes."}
      resume:
        summary: "Continues the paused watch with this id. No response."
        payload:
          type: object
          required: [op, id]
          properties:
            op: {type: string, const: resume}
            id: {$ref: "#/components/schemas/Id"}
      progress:
        summary: "Requests a bookmark of the watch with this id, once it has caught up. No other response."
        payload:
          type: object
          required: [op, id]
          properties:
            op: {type: string, const: progress}
            id: {$ref: "#/components/schemas/Id"}
      heartbeat:
        summary: "Renews any session once, like PUT /sessions/{id}, without attaching it. Response: alive."
        payload:
          type: object
          required: [op, token]
          properties:
            op: {type: string, const: heartbeat}
            id: {$ref: "#/components/schemas/Id"}
            token: {type: string, description: "A session token from POST /sessions."}
      unsubscribe:
        summary: "Cancels the watch with this id. Response: unsubscribed."
        payload:
          type: object
          required: [op, id]
          properties:
            op: {type: string, const: unsubscribe}
            id: {$ref: "#/components/schemas/Id"}
      ping:
        summary: "Syncs the socket's watches. Response: pong, sent after every event up to its zxid."
        payload:
          type: object
          required: [op]
          properties:
            op: {type: string, const: ping}
            id: {$ref: "#/components/schemas/Id"}
      authenticate:
        summary: "Adds credentials, which apply to later requests. Response: authenticated."
        payload:
          type: object
          required: [op, authorization]
          properties:
            op: {type: string, const: authenticate}
            id: {$ref: "#/components/schemas/Id"}
            authorization: {type: string, description: "The same format as the Authorization header."}
      attach:
        summary: "Attaches a session, and keeps it alive while the socket is open. Response: attached."
        payload:
          type: object
          required: [op, token]
          properties:
            op: {type: string, const: attach}
            id: {$ref: "#/components/schemas/Id"}
            token: {type: string, description: "A session token from POST /sessions."}
      lock:
        summary: "Acquires a lock, waiting if necessary. Requires a session. Response: held, possibly followed later by lost."
        payload:
          type: object
          required: [op, id, path]
          properties:
            op: {type: string, const: lock}
            id: {$ref: "#/components/schemas/Id"}
            path: {type: string, description: Path of the znode.}
            owner: {type: string, description: "Name of the holder, shown to other clients."}
            mode: {type: string, enum: [exclusive, shared, write]}
            permits: {type: integer, description: "Number of permits. More than 1 makes the lock a semaphore."}
            every: {type: string, description: "Grants the lock at most once in this period. A duration with a unit, such as 30s."}
            warnings: {$ref: "#/components/schemas/Warnings"}
      group:
        summary: "Joins a group and its leader election. Requires a session. Response: leads or leader, on every leader change."
        payload:
          type: object
          required: [op, id, path]
          properties:
            op: {type: string, const: group}
            id: {$ref: "#/components/schemas/Id"}
            path: {type: string, description: Path of the znode.}
            member: {type: string, description: "This client's name in the group."}
            data: {type: string, description: "Metadata that the other group members can read, such as an address."}
            leads: {type: boolean, description: "Whether this client is a candidate for leader. Defaults to true."}
      release:
        summary: "Releases the lock, leaves the group or cancels the request with this id. A cancelled take counts as no attempt. Response: released. After an error, it can be repeated until the id is reused."
        payload:
          type: object
          required: [op, id]
          properties:
            op: {type: string, const: release}
            id: {$ref: "#/components/schemas/Id"}
      put:
        summary: "Adds an item to a queue. Response: added."
        payload:
          type: object
          required: [op, id, path]
          properties:
            op: {type: string, const: put}
            id: {$ref: "#/components/schemas/Id"}
            path: {type: string, description: Path of the znode.}
            data: {type: string, description: "The data, if it is valid UTF-8."}
            dataBase64: {type: string, description: "The data in Base64; replaces the data field."}
            priority: {type: integer, description: "From 0 (highest) to 9. Defaults to 5."}
            delay: {type: string, description: "Delay before the item can be taken. A duration with a unit, such as 30s."}
            warnings: {$ref: "#/components/schemas/Warnings"}
      take:
        summary: "Takes an item from a queue under a lease, waiting if necessary. Response: item."
        payload:
          type: object
          required: [op, id, path]
          properties:
            op: {type: string, const: take}
            id: {$ref: "#/components/schemas/Id"}
            path: {type: string, description: Path of the znode.}
            lease: {type: string, description: "Length of the lease. A duration with a unit, such as 30s."}
            warnings: {$ref: "#/components/schemas/Warnings"}
      doneRequest:
        summary: "Acknowledges a leased item, which deletes it. Response: done."
        payload:
          type: object
          required: [op, id, path, item, fence]
          properties:
            op: {type: string, const: done}
            id: {$ref: "#/components/schemas/Id"}
            path: {type: string, description: Path of the znode.}
            item: {type: string}
            fence: {type: string, description: "Fencing token, such as 0x2a."}
      add:
        summary: "Atomically adds to a counter. Response: counted."
        payload:
          type: object
          required: [op, id, path, add]
          properties:
            op: {type: string, const: add}
            id: {$ref: "#/components/schemas/Id"}
            path: {type: string, description: Path of the znode.}
            add: {type: integer, description: "The amount to add; may be negative."}
      barrier:
        summary: "Waits at a barrier. Requires a session. Response: passed."
        payload:
          type: object
          required: [op, id, path, parties]
          properties:
            op: {type: string, const: barrier}
            id: {$ref: "#/components/schemas/Id"}
            path: {type: string, description: Path of the znode.}
            parties: {type: integer, description: "Number of parties that must arrive before the barrier opens."}
      # Server to client
      subscribed:
        summary: "The watch is active and delivers every event after zxid."
        payload:
          type: object
          required: [op, id, zxid]
          properties:
            op: {type: string, const: subscribed}
            clusterId: {type: string, description: "The cluster to which positions belong."}
            access: {type: string, description: "Differs between 2 subscriptions of a watch if the read access does."}
            id: {$ref: "#/components/schemas/Id"}
            zxid: {type: string, description: "A zxid, such as 0x2a."}
            window: {type: integer, description: "The window of the request, if it had one."}
      paused:
        summary: "The watch has used its window, and sends nothing until resume. A ping waits for it."
        payload:
          type: object
          required: [op, id]
          properties:
            op: {type: string, const: paused}
            id: {$ref: "#/components/schemas/Id"}
      alive:
        summary: "The session was renewed."
        payload:
          type: object
          required: [op]
          properties:
            op: {type: string, const: alive}
            id: {$ref: "#/components/schemas/Id"}
            ephemerals: {type: array, description: "Paths of the session's ephemeral znodes. Absent if they exceed 4,096 characters in total.", items: {type: string}}
      event:
        summary: "A znode was created, changed or deleted, or its children or ACL changed."
        payload:
          type: object
          required: [op, id, event, path, zxid, pos, version, etag]
          properties:
            op: {type: string, const: event}
            id: {$ref: "#/components/schemas/Id"}
            event: {type: string, enum: [created, changed, deleted, children, acl]}
            path: {type: string, description: Path of the znode.}
            zxid: {type: string, description: "A zxid, such as 0x2a."}
            pos: {type: string, description: "Unique position of the event. Pass it as since to resume the watch."}
            version: {type: integer}
            etag: {type: string}
            initial: {type: boolean, description: "True for the events of the initial snapshot."}
            more: {type: boolean, description: "True if further events of the same transaction may follow."}
            data: {type: string, description: "The data, if it is valid UTF-8."}
            dataBase64: {type: string, description: "The data in Base64; replaces the data field."}
            contentType: {type: string}
            acl: {type: array, description: "The znode's ACL. Like the following fields, sent only with include node.", items: {type: object, properties: {scheme: {type: string}, id: {type: string}, perms: {type: array, items: {type: string}}}}}
            ownAcl: {type: array, description: "The stored ACL of a queue item or lock node, if its queue or lock gives it another.", items: {type: object, properties: {scheme: {type: string}, id: {type: string}, perms: {type: array, items: {type: string}}}}}
            mode: {type: string, enum: [persistent, ephemeral, container]}
            ttlMs: {type: integer}
            children: {type: integer, description: Number of children.}
            creations: {type: integer, description: "Sequence number of the next sequential child."}
      bookmark:
        summary: "Progress notification: every event up to pos has been sent. Sent every 10 seconds, after the initial snapshot, on request, and to end a transaction whose last event had more."
        payload:
          type: object
          required: [op, id, pos]
          properties:
            op: {type: string, const: bookmark}
            reload: {type: boolean, description: "True if the read access has changed, so that a cache needs a new snapshot."}
            aclsOnly: {type: boolean, description: "True with reload if only the effective ACLs of queue items or lock nodes have changed. Sent only with include node."}
            stale: {type: boolean, description: "True if the member has not been caught up for 10 seconds."}
            id: {$ref: "#/components/schemas/Id"}
            pos: {type: string}
      lagging:
        summary: "The watch was cancelled because the client fell behind the retained event history."
        payload:
          type: object
          required: [op, id, resume, sent]
          properties:
            op: {type: string, const: lagging}
            id: {$ref: "#/components/schemas/Id"}
            resume: {type: string, description: "The oldest position that a new watch can start from. It skips the lost events."}
            sent: {type: string, description: "Every event up to this position has been sent. Resume here, and load a new snapshot if it is gone."}
      gone:
        summary: "The watch was not started because the since position is not in the event history."
        payload:
          type: object
          required: [op, id, oldest]
          properties:
            op: {type: string, const: gone}
            clusterId: {type: string}
            id: {$ref: "#/components/schemas/Id"}
            oldest: {type: string, description: "The oldest position that a new watch can start from."}
      unsubscribed:
        summary: "The watch was cancelled. No further events are sent with this id."
        payload:
          type: object
          required: [op, id]
          properties:
            op: {type: string, const: unsubscribed}
            id: {$ref: "#/components/schemas/Id"}
      pong:
        summary: "Every event up to zxid has been sent."
        payload:
          type: object
          required: [op, zxid]
          properties:
            op: {type: string, const: pong}
            id: {$ref: "#/components/schemas/Id"}
            zxid: {type: string, description: "A zxid, such as 0x2a."}
      authenticated:
        summary: "The credentials were accepted."
        payload:
          type: object
          required: [op]
          properties:
            op: {type: string, const: authenticated}
            id: {$ref: "#/components/schemas/Id"}
      attached:
        summary: "The session is attached and stays alive while the socket is open."
        payload:
          type: object
          required: [op, session, timeoutMs]
          properties:
            op: {type: string, const: attached}
            id: {$ref: "#/components/schemas/Id"}
            session: {type: string, description: "The session ID."}
            timeoutMs: {type: integer}
      error:
        summary: "A request failed. An error without an id means that the frame was malformed or the session expired."
        payload:
          type: object
          required: [op, status, code, detail]
          properties:
            op: {type: string, const: error}
            id: {$ref: "#/components/schemas/Id"}
            status: {type: integer, description: "The equivalent HTTP status code."}
            code: {type: string, description: "Error code, as in the HTTP API, such as NONODE."}
            detail: {type: string}
      held:
        summary: "The lock was acquired."
        payload:
          type: object
          required: [op, id, path, place, fence]
          properties:
            op: {type: string, const: held}
            id: {$ref: "#/components/schemas/Id"}
            path: {type: string, description: Path of the znode.}
            place: {type: string, description: Name of the lock node.}
            fence: {type: string, description: "Fencing token, such as 0x2a."}
      lost:
        summary: "The lock or the group membership was lost."
        payload:
          type: object
          required: [op, id]
          properties:
            op: {type: string, const: lost}
            id: {$ref: "#/components/schemas/Id"}
      released:
        summary: "The lock was released, the group was left, or the request was cancelled."
        payload:
          type: object
          required: [op, id]
          properties:
            op: {type: string, const: released}
            id: {$ref: "#/components/schemas/Id"}
      leads:
        summary: This client is the leader of the group.
        payload:
          type: object
          required: [op, id, fence]
          properties:
            op: {type: string, const: leads}
            id: {$ref: "#/components/schemas/Id"}
            fence: {type: string, description: "Fencing token, such as 0x2a."}
      leader:
        summary: "Another client is the leader of the group, or there is no leader."
        payload:
          type: object
          required: [op, id, leader]
          properties:
            op: {type: string, const: leader}
            id: {$ref: "#/components/schemas/Id"}
            leader: {type: [object, "null"], properties: {id: {type: string}, data: {type: string}, fence: {type: string, description: "Fencing token, such as 0x2a."}}}
      added:
        summary: "The item was added to the queue."
        payload:
          type: object
          required: [op, id, item]
          properties:
            op: {type: string, const: added}
            id: {$ref: "#/components/schemas/Id"}
            item: {type: string}
      item:
        summary: "An item was leased to this client."
        payload:
          type: object
          required: [op, id, item, fence, attempt]
          properties:
            op: {type: string, const: item}
            id: {$ref: "#/components/schemas/Id"}
            item: {type: string}
            fence: {type: string, description: "Fencing token, such as 0x2a."}
            attempt: {type: integer, description: "Delivery count: how many times the item has been taken."}
            data: {type: string, description: "The data, if it is valid UTF-8."}
            dataBase64: {type: string, description: "The data in Base64; replaces the data field."}
            contentType: {type: string}
      done:
        summary: "The item was acknowledged and deleted."
        payload:
          type: object
          required: [op, id]
          properties:
            op: {type: string, const: done}
            id: {$ref: "#/components/schemas/Id"}
      counted:
        summary: "The counter was updated."
        payload:
          type: object
          required: [op, id, value, previous]
          properties:
            op: {type: string, const: counted}
            id: {$ref: "#/components/schemas/Id"}
            value: {type: integer}
            previous: {type: integer}
      passed:
        summary: "All parties have arrived at the barrier."
        payload:
          type: object
          required: [op, id]
          properties:
            op: {type: string, const: passed}
            id: {$ref: "#/components/schemas/Id"}
  calls:
    address: /calls
    description: >-
      Concurrent, unordered requests of the HTTP API. Each frame is binary and holds one or more whole records; the messages below are
      the kinds of records. A record has its kind (1 byte), the ID that the client chose (4 bytes), the length of its head (2 bytes) and
      that of its body (4 bytes), all unsigned and big-endian, then the head, then the body. A head is ISO-8859-1 text whose lines are
      separated by a line feed. A call's head is limited to 16 KB and its body to 64 KB. docs/using/calls.md lists the routes.
      A member that is short of connections closes an idle socket with code 4000; no call without a response has then started.
    bindings:
      ws:
        headers:
          type: object
          properties:
            Authorization: {type: string, description: "Basic or Bearer credentials for the calls that have none of their own."}
    messages:
      call:
        summary: "Kind 1. A request. The head has the method, a space and the percent-encoded target, then one Name: value line per header."
        contentType: application/octet-stream
        payload: {type: string, format: binary}
      cancel:
        summary: "Kind 2. Cancels the call with this ID, which still gets a response. No head or body."
        contentType: application/octet-stream
        payload: {type: string, format: binary}
      ping:
        summary: "Kind 3. Requests a pong. No head or body."
        contentType: application/octet-stream
        payload: {type: string, format: binary}
      response:
        summary: "Kind 4. Ends a call. The head has the status, then one Name: value line per header. The body follows those of the earlier parts."
        contentType: application/octet-stream
        payload: {type: string, format: binary}
      part:
        summary: "Kind 5. Up to 32 KB of a response body, ahead of the response. No head."
        contentType: application/octet-stream
        payload: {type: string, format: binary}
      reset:
        summary: "Kind 6. Discards the parts of this call; an error response follows. No head or body."
        contentType: application/octet-stream
        payload: {type: string, format: binary}
      pong:
        summary: "Kind 7. The response to the ping with this ID. No head or body."
        contentType: application/octet-stream
        payload: {type: string, format: binary}
operations:
  receiveRequests:
    action: receive
    summary: Frames that a member receives from its client.
    channel: {$ref: "#/channels/watch"}
    messages:
      - $ref: "#/channels/watch/messages/subscribe"
      - $ref: "#/channels/watch/messages/unsubscribe"
      - $ref: "#/channels/watch/messages/resume"
      - $ref: "#/channels/watch/messages/progress"
      - $ref: "#/channels/watch/messages/heartbeat"
      - $ref: "#/channels/watch/messages/ping"
      - $ref: "#/channels/watch/messages/authenticate"
      - $ref: "#/channels/watch/messages/attach"
      - $ref: "#/channels/watch/messages/lock"
      - $ref: "#/channels/watch/messages/group"
      - $ref: "#/channels/watch/messages/release"
      - $ref: "#/channels/watch/messages/put"
      - $ref: "#/channels/watch/messages/take"
      - $ref: "#/channels/watch/messages/doneRequest"
      - $ref: "#/channels/watch/messages/add"
      - $ref: "#/channels/watch/messages/barrier"
  sendResponses:
    action: send
    summary: Frames that a member sends to its client.
    channel: {$ref: "#/channels/watch"}
    messages:
      - $ref: "#/channels/watch/messages/subscribed"
      - $ref: "#/channels/watch/messages/paused"
      - $ref: "#/channels/watch/messages/alive"
      - $ref: "#/channels/watch/messages/event"
      - $ref: "#/channels/watch/messages/bookmark"
      - $ref: "#/channels/watch/messages/lagging"
      - $ref: "#/channels/watch/messages/gone"
      - $ref: "#/channels/watch/messages/unsubscribed"
      - $ref: "#/channels/watch/messages/pong"
      - $ref: "#/channels/watch/messages/authenticated"
      - $ref: "#/channels/watch/messages/attached"
      - $ref: "#/channels/watch/messages/error"
      - $ref: "#/channels/watch/messages/held"
      - $ref: "#/channels/watch/messages/lost"
      - $ref: "#/channels/watch/messages/released"
      - $ref: "#/channels/watch/messages/leads"
      - $ref: "#/channels/watch/messages/leader"
      - $ref: "#/channels/watch/messages/added"
      - $ref: "#/channels/watch/messages/item"
      - $ref: "#/channels/watch/messages/done"
      - $ref: "#/channels/watch/messages/counted"
      - $ref: "#/channels/watch/messages/passed"
  receiveCalls:
    action: receive
    summary: Records that a member receives on /calls.
    channel: {$ref: "#/channels/calls"}
    messages:
      - $ref: "#/channels/calls/messages/call"
      - $ref: "#/channels/calls/messages/cancel"
      - $ref: "#/channels/calls/messages/ping"
  sendCallResponses:
    action: send
    summary: Records that a member sends on /calls.
    channel: {$ref: "#/channels/calls"}
    messages:
      - $ref: "#/channels/calls/messages/response"
      - $ref: "#/channels/calls/messages/part"
      - $ref: "#/channels/calls/messages/reset"
      - $ref: "#/channels/calls/messages/pong"
components:
  securitySchemes:
    basic: {type: http, scheme: basic}
    bearer: {type: http, scheme: bearer}
  schemas:
    Id: {type: string, description: "Request ID, chosen by the client. Every frame that belongs to the request echoes it. It can be reused once the request's last frame has arrived.", maxLength: 200}
    Warnings: {type: boolean, description: "Has no effect."}
