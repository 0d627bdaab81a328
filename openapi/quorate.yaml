openapi: 3.1.0
info:
  title: Quorate
  description: "Quorate is a Raft-based coordination service with ZooKeeper's data\
    \ model, a tree of znodes. To get started, write a value with PUT /text and read\
    \ it with GET /text. /znodes/app/config and /znodes?path=/app/config refer to\
    \ the same znode."
  license:
    name: Apache-2.0
    identifier: Apache-2.0
  version: "1"
servers:
- url: /
  description: Generated server url
security:
- {}
- basic: []
- bearer: []
- session: []
tags:
- name: znodes
  description: "Create, read, update, delete and list znodes."
- name: watches
  description: Stream changes as server-sent events or over a WebSocket.
- name: transactions
  description: Apply several conditional operations atomically.
- name: sessions
  description: "Sessions own ephemeral znodes, locks and group memberships."
- name: locks
  description: "Exclusive locks, shared locks and semaphores, with fencing tokens."
- name: groups
  description: Group membership and leader election.
- name: services
  description: "Service discovery: register, drain and look up instances."
- name: queues
  description: Work queues that lease each item to one worker at a time.
- name: counters
  description: Atomic 64-bit counters.
- name: barriers
  description: Wait until a number of parties have arrived.
- name: history
  description: Compare and restore earlier states.
- name: queries
  description: Read-only SQL queries over a consistent snapshot.
- name: keys
  description: "The etcd key-value store, over HTTP."
- name: policies
  description: "Access policies for subtrees, and identities."
- name: rules
  description: "Schemas, secrets and kept versions for subtrees and key prefixes."
- name: setup
  description: "Plan, apply and export the policies, rules and queues of subtrees."
- name: cluster
  description: "Membership, settings, backups and mirroring."
- name: diagnostics
  description: "Health and metrics of a member, for operators."
- name: migration
  description: Migrate from or to ZooKeeper.
paths:
  /znodes:
    get:
      tags:
      - znodes
      summary: Read the value of a znode as bytes
      description: "Returns the value with the Content-Type that it was stored with.\
        \ To wait for a change, send its ETag in If-None-Match, with Prefer: wait=30.\
        \ The ETag \"0x0\" stands for a znode that does not exist. Add ?view=children\
        \ to list the children instead; the views node, stat, tree, acl, history and\
        \ text likewise respond as the route of that name does."
      operationId: read
      parameters:
      - name: path
        in: query
        description: Path of the znode. Defaults to the root.
        schema:
          type: string
        example: /app
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: at
        in: query
        description: "Reads the state as of this zxid, which must be within the retained\
          \ history."
        schema:
          type: string
      - name: reveal
        in: query
        description: "For a secret: true audits the read, and false rejects it."
        schema:
          type: boolean
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: The value.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
            Quorate-Version:
              $ref: "#/components/headers/Quorate-Version"
            Last-Modified:
              $ref: "#/components/headers/Last-Modified"
            Quorate-Ephemeral-Owner:
              $ref: "#/components/headers/Quorate-Ephemeral-Owner"
          content:
            application/octet-stream:
              schema:
                type: string
                format: binary
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
            Quorate-Version:
              $ref: "#/components/headers/Quorate-Version"
            Last-Modified:
              $ref: "#/components/headers/Last-Modified"
            Quorate-Ephemeral-Owner:
              $ref: "#/components/headers/Quorate-Ephemeral-Owner"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    put:
      tags:
      - znodes
      summary: Create or replace a znode with a binary value
      description: "Stores the request body as the value of the znode, and creates\
        \ the znode if it is missing. Its parent must exist unless parents is true.\
        \ With ?view=acl, it replaces the ACL instead, like PUT /acl."
      operationId: put
      parameters:
      - name: path
        in: query
        description: Path of the znode. Defaults to the root.
        schema:
          type: string
        example: /app
      - name: If-None-Match
        in: header
        description: '* creates the znode only if it does not exist.'
        schema:
          type: string
      - name: mode
        in: query
        description: "An ephemeral znode is deleted when its session expires or is\
          \ closed, and a container some time after its last child. PUT also gives\
          \ an existing znode this mode, by deleting and creating it in one step.\
          \ Without mode and ttl, a new znode is persistent and an existing one keeps\
          \ its lifetime."
        schema:
          type: string
          enum:
          - persistent
          - ephemeral
          - container
      - name: ttl
        in: query
        description: "TTL of a persistent znode, such as 30s. The znode is deleted\
          \ once it has no children and its data has not been set for this long. PUT\
          \ also sets it on an existing znode."
        schema:
          type: string
      - name: parents
        in: query
        description: Also creates missing parent znodes.
        schema:
          type: boolean
      - name: acl
        in: query
        description: "ACL of a new znode: a JSON list, or creator to grant all permissions\
          \ to the caller's authenticated identities. The default ACL is creator if\
          \ quorate.default-acl=creator. Otherwise it is that of the znode's folder\
          \ if that restricts reading, else open. Missing parents get the default\
          \ ACL, except that others cannot delete a restricted persistent znode through\
          \ its new parent. A PUT fails with 409 WIDERACCESS if more clients can read\
          \ the existing znode."
        schema:
          type: string
      - name: allow-wider-access
        in: query
        description: "Allows clients to gain read access: true, or a comma-separated\
          \ list of the identities that may gain, such as group:live. Otherwise such\
          \ a request fails with 409 WIDERACCESS, also as a dry run."
        schema:
          type: string
      - name: version
        in: query
        description: "Expected version of the znode, as in ZooKeeper. -1 matches any\
          \ version."
        schema:
          type: integer
      - name: If-Match
        in: header
        description: "Expected ETags: the znode must have one of them. * matches any."
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: "Makes retries safe: a request that is retried with the same\
          \ key is applied once, and the original response is replayed."
        schema:
          type: string
      - name: Quorate-Holding
        in: header
        description: "The path and fence from POST /locks, such as /report@0x2a. The\
          \ write fails with 412 FENCED unless the lock is still held when the write\
          \ is applied."
        schema:
          type: string
      requestBody:
        description: "Stored byte for byte, together with the request's Content-Type."
        content:
          application/octet-stream:
            schema:
              type: string
              format: binary
      responses:
        "200":
          description: The znode was replaced.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Version:
              $ref: "#/components/headers/Quorate-Version"
            Last-Modified:
              $ref: "#/components/headers/Last-Modified"
            Quorate-Ephemeral-Owner:
              $ref: "#/components/headers/Quorate-Ephemeral-Owner"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Written"
              examples:
                written:
                  description: written
                  value:
                    path: /app/config
                    zxid: "0x2a"
                    stat:
                      czxid: 41
                      mzxid: 42
                      ctime: 1767225600000
                      mtime: 1767225660000
                      version: 1
                      cversion: 0
                      aversion: 0
                      ephemeralOwner: 0
                      dataLength: 5
                      numChildren: 0
                      pzxid: 41
        "201":
          description: The znode was created; the Location header contains its URL.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Version:
              $ref: "#/components/headers/Quorate-Version"
            Last-Modified:
              $ref: "#/components/headers/Last-Modified"
            Quorate-Ephemeral-Owner:
              $ref: "#/components/headers/Quorate-Ephemeral-Owner"
            Location:
              $ref: "#/components/headers/Location"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Written"
              examples:
                written:
                  description: written
                  value:
                    path: /app/config
                    zxid: "0x2a"
                    stat:
                      czxid: 41
                      mzxid: 42
                      ctime: 1767225600000
                      mtime: 1767225660000
                      version: 1
                      cversion: 0
                      aversion: 0
                      ephemeralOwner: 0
                      dataLength: 5
                      numChildren: 0
                      pzxid: 41
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    post:
      tags:
      - znodes
      summary: Create a child of a znode
      description: "Creates a znode below the given path, with the request body as\
        \ its value, and never replaces one. With sequential=true, each request gets\
        \ a new name, which the response contains."
      operationId: create
      parameters:
      - name: path
        in: query
        description: Path of the znode. Defaults to the root.
        schema:
          type: string
        example: /app
      - name: name
        in: query
        description: Name of the child; may be empty with sequential=true.
        schema:
          type: string
        example: lock-
      - name: sequential
        in: query
        description: Appends a 10-digit sequence number to the name.
        schema:
          type: boolean
      - name: mode
        in: query
        description: "An ephemeral znode is deleted when its session expires or is\
          \ closed, and a container some time after its last child. PUT also gives\
          \ an existing znode this mode, by deleting and creating it in one step.\
          \ Without mode and ttl, a new znode is persistent and an existing one keeps\
          \ its lifetime."
        schema:
          type: string
          enum:
          - persistent
          - ephemeral
          - container
      - name: ttl
        in: query
        description: "TTL of a persistent znode, such as 30s. The znode is deleted\
          \ once it has no children and its data has not been set for this long. PUT\
          \ also sets it on an existing znode."
        schema:
          type: string
      - name: parents
        in: query
        description: Also creates missing parent znodes.
        schema:
          type: boolean
      - name: acl
        in: query
        description: "ACL of a new znode: a JSON list, or creator to grant all permissions\
          \ to the caller's authenticated identities. The default ACL is creator if\
          \ quorate.default-acl=creator. Otherwise it is that of the znode's folder\
          \ if that restricts reading, else open. Missing parents get the default\
          \ ACL, except that others cannot delete a restricted persistent znode through\
          \ its new parent. A PUT fails with 409 WIDERACCESS if more clients can read\
          \ the existing znode."
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: "Makes retries safe: a request that is retried with the same\
          \ key is applied once, and the original response is replayed."
        schema:
          type: string
      - name: Quorate-Holding
        in: header
        description: "The path and fence from POST /locks, such as /report@0x2a. The\
          \ write fails with 412 FENCED unless the lock is still held when the write\
          \ is applied."
        schema:
          type: string
      requestBody:
        description: "Stored byte for byte, together with the request's Content-Type."
        content:
          application/octet-stream:
            schema:
              type: string
              format: binary
      responses:
        "201":
          description: The child was created; the Location header contains its URL.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Version:
              $ref: "#/components/headers/Quorate-Version"
            Last-Modified:
              $ref: "#/components/headers/Last-Modified"
            Quorate-Ephemeral-Owner:
              $ref: "#/components/headers/Quorate-Ephemeral-Owner"
            Location:
              $ref: "#/components/headers/Location"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Written"
              examples:
                written:
                  description: written
                  value:
                    path: /app/config
                    zxid: "0x2a"
                    stat:
                      czxid: 41
                      mzxid: 42
                      ctime: 1767225600000
                      mtime: 1767225660000
                      version: 1
                      cversion: 0
                      aversion: 0
                      ephemeralOwner: 0
                      dataLength: 5
                      numChildren: 0
                      pzxid: 41
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    delete:
      tags:
      - znodes
      summary: Delete a znode
      description: Deletes the znode and its value. A znode with children gets 409
        NOTEMPTY unless recursive is true.
      operationId: delete
      parameters:
      - name: path
        in: query
        description: Path of the znode. Defaults to the root.
        schema:
          type: string
        example: /app
      - name: recursive
        in: query
        description: "Deletes the whole subtree atomically, at one zxid."
        schema:
          type: boolean
      - name: version
        in: query
        description: "Expected version of the znode, as in ZooKeeper. -1 matches any\
          \ version."
        schema:
          type: integer
      - name: If-Match
        in: header
        description: "Expected ETags: the znode must have one of them. * matches any."
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: "Makes retries safe: a request that is retried with the same\
          \ key is applied once, and the original response is replayed."
        schema:
          type: string
      - name: Quorate-Holding
        in: header
        description: "The path and fence from POST /locks, such as /report@0x2a. The\
          \ write fails with 412 FENCED unless the lock is still held when the write\
          \ is applied."
        schema:
          type: string
      responses:
        "204":
          description: The znode was deleted.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    head:
      tags:
      - znodes
      summary: Check whether a znode exists and read its headers
      description: "Responds like GET without the body: 200 if the znode exists, and\
        \ 404 if not. It accepts the same ?view=."
      operationId: exists
      parameters:
      - name: path
        in: query
        description: Path of the znode. Defaults to the root.
        schema:
          type: string
        example: /app
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: at
        in: query
        description: "Reads the state as of this zxid, which must be within the retained\
          \ history."
        schema:
          type: string
      - name: reveal
        in: query
        description: "For a secret: true audits the read, and false rejects it."
        schema:
          type: boolean
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: The znode exists.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
            Quorate-Version:
              $ref: "#/components/headers/Quorate-Version"
            Last-Modified:
              $ref: "#/components/headers/Last-Modified"
            Quorate-Ephemeral-Owner:
              $ref: "#/components/headers/Quorate-Ephemeral-Owner"
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
            Quorate-Version:
              $ref: "#/components/headers/Quorate-Version"
            Last-Modified:
              $ref: "#/components/headers/Last-Modified"
            Quorate-Ephemeral-Owner:
              $ref: "#/components/headers/Quorate-Ephemeral-Owner"
        "400":
          description: The request is malformed; see the detail field.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
            Quorate-Status:
              $ref: "#/components/headers/Quorate-Status"
            Quorate-Problem:
              $ref: "#/components/headers/Quorate-Problem"
        "401":
          description: Credentials or a session token are missing or invalid.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
            WWW-Authenticate:
              $ref: "#/components/headers/WWW-Authenticate"
            Quorate-Status:
              $ref: "#/components/headers/Quorate-Status"
            Quorate-Problem:
              $ref: "#/components/headers/Quorate-Problem"
        "403":
          description: The caller lacks a required permission.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
            Quorate-Status:
              $ref: "#/components/headers/Quorate-Status"
            Quorate-Problem:
              $ref: "#/components/headers/Quorate-Problem"
        "404":
          description: "The znode, its parent or the resource does not exist."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
            Quorate-Status:
              $ref: "#/components/headers/Quorate-Status"
            Quorate-Problem:
              $ref: "#/components/headers/Quorate-Problem"
        "410":
          description: "The session has expired, or the requested state is no longer\
            \ in the history."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
            Quorate-Status:
              $ref: "#/components/headers/Quorate-Status"
            Quorate-Problem:
              $ref: "#/components/headers/Quorate-Problem"
        "429":
          description: A rate limit or capacity limit was reached. Retry after the
            delay in Retry-After.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
            Retry-After:
              $ref: "#/components/headers/Retry-After"
            Quorate-Status:
              $ref: "#/components/headers/Quorate-Status"
            Quorate-Problem:
              $ref: "#/components/headers/Quorate-Problem"
        "503":
          description: No quorum was reachable in time. The request was not applied;
            try another member.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
            Retry-After:
              $ref: "#/components/headers/Retry-After"
            Quorate-Problem:
              $ref: "#/components/headers/Quorate-Problem"
        default:
          description: "Any other error. If the outcome field is unknown, as in a\
            \ 504, a write may or may not have been applied."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
            Quorate-Status:
              $ref: "#/components/headers/Quorate-Status"
            Quorate-Problem:
              $ref: "#/components/headers/Quorate-Problem"
  /text:
    get:
      tags:
      - znodes
      summary: Read the value of a znode as text
      description: "Returns the value as a string, for generated clients. A value\
        \ that is not valid UTF-8 gets 406."
      operationId: readText
      parameters:
      - name: path
        in: query
        description: Path of the znode. Defaults to the root.
        schema:
          type: string
        example: /app
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: at
        in: query
        description: "Reads the state as of this zxid, which must be within the retained\
          \ history."
        schema:
          type: string
      - name: reveal
        in: query
        description: "For a secret: true audits the read, and false rejects it."
        schema:
          type: boolean
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: The value.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
            Quorate-Version:
              $ref: "#/components/headers/Quorate-Version"
            Last-Modified:
              $ref: "#/components/headers/Last-Modified"
            Quorate-Ephemeral-Owner:
              $ref: "#/components/headers/Quorate-Ephemeral-Owner"
          content:
            text/plain:
              schema:
                type: string
              examples:
                text:
                  description: text
                  value: hello
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
            Quorate-Version:
              $ref: "#/components/headers/Quorate-Version"
            Last-Modified:
              $ref: "#/components/headers/Last-Modified"
            Quorate-Ephemeral-Owner:
              $ref: "#/components/headers/Quorate-Ephemeral-Owner"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    put:
      tags:
      - znodes
      summary: Create or replace a znode with a text value
      description: Stores the request body like PUT /znodes. Generated clients can
        pass it as a string.
      operationId: putText
      parameters:
      - name: path
        in: query
        description: Path of the znode. Defaults to the root.
        schema:
          type: string
        example: /app
      - name: If-None-Match
        in: header
        description: '* creates the znode only if it does not exist.'
        schema:
          type: string
      - name: mode
        in: query
        description: "An ephemeral znode is deleted when its session expires or is\
          \ closed, and a container some time after its last child. PUT also gives\
          \ an existing znode this mode, by deleting and creating it in one step.\
          \ Without mode and ttl, a new znode is persistent and an existing one keeps\
          \ its lifetime."
        schema:
          type: string
          enum:
          - persistent
          - ephemeral
          - container
      - name: ttl
        in: query
        description: "TTL of a persistent znode, such as 30s. The znode is deleted\
          \ once it has no children and its data has not been set for this long. PUT\
          \ also sets it on an existing znode."
        schema:
          type: string
      - name: parents
        in: query
        description: Also creates missing parent znodes.
        schema:
          type: boolean
      - name: acl
        in: query
        description: "ACL of a new znode: a JSON list, or creator to grant all permissions\
          \ to the caller's authenticated identities. The default ACL is creator if\
          \ quorate.default-acl=creator. Otherwise it is that of the znode's folder\
          \ if that restricts reading, else open. Missing parents get the default\
          \ ACL, except that others cannot delete a restricted persistent znode through\
          \ its new parent. A PUT fails with 409 WIDERACCESS if more clients can read\
          \ the existing znode."
        schema:
          type: string
      - name: allow-wider-access
        in: query
        description: "Allows clients to gain read access: true, or a comma-separated\
          \ list of the identities that may gain, such as group:live. Otherwise such\
          \ a request fails with 409 WIDERACCESS, also as a dry run."
        schema:
          type: string
      - name: version
        in: query
        description: "Expected version of the znode, as in ZooKeeper. -1 matches any\
          \ version."
        schema:
          type: integer
      - name: If-Match
        in: header
        description: "Expected ETags: the znode must have one of them. * matches any."
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: "Makes retries safe: a request that is retried with the same\
          \ key is applied once, and the original response is replayed."
        schema:
          type: string
      - name: Quorate-Holding
        in: header
        description: "The path and fence from POST /locks, such as /report@0x2a. The\
          \ write fails with 412 FENCED unless the lock is still held when the write\
          \ is applied."
        schema:
          type: string
      requestBody:
        content:
          text/plain:
            schema:
              type: string
            examples:
              text:
                description: text
                value: hello
      responses:
        "200":
          description: The znode was replaced.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Version:
              $ref: "#/components/headers/Quorate-Version"
            Last-Modified:
              $ref: "#/components/headers/Last-Modified"
            Quorate-Ephemeral-Owner:
              $ref: "#/components/headers/Quorate-Ephemeral-Owner"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Written"
              examples:
                written:
                  description: written
                  value:
                    path: /app/config
                    zxid: "0x2a"
                    stat:
                      czxid: 41
                      mzxid: 42
                      ctime: 1767225600000
                      mtime: 1767225660000
                      version: 1
                      cversion: 0
                      aversion: 0
                      ephemeralOwner: 0
                      dataLength: 5
                      numChildren: 0
                      pzxid: 41
        "201":
          description: The znode was created; the Location header contains its URL.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Version:
              $ref: "#/components/headers/Quorate-Version"
            Last-Modified:
              $ref: "#/components/headers/Last-Modified"
            Quorate-Ephemeral-Owner:
              $ref: "#/components/headers/Quorate-Ephemeral-Owner"
            Location:
              $ref: "#/components/headers/Location"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Written"
              examples:
                written:
                  description: written
                  value:
                    path: /app/config
                    zxid: "0x2a"
                    stat:
                      czxid: 41
                      mzxid: 42
                      ctime: 1767225600000
                      mtime: 1767225660000
                      version: 1
                      cversion: 0
                      aversion: 0
                      ephemeralOwner: 0
                      dataLength: 5
                      numChildren: 0
                      pzxid: 41
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /children:
    get:
      tags:
      - znodes
      summary: List the names of a znode's children
      description: "Returns the names directly below the znode. If the response has\
        \ a next field, pass it as page to get more."
      operationId: listChildren
      parameters:
      - name: path
        in: query
        description: Path of the znode. Defaults to the root.
        schema:
          type: string
        example: /app
      - name: limit
        in: query
        description: "Maximum number of children per page, 1 to 10000. Default: 1000."
        schema:
          type: integer
          minimum: 1
      - name: after
        in: query
        description: Lists only the names that sort after this one.
        schema:
          type: string
      - name: page
        in: query
        description: Page token from the next field of the previous response. All
          pages are read at the same zxid.
        schema:
          type: string
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: at
        in: query
        description: "Reads the state as of this zxid, which must be within the retained\
          \ history."
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: "One page of children, sorted by the UTF-8 bytes of their names."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
            Link:
              $ref: "#/components/headers/Link"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Children"
              examples:
                children:
                  description: children
                  value:
                    path: /app
                    zxid: "0x2a"
                    total: 3
                    children:
                    - config
                    - lock
                    next: 5f0c8a9b1d2e3f4a5b6c7d8e.2a.9c41e07b.bG9jaw
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
            Link:
              $ref: "#/components/headers/Link"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /children/details:
    get:
      tags:
      - znodes
      summary: List a znode's children with their values
      description: "Returns the znodes directly below this one, each with its value\
        \ and metadata. If the response has a next field, pass it as page to get more."
      operationId: listChildDetails
      parameters:
      - name: path
        in: query
        description: Path of the znode. Defaults to the root.
        schema:
          type: string
        example: /app
      - name: include
        in: query
        description: "Comma-separated list of stat, data and acl. Default: stat,data."
        schema:
          type: string
      - name: reveal
        in: query
        description: "true includes secret values, and audits each. Default: they\
          \ are masked."
        schema:
          type: boolean
      - name: limit
        in: query
        description: "Maximum number of children per page, 1 to 10000. Default: 1000."
        schema:
          type: integer
          minimum: 1
      - name: after
        in: query
        description: Lists only the names that sort after this one.
        schema:
          type: string
      - name: page
        in: query
        description: Page token from the next field of the previous response. All
          pages are read at the same zxid.
        schema:
          type: string
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: at
        in: query
        description: "Reads the state as of this zxid, which must be within the retained\
          \ history."
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: "One page of children, sorted by the UTF-8 bytes of their names."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
            Link:
              $ref: "#/components/headers/Link"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ChildDetails"
              examples:
                children:
                  description: children
                  value:
                    path: /app
                    zxid: "0x2a"
                    total: 1
                    children:
                    - name: config
                      data: hello
                      stat:
                        czxid: 41
                        mzxid: 42
                        ctime: 1767225600000
                        mtime: 1767225660000
                        version: 1
                        cversion: 0
                        aversion: 0
                        ephemeralOwner: 0
                        dataLength: 5
                        numChildren: 0
                        pzxid: 41
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
            Link:
              $ref: "#/components/headers/Link"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /node:
    get:
      tags:
      - znodes
      summary: Read the value and the metadata of a znode
      description: Returns one JSON document with the value and the metadata of GET
        /stat.
      operationId: readNode
      parameters:
      - name: path
        in: query
        description: Path of the znode. Defaults to the root.
        schema:
          type: string
        example: /app
      - name: reveal
        in: query
        description: "For a secret: false masks the value, and true audits the read.\
          \ Default: the value is returned as for any other znode."
        schema:
          type: boolean
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: at
        in: query
        description: "Reads the state as of this zxid, which must be within the retained\
          \ history."
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: The znode.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Node"
              examples:
                node:
                  description: node
                  value:
                    path: /app/config
                    data: hello
                    contentType: text/plain
                    stat:
                      czxid: 41
                      mzxid: 42
                      ctime: 1767225600000
                      mtime: 1767225660000
                      version: 1
                      cversion: 0
                      aversion: 0
                      ephemeralOwner: 0
                      dataLength: 5
                      numChildren: 0
                      pzxid: 41
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /stat:
    get:
      tags:
      - znodes
      summary: Read the metadata of a znode
      description: "Returns the version, the size, the number of children, and when\
        \ the znode was created and changed. A zxid is the position of a write in\
        \ the order of all writes."
      operationId: readStat
      parameters:
      - name: path
        in: query
        description: Path of the znode. Defaults to the root.
        schema:
          type: string
        example: /app
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: at
        in: query
        description: "Reads the state as of this zxid, which must be within the retained\
          \ history."
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: The metadata.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Stat"
              examples:
                stat:
                  description: stat
                  value:
                    czxid: 41
                    mzxid: 42
                    ctime: 1767225600000
                    mtime: 1767225660000
                    version: 1
                    cversion: 0
                    aversion: 0
                    ephemeralOwner: 0
                    dataLength: 5
                    numChildren: 0
                    pzxid: 41
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /tree:
    get:
      tags:
      - znodes
      summary: Read a subtree as one JSON document
      description: "Returns the znode and its descendants with their values, all from\
        \ one consistent snapshot."
      operationId: readTree
      parameters:
      - name: path
        in: query
        description: Path of the znode. Defaults to the root.
        schema:
          type: string
        example: /app
      - name: depth
        in: query
        description: "Maximum number of levels below the znode. Default: unlimited."
        schema:
          type: integer
          minimum: 0
      - name: from
        in: query
        description: "Reads a page of 100000 znodes that starts at this path, with\
          \ its ancestors. Pass the root of the subtree first, then the next field\
          \ of each page, with at set to the first page's zxid. A page has no ETag."
        schema:
          type: string
      - name: include
        in: query
        description: "acl adds the ACL, mode, ttl and sequence of each znode."
        schema:
          type: string
      - name: reveal
        in: query
        description: "true includes secret values, and audits each. Default: they\
          \ are masked."
        schema:
          type: boolean
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: at
        in: query
        description: "Reads the state as of this zxid, which must be within the retained\
          \ history."
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: The subtree.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Tree"
              examples:
                tree:
                  description: tree
                  value:
                    path: /app
                    zxid: "0x2a"
                    name: app
                    data: ""
                    stat:
                      czxid: 41
                      mzxid: 42
                      ctime: 1767225600000
                      mtime: 1767225660000
                      version: 1
                      cversion: 0
                      aversion: 0
                      ephemeralOwner: 0
                      dataLength: 5
                      numChildren: 0
                      pzxid: 41
                    children:
                    - name: config
                      data: hello
                      stat:
                        czxid: 41
                        mzxid: 42
                        ctime: 1767225600000
                        mtime: 1767225660000
                        version: 1
                        cversion: 0
                        aversion: 0
                        ephemeralOwner: 0
                        dataLength: 5
                        numChildren: 0
                        pzxid: 41
                      children: []
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /acl:
    get:
      tags:
      - znodes
      summary: Read the ACL of a znode
      description: "Returns the access control list: the identities that may use the\
        \ znode, and their permissions."
      operationId: readAcl
      parameters:
      - name: path
        in: query
        description: Path of the znode. Defaults to the root.
        schema:
          type: string
        example: /app
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: at
        in: query
        description: "Reads the state as of this zxid, which must be within the retained\
          \ history."
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: The ACL.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Acl"
              examples:
                acl:
                  description: acl
                  value:
                    acl:
                    - scheme: world
                      id: anyone
                      perms:
                      - read
                    aversion: 1
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    put:
      tags:
      - znodes
      summary: Replace the ACL of a znode
      description: "Replaces the whole access control list, which needs the admin\
        \ permission. To protect a subtree, prefer PUT /policies."
      operationId: setAcl
      parameters:
      - name: path
        in: query
        description: Path of the znode. Defaults to the root.
        schema:
          type: string
        example: /app
      - name: recursive
        in: query
        description: "With true, each znode below loses what the new ACL does not\
          \ grant, in one transaction. With false, only this znode changes. Without\
          \ it, the request gets WIDERACCESS if an identity that loses read or write\
          \ would keep it below."
        schema:
          type: boolean
      - name: version
        in: query
        description: "Expected version of the znode, as in ZooKeeper. -1 matches any\
          \ version."
        schema:
          type: integer
      - name: If-Match
        in: header
        description: "Expected ETags: the znode must have one of them. * matches any."
        schema:
          type: string
      - name: allow-lockout
        in: query
        description: Allows a change that irreversibly removes the caller's own admin
          permission. Otherwise such a request fails with 409 LOCKOUT.
        schema:
          type: boolean
      - name: allow-wider-access
        in: query
        description: "Allows clients to gain read access: true, or a comma-separated\
          \ list of the identities that may gain, such as group:live. Otherwise such\
          \ a request fails with 409 WIDERACCESS, also as a dry run."
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: "Makes retries safe: a request that is retried with the same\
          \ key is applied once, and the original response is replayed."
        schema:
          type: string
      - name: Quorate-Holding
        in: header
        description: "The path and fence from POST /locks, such as /report@0x2a. The\
          \ write fails with 412 FENCED unless the lock is still held when the write\
          \ is applied."
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NewAcl"
            examples:
              open:
                description: open
                value:
                  acl:
                  - scheme: world
                    id: anyone
                    perms:
                    - all
        required: true
      responses:
        "200":
          description: The ACL was replaced.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Written"
              examples:
                written:
                  description: written
                  value:
                    path: /app/config
                    zxid: "0x2a"
                    stat:
                      czxid: 41
                      mzxid: 42
                      ctime: 1767225600000
                      mtime: 1767225660000
                      version: 1
                      cversion: 0
                      aversion: 0
                      ephemeralOwner: 0
                      dataLength: 5
                      numChildren: 0
                      pzxid: 41
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /copy:
    post:
      tags:
      - znodes
      summary: Copy or move a subtree
      description: "Runs as one transaction. Copies keep the data, content type, ACL\
        \ and lifetime of the source znodes. Ephemeral znodes are not copied, and\
        \ a move is rejected if the subtree contains any. With \"move\", the source\
        \ znodes are deleted; if one of them was modified concurrently, nothing is\
        \ applied. \"policies\" in the response lists the policies that apply to the\
        \ source but not to the destination. With \"dryRun\", nothing is changed.\
        \ A copy that gives a client new read access, or unmasks a secret, fails with\
        \ 409 WIDERACCESS. So does a move if a policy, format or schema at or below\
        \ its source would no longer protect a znode as well; allow-wider-access permits\
        \ that too."
      operationId: copy
      parameters:
      - name: allow-wider-access
        in: query
        description: "Allows clients to gain read access: true, or a comma-separated\
          \ list of the identities that may gain, such as group:live. Otherwise such\
          \ a request fails with 409 WIDERACCESS, also as a dry run."
        schema:
          type: string
      - name: If-Match
        in: header
        description: The ETag of a dry run. The request fails with 412 if its plan
          has changed since.
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: "Makes retries safe: a request that is retried with the same\
          \ key is applied once, and the original response is replayed."
        schema:
          type: string
      - name: Quorate-Holding
        in: header
        description: "The path and fence from POST /locks, such as /report@0x2a. The\
          \ write fails with 412 FENCED unless the lock is still held when the write\
          \ is applied."
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/CopyRequest"
            examples:
              dry run of a move:
                description: dry run of a move
                value:
                  from: /app
                  to: /teams/app
                  move: true
                  dryRun: true
        required: true
      responses:
        "200":
          description: "A summary of the copy; with dryRun, of what would be copied."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CopyAnswer"
              examples:
                moved:
                  description: moved
                  value:
                    from: /app
                    to: /teams/app
                    znodes: 2
                    bytes: 11
                    ephemerals: 0
                    policies: []
                    zxid: "0x2c"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /get:
    post:
      tags:
      - znodes
      summary: Read several znodes from one snapshot
      description: "Omits absent znodes, and fails if the caller may not read one."
      operationId: readMany
      parameters:
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ZnodePaths"
            examples:
              paths:
                description: paths
                value:
                  paths:
                  - /app/config
                  - /app/absent
        required: true
      responses:
        "200":
          description: "The znodes, each once, in request order."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ZnodeValues"
              examples:
                values:
                  description: values
                  value:
                    zxid: "0x2a"
                    znodes:
                    - path: /app/config
                      data: hello
                      version: 1
                      etag: "0x2a"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /history:
    get:
      tags:
      - znodes
      summary: List the change history of a znode
      description: "Returns the recent changes of the znode. To get an earlier value,\
        \ read the znode with the zxid of a change as the parameter at."
      operationId: readHistory
      parameters:
      - name: path
        in: query
        description: Path of the znode. Defaults to the root.
        schema:
          type: string
        example: /app
      - name: limit
        in: query
        description: "Maximum number of changes, 1 to 10000. Default: 1000."
        schema:
          type: integer
          minimum: 1
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      responses:
        "200":
          description: "The changes in the retained history, newest first."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
          content:
            application/json:
              schema:
                type: array
                items:
                  $ref: "#/components/schemas/PastChange"
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    delete:
      tags:
      - history
      summary: Purge the old values of a subtree or of etcd keys
      description: "For operators; a default operator needs the admin permission on\
        \ everything affected. Erases replaced and deleted values from the history\
        \ and from the kept versions; current values stay. Requires exactly one of\
        \ the parameters. For keys, compacts the history of all keys through the last\
        \ such change."
      operationId: purgeHistory
      parameters:
      - name: path
        in: query
        description: "A znode, with its descendants."
        schema:
          type: string
        example: /leaked
      - name: key
        in: query
        description: An etcd key.
        schema:
          type: string
      - name: keyBase64
        in: query
        description: "An etcd key, in Base64."
        schema:
          type: string
      - name: prefix
        in: query
        description: A prefix of etcd keys.
        schema:
          type: string
      - name: prefixBase64
        in: query
        description: "A prefix of etcd keys, in Base64."
        schema:
          type: string
      responses:
        "200":
          description: The old values were purged.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Purged"
              examples:
                a znode:
                  description: a znode
                  value:
                    path: /leaked
                    zxid: "0x2c"
                    remaining: The old values remain …
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /secrets/match:
    post:
      tags:
      - znodes
      summary: Find the paths that a rule marks as secret
      description: "The znodes need not exist, so a tool can mask the values that\
        \ it is about to write. Reads only the rules and requires no permission."
      operationId: matchSecrets
      parameters:
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SecretCandidates"
            examples:
              two paths:
                description: two paths
                value:
                  paths:
                  - /app/config
                  - /app/password
        required: true
      responses:
        "200":
          description: "The secret paths, in request order."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SecretMatches"
              examples:
                one secret:
                  description: one secret
                  value:
                    secret:
                    - /app/password
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /watch:
    get:
      tags:
      - watches
      summary: Watch a path using server-sent events
      description: "Sends an event whenever a watched znode is created, changed or\
        \ deleted. To resume without missing one, pass the id of the last event as\
        \ since. The stream stays open, so a client that buffers the whole response,\
        \ such as Swagger UI, must set duration. The same URL accepts WebSocket connections;\
        \ see openapi/websocket.yaml for the frames. Without since, a caller that\
        \ may read nothing at an existing path gets NOAUTH."
      operationId: watch
      parameters:
      - name: path
        in: query
        description: Path of the znode. Defaults to the root.
        schema:
          type: string
        example: /app
      - name: duration
        in: query
        description: "Closes the stream after this time, with a final bookmark event\
          \ whose id can be passed as since to resume. By default the stream stays\
          \ open."
        schema:
          type: string
        example: 5s
      - name: depth
        in: query
        description: "0 (default): the znode only. 1: the znode and its children.\
          \ *: the whole subtree."
        schema:
          type: string
          enum:
          - "0"
          - "1"
          - '*'
      - name: since
        in: query
        description: "Starts after this position: a zxid, or the pos field of an event."
        schema:
          type: string
      - name: cluster
        in: query
        description: The Quorate-Cluster header of the response that since is from.
          Another cluster responds with 410.
        schema:
          type: string
      - name: include
        in: query
        description: "data: adds the znode's data to each event. node: adds its data,\
          \ ACL, create mode and child counts, and also sends ACL change events; requires\
          \ depth=*."
        schema:
          type: string
          enum:
          - data
          - node
      - name: initial
        in: query
        description: "snapshot: starts with one created event for each existing znode."
        schema:
          type: string
          enum:
          - snapshot
      - name: Last-Event-ID
        in: header
        description: Like since. Browsers send it automatically when they reconnect.
        schema:
          type: string
      responses:
        "200":
          description: "A stream of events, until the client or the server closes\
            \ it."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Quorate-Access:
              $ref: "#/components/headers/Quorate-Access"
          content:
            text/event-stream:
              schema:
                type: string
              examples:
                a change:
                  description: a change
                  value: |+
                    event: changed
                    id: 0x2a.0
                    data: {"event":"changed","path":"/app/config","zxid":"0x2a","pos":"0x2a.0","version":1,"etag":"0x2a"}

                    event: bookmark
                    id: 0x2a
                    data: {"pos":"0x2a"}

        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /plan:
    post:
      tags:
      - transactions
      summary: Plan the operations that make a subtree equal to a set of records
      description: "Changes nothing, and needs only the read permission. Many records\
        \ take several requests, each of which plans the paths from \"from\" up to\
        \ \"next\". Sort the steps of all responses by phase, keeping their order\
        \ otherwise, and send their operations to POST /txn with allow-wider-access,\
        \ and with allow-lockout=true for a setAcl. After an interruption, a new plan\
        \ has the remaining steps."
      operationId: plan
      parameters:
      - name: reveal
        in: query
        description: "Returns the old values of secrets too, and records that in the\
          \ audit log."
        schema:
          type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/PlanRequest"
            examples:
              one value:
                description: one value
                value:
                  path: /app
                  mode: apply
                  delete: true
                  oldValues: 10
                  records:
                  - path: /app
                    data: hello
        required: true
      responses:
        "200":
          description: The steps; none if the subtree is equal.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PlanResponse"
              examples:
                one change:
                  description: one change
                  value:
                    zxid: "0x2a"
                    steps:
                    - phase: 1
                      path: /app
                      operation:
                        set: /app
                      needsValue: true
                      etag: "0x29"
                      change: set
                      oldSize: 2
                      oldData: hi
                    skipped: []
                    warnings: []
                    keptValues: 0
                    unnormalized: []
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /txn:
    post:
      tags:
      - transactions
      summary: Apply multiple operations atomically at one zxid
      description: "With allow-wider-access, even if it is false, the transaction\
        \ is checked like a copy: a new value must not be more widely readable than\
        \ its folder, and no ACL may widen."
      operationId: transact
      parameters:
      - name: allow-lockout
        in: query
        description: Allows a change that irreversibly removes the caller's own admin
          permission. Otherwise such a request fails with 409 LOCKOUT.
        schema:
          type: boolean
      - name: allow-wider-access
        in: query
        description: "Allows clients to gain read access: true, or a comma-separated\
          \ list of the identities that may gain, such as group:live. Otherwise such\
          \ a request fails with 409 WIDERACCESS, also as a dry run."
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: "Makes retries safe: a request that is retried with the same\
          \ key is applied once, and the original response is replayed."
        schema:
          type: string
      - name: Quorate-Holding
        in: header
        description: "The path and fence from POST /locks, such as /report@0x2a. The\
          \ write fails with 412 FENCED unless the lock is still held when the write\
          \ is applied."
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Transaction"
            examples:
              create if absent:
                description: create if absent
                value:
                  if:
                  - path: /app/config
                    exists: false
                  then:
                  - create: /app/config
                    data: hello
                    parents: true
                  - put: app/config
                    value: hello
                  else:
                  - get: /app/config
        required: true
      responses:
        "200":
          description: The then or else branch was applied.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TransactionAnswer"
              examples:
                else:
                  description: else
                  value:
                    zxid: "0x2a"
                    succeeded: false
                    results:
                    - op: get
                      path: /app/config
                      zxid: "0x2a"
                      stat:
                        czxid: 41
                        mzxid: 42
                        ctime: 1767225600000
                        mtime: 1767225660000
                        version: 1
                        cversion: 0
                        aversion: 0
                        ephemeralOwner: 0
                        dataLength: 5
                        numChildren: 0
                        pzxid: 41
                      data: hello
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          description: "An operation was rejected, and nothing was applied."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
          content:
            application/problem+json:
              schema:
                $ref: "#/components/schemas/FailedTransaction"
              examples:
                failed:
                  description: failed
                  value:
                    type: about:blank
                    title: Conflict
                    status: 409
                    detail: "operation 1 of the transaction: /app exists"
                    code: NODEEXISTS
                    path: /app
                    zxid: "0x2a"
                    succeeded: false
                    branch: then
                    failed: 1
                    results:
                    - op: check
                      path: /
                      code: OK
                    - op: create
                      path: /app
                      code: NODEEXISTS
                    outcome: not-applied
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /sessions:
    get:
      tags:
      - sessions
      summary: List open and recently closed or expired sessions
      description: Operators only.
      operationId: sessions
      parameters:
      - name: limit
        in: query
        description: Maximum number of open sessions to return. Defaults to 1000.
        schema:
          type: integer
          maximum: 10000
          minimum: 1
      - name: after
        in: query
        description: "Pagination cursor: lists the sessions after this ID. Pass the\
          \ next field of the previous response."
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: "The sessions, ordered by ID."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Sessions"
              examples:
                sessions:
                  description: sessions
                  value:
                    zxid: "0x2a"
                    total: 1
                    sessions:
                    - id: "0x100019e2f3a40001"
                      timeoutMs: 30000
                      member: 1
                      ephemerals: 1
                      door: zookeeper
                      address: 10.0.0.7
                      heard: 2026-12-01T10:00:00Z
                    ended:
                    - id: "0x100019e2f3a40000"
                      time: 2026-12-01T09:00:00Z
                      expired: true
                      reason: nothing was heard from the client for 10 s (session
                        expired)
                      timeoutMs: 10000
                      member: 1
                      ephemerals: 1
                      paths:
                      - /app/workers/web-1
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    post:
      tags:
      - sessions
      summary: Open a session
      description: "A session owns ephemeral znodes and locks, which are deleted if\
        \ no heartbeat arrives within its timeout. The response has the id for the\
        \ URL of the session, and the token for the Quorate-Session header."
      operationId: openSession
      parameters:
      - name: Idempotency-Key
        in: header
        description: "Makes retries safe: a request that is retried with the same\
          \ key is applied once, and the original response is replayed."
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/SessionRequest"
            examples:
              "30-second timeout":
                description: 30-second timeout
                value:
                  timeout: 30s
      responses:
        "201":
          description: The session was opened. Keep its token secret.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Location:
              $ref: "#/components/headers/Location"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/OpenedSession"
              examples:
                opened:
                  description: opened
                  value:
                    id: "0x100019e2f3a40001"
                    token: 100019e2f3a40001.c2l4dGVlbiBieXRlcyE
                    timeoutMs: 30000
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /sessions/{id}:
    get:
      tags:
      - sessions
      summary: Get a session and its ephemeral znodes
      description: Returns the timeout and the paths that the session owns. Use the
        id and the token from POST /sessions.
      operationId: readSession
      parameters:
      - name: id
        in: path
        required: true
        schema:
          type: string
      - name: Quorate-Session
        in: header
        description: The token from the response that opened the session.
        required: true
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: The session.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Session"
              examples:
                session:
                  description: session
                  value:
                    id: "0x100019e2f3a40001"
                    timeoutMs: 30000
                    ephemerals:
                    - /app/lock
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    put:
      tags:
      - sessions
      summary: Keep a session alive
      description: "Sends a heartbeat, which restarts the timeout. Send 3 per timeout,\
        \ with the id and the token from POST /sessions. After 410, the session has\
        \ ended: open a new one."
      operationId: keepSessionAlive
      parameters:
      - name: id
        in: path
        required: true
        schema:
          type: string
      - name: Quorate-Session
        in: header
        description: The token from the response that opened the session.
        required: true
        schema:
          type: string
      responses:
        "204":
          description: The heartbeat was accepted and the session timeout restarted.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    delete:
      tags:
      - sessions
      summary: Close a session and delete its ephemeral znodes
      description: "Ends the session without waiting for its timeout, which also releases\
        \ its locks. Use the id and the token from POST /sessions."
      operationId: closeSession
      parameters:
      - name: id
        in: path
        required: true
        schema:
          type: string
      - name: force
        in: query
        description: Closes another client's session without its token. Operators
          only.
        schema:
          type: boolean
      - name: Quorate-Session
        in: header
        description: The token from the response that opened the session.
        required: true
        schema:
          type: string
      responses:
        "204":
          description: The session was closed.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /locks:
    get:
      tags:
      - locks
      summary: List the holders and waiters of a lock
      description: "Shows who holds the lock and who waits for it, without acquiring\
        \ it. It needs no session."
      operationId: readLock
      parameters:
      - name: path
        in: query
        description: Znode path of the lock.
        schema:
          type: string
        example: /report
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: "The holders and the waiters, each in arrival order."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Lock"
              examples:
                lock:
                  description: lock
                  value:
                    path: /report
                    permits: 1
                    holders:
                    - owner: report@host1
                      mode: exclusive
                      place: _c_00000000-0000-0000-2001-9e2f3a400010-lock-0000000003
                      fence: "0x2a"
                      sinceMs: 1767225600000
                      session: "0x100012ab"
                    waiting: []
                    mayRelease: true
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    post:
      tags:
      - locks
      summary: Acquire a lock or join its wait queue
      description: "POST /locks/report and POST /locks?path=/report both acquire the\
        \ lock /report. A lock belongs to a session: ttl opens one, and the response\
        \ has its id and token for heartbeats and the release. If another session\
        \ holds the lock, the request gets 409 LOCKED, or waits if it has Prefer.\
        \ To write only while you hold the lock, send the path and fence of the response\
        \ with the write, as in Quorate-Holding: /report@0x2a."
      operationId: lock
      parameters:
      - name: path
        in: query
        description: Znode path of the lock.
        schema:
          type: string
        example: /report
      - name: Prefer
        in: header
        description: "wait=30 blocks for up to 30 s until the lock is granted. Maximum:\
          \ 60 s. On timeout, the client keeps its position in the wait queue."
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: "Makes retries safe: a request that is retried with the same\
          \ key is applied once, and the original response is replayed."
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/LockRequest"
            examples:
              exclusive:
                description: exclusive
                value:
                  owner: report@host1
                  mode: exclusive
                  ttl: 15s
      responses:
        "201":
          description: The lock was acquired.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/HeldLock"
              examples:
                held:
                  description: held
                  value:
                    path: /report
                    owner: report@host1
                    mode: exclusive
                    place: _c_00000000-0000-0000-2001-9e2f3a400010-lock-0000000003
                    fence: "0x2a"
                    timeoutMs: 15000
                    session:
                      id: "0x100019e2f3a40001"
                      token: 100019e2f3a40001.c2l4dGVlbiBieXRlcyE
                      timeoutMs: 30000
        "202":
          description: The lock was not granted in time. The client keeps its position
            in the wait queue; repeat the request to keep waiting.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/HeldLock"
              examples:
                waiting:
                  description: waiting
                  value:
                    ahead: 2
                    place: _c_00000000-0000-0000-2001-9e2f3a400010-lock-0000000003
                    timeoutMs: 15000
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    delete:
      tags:
      - locks
      summary: Release a lock or leave its wait queue
      description: Passes the lock to the next waiter. Send session.token from the
        response of POST /locks as Quorate-Session.
      operationId: unlock
      parameters:
      - name: path
        in: query
        description: Znode path of the lock.
        schema:
          type: string
        example: /report
      - name: Quorate-Session
        in: header
        description: The token from the response that opened the session.
        required: true
        schema:
          type: string
      responses:
        "204":
          description: "The lock was released, or the client left the wait queue."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /groups:
    get:
      tags:
      - groups
      summary: Get the leader and the members of a group
      operationId: readGroup
      parameters:
      - name: path
        in: query
        description: Znode path of the group.
        schema:
          type: string
        example: /groups/reporters
      - name: view
        in: query
        description: "view=leader returns only the leader, and the ETag changes only\
          \ with the leader or its data."
        schema:
          type: string
          enum:
          - members
          - leader
      - name: since
        in: query
        description: A recent zxid. A response that has the field removed lists only
          the later changes; any other response is complete.
        schema:
          type: string
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: "The leader, and the members in join order."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Group"
              examples:
                group:
                  description: group
                  value:
                    leader:
                      id: host1
                      data: http://host1:9000
                      fence: "0x2a"
                    members:
                    - id: host1
                      data: http://host1:9000
                      leads: true
                      place: _c_00000000-0000-0000-2001-9e2f3a400010-latch-0000000000
                      sinceMs: 1767225600000
                      session: "0x100012ab"
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    post:
      tags:
      - groups
      summary: Join a group and its leader election
      operationId: joinGroup
      parameters:
      - name: path
        in: query
        description: Znode path of the group.
        schema:
          type: string
        example: /groups/reporters
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/GroupRequest"
            examples:
              leader candidate:
                description: leader candidate
                value:
                  id: host1
                  data: http://host1:9000
                  leads: true
                  ttl: 15s
      responses:
        "201":
          description: The client joined the group; leader is true if it is the group's
            leader.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/JoinedGroup"
              examples:
                joined:
                  description: joined
                  value:
                    id: host1
                    leader: true
                    fence: "0x2a"
                    place: _c_00000000-0000-0000-2001-9e2f3a400010-latch-0000000000
                    timeoutMs: 15000
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    delete:
      tags:
      - groups
      summary: Leave a group
      operationId: leaveGroup
      parameters:
      - name: path
        in: query
        description: Znode path of the group.
        schema:
          type: string
        example: /groups/reporters
      - name: Quorate-Session
        in: header
        description: The token from the response that opened the session.
        required: true
        schema:
          type: string
      responses:
        "204":
          description: The client left the group.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /services/{name}/{id}:
    get:
      tags:
      - services
      summary: Get an instance
      operationId: readInstance
      parameters:
      - name: name
        in: path
        description: Name of the service.
        required: true
        schema:
          type: string
        example: shop
      - name: id
        in: path
        description: ID of the instance.
        required: true
        schema:
          type: string
        example: shop-1
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: "The instance, enabled or drained."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ServiceInstance"
              examples:
                instance:
                  description: instance
                  value:
                    id: shop-1
                    address: 10.0.0.7
                    port: 8080
                    secure: false
                    metadata:
                      zone: a
                    enabled: true
                    registeredMs: 1767225600000
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    put:
      tags:
      - services
      summary: Register or replace an instance
      description: "The instance belongs to the session in Quorate-Session, or with\
        \ ttl to a new session. With neither, it stays until it is deleted."
      operationId: registerInstance
      parameters:
      - name: Quorate-Process
        in: header
        description: "Random ID of the registering process, which then does not end\
          \ its own drain. Together with If-None-Match: *, the registration ends no\
          \ drain."
        schema:
          type: string
      - name: acl
        in: query
        description: "ACL of a new instance, as for PUT /znodes."
        schema:
          type: string
      - name: name
        in: path
        description: Name of the service.
        required: true
        schema:
          type: string
        example: shop
      - name: id
        in: path
        description: ID of the instance.
        required: true
        schema:
          type: string
        example: shop-1
      - name: If-Match
        in: header
        description: "Expected ETags: the instance must have one of them. * matches\
          \ any."
        schema:
          type: string
      - name: allow-wider-access
        in: query
        description: "Allows clients to gain read access: true, or a comma-separated\
          \ list of the identities that may gain, such as group:live. Otherwise such\
          \ a request fails with 409 WIDERACCESS, also as a dry run."
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: "Makes retries safe: a request that is retried with the same\
          \ key is applied once, and the original response is replayed."
        schema:
          type: string
      - name: Quorate-Holding
        in: header
        description: "The path and fence from POST /locks, such as /report@0x2a. The\
          \ write fails with 412 FENCED unless the lock is still held when the write\
          \ is applied."
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/InstanceRequest"
            examples:
              instance:
                description: instance
                value:
                  address: 10.0.0.7
                  port: 8080
                  metadata:
                    zone: a
        required: true
      responses:
        "200":
          description: The instance replaced one with the same ID.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RegisteredInstance"
              examples:
                registered:
                  description: registered
                  value:
                    name: shop
                    path: /services/shop/shop-1
                    id: shop-1
                    address: 10.0.0.7
                    port: 8080
                    secure: false
                    metadata:
                      zone: a
                    enabled: true
                    registeredMs: 1767225600000
        "201":
          description: The instance was registered.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RegisteredInstance"
              examples:
                registered:
                  description: registered
                  value:
                    name: shop
                    path: /services/shop/shop-1
                    id: shop-1
                    address: 10.0.0.7
                    port: 8080
                    secure: false
                    metadata:
                      zone: a
                    enabled: true
                    registeredMs: 1767225600000
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    delete:
      tags:
      - services
      summary: Deregister an instance
      description: "With Quorate-Session, fails with 409 unless that session owns\
        \ the instance, so that a replaced instance cannot affect its successor."
      operationId: deregisterInstance
      parameters:
      - name: name
        in: path
        description: Name of the service.
        required: true
        schema:
          type: string
        example: shop
      - name: id
        in: path
        description: ID of the instance.
        required: true
        schema:
          type: string
        example: shop-1
      - name: If-Match
        in: header
        description: "Expected ETags: the instance must have one of them. * matches\
          \ any."
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: "Makes retries safe: a request that is retried with the same\
          \ key is applied once, and the original response is replayed."
        schema:
          type: string
      - name: Quorate-Holding
        in: header
        description: "The path and fence from POST /locks, such as /report@0x2a. The\
          \ write fails with 412 FENCED unless the lock is still held when the write\
          \ is applied."
        schema:
          type: string
      responses:
        "204":
          description: The instance was deregistered.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    patch:
      tags:
      - services
      summary: Drain or enable an instance
      description: "With Quorate-Session, fails with 409 unless that session owns\
        \ the instance, so that a replaced instance cannot affect its successor."
      operationId: updateInstance
      parameters:
      - name: maintenance
        in: query
        description: "Begins or ends maintenance: a drain that outlasts restarts,\
          \ and that only a request with this parameter ends. Fails with 409 if it\
          \ cannot be recorded."
        schema:
          type: boolean
      - name: name
        in: path
        description: Name of the service.
        required: true
        schema:
          type: string
        example: shop
      - name: id
        in: path
        description: ID of the instance.
        required: true
        schema:
          type: string
        example: shop-1
      - name: If-Match
        in: header
        description: "Expected ETags: the instance must have one of them. * matches\
          \ any."
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: "Makes retries safe: a request that is retried with the same\
          \ key is applied once, and the original response is replayed."
        schema:
          type: string
      - name: Quorate-Holding
        in: header
        description: "The path and fence from POST /locks, such as /report@0x2a. The\
          \ write fails with 412 FENCED unless the lock is still held when the write\
          \ is applied."
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/InstanceChange"
            examples:
              drain:
                description: drain
                value:
                  enabled: false
        required: true
      responses:
        "200":
          description: "The instance, whose lifetime is unchanged."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ServiceInstance"
              examples:
                instance:
                  description: instance
                  value:
                    id: shop-1
                    address: 10.0.0.7
                    port: 8080
                    secure: false
                    metadata:
                      zone: a
                    enabled: true
                    registeredMs: 1767225600000
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /services/{name}:
    get:
      tags:
      - services
      summary: List the instances of a service
      description: "Returns the address, port and metadata of each enabled instance.\
        \ With ?view=health, returns their health instead, like GET /service-health/{name}."
      operationId: readService
      parameters:
      - name: name
        in: path
        description: Name of the service.
        required: true
        schema:
          type: string
        example: shop
      - name: metadata
        in: query
        description: "KEY=VALUE: lists only the instances that have all such entries."
        schema:
          type: array
          items:
            type: string
      - name: all
        in: query
        description: Includes drained instances.
        schema:
          type: boolean
      - name: since
        in: query
        description: A recent zxid. A response that has the field removed lists only
          the later changes; any other response is complete.
        schema:
          type: string
      - name: reveal
        in: query
        description: Includes the instances that a rule marks as secret.
        schema:
          type: boolean
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: "The instances, sorted by ID. An unknown service has none."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Service"
              examples:
                service:
                  description: service
                  value:
                    name: shop
                    path: /services/shop
                    instances:
                    - id: shop-1
                      address: 10.0.0.7
                      port: 8080
                      secure: false
                      metadata:
                        zone: a
                      enabled: true
                      registeredMs: 1767225600000
                    unreadable: 0
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /services:
    get:
      tags:
      - services
      summary: List the services
      description: "Counts the enabled and drained instances of each service. With\
        \ ?view=prometheus, returns scrape targets instead, like GET /service-targets;\
        \ with ?view=health, the health of each service, like GET /service-health."
      operationId: listServices
      parameters:
      - name: reveal
        in: query
        description: Includes the instances that a rule marks as secret.
        schema:
          type: boolean
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: "The services that are not empty, sorted by name."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ServiceList"
              examples:
                services:
                  description: services
                  value:
                    path: /services
                    services:
                    - name: shop
                      instances: 2
                      drained: 0
                      unreadable: 0
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /service-health:
    get:
      tags:
      - services
      summary: Count the instances of each service by health
      operationId: listServiceHealth
      parameters:
      - name: maintenance
        in: query
        description: "Has no effect: instances under maintenance are always included,\
          \ even if absent."
        schema:
          type: boolean
      - name: reveal
        in: query
        description: Includes the instances that a rule marks as secret.
        schema:
          type: boolean
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: "The services that are not empty, sorted by name."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ServiceHealthList"
              examples:
                health:
                  description: health
                  value:
                    path: /services
                    services:
                    - name: shop
                      passing: 2
                      failing: 1
                      drained: 0
                      unreadable: 0
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /service-health/{name}:
    get:
      tags:
      - services
      summary: List the health of a service's instances
      operationId: readServiceHealth
      parameters:
      - name: name
        in: path
        description: Name of the service.
        required: true
        schema:
          type: string
        example: shop
      - name: maintenance
        in: query
        description: "Has no effect: instances under maintenance are always included,\
          \ even if absent."
        schema:
          type: boolean
      - name: metadata
        in: query
        description: "KEY=VALUE: lists only the instances that have all such entries."
        schema:
          type: array
          items:
            type: string
      - name: reveal
        in: query
        description: Includes the instances that a rule marks as secret.
        schema:
          type: boolean
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: "The passing, failing and drained instances, sorted by ID."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ServiceHealth"
              examples:
                health:
                  description: health
                  value:
                    name: shop
                    path: /services/shop
                    instances:
                    - id: shop-1
                      status: failing
                      address: 10.0.0.7
                      port: 8080
                      secure: false
                      metadata: {}
                      registeredMs: 1767225600000
                      output: connection refused
                    unreadable: 0
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /service-targets:
    get:
      tags:
      - services
      summary: List all instances for Prometheus
      operationId: listServiceTargets
      parameters:
      - name: metadata
        in: query
        description: "KEY=VALUE: lists only the instances that have all such entries."
        schema:
          type: array
          items:
            type: string
      - name: all
        in: query
        description: Includes drained instances.
        schema:
          type: boolean
      - name: reveal
        in: query
        description: Includes the instances that a rule marks as secret.
        schema:
          type: boolean
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: "The instances, in the format of Prometheus' HTTP service discovery."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
          content:
            application/json:
              schema:
                type: array
                items:
                  $ref: "#/components/schemas/PrometheusTarget"
              examples:
                targets:
                  description: targets
                  value:
                  - targets:
                    - 10.0.0.7:8080
                    labels:
                      __meta_quorate_service: shop
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /services/{name}/{id}/failure:
    put:
      tags:
      - services
      summary: Report that an instance's health check fails
      description: "The report belongs to the session in Quorate-Session, and ends\
        \ with it or when it registers the instance. Only the health view shows it,\
        \ once the instance is deregistered."
      operationId: reportInstanceFailure
      parameters:
      - name: Quorate-Process
        in: header
        description: "Random ID of the process, as in its registrations."
        schema:
          type: string
      - name: Quorate-Deregistration
        in: header
        description: "If this failure has already made the process deregister the\
          \ instance, the Quorate-Zxid of that response. described_changes then shows\
          \ the deletion as a failure."
        schema:
          type: string
      - name: acl
        in: query
        description: "ACL of the instance, as in its registrations."
        schema:
          type: string
      - name: name
        in: path
        description: Name of the service.
        required: true
        schema:
          type: string
        example: shop
      - name: id
        in: path
        description: ID of the instance.
        required: true
        schema:
          type: string
        example: shop-1
      - name: Idempotency-Key
        in: header
        description: "Makes retries safe: a request that is retried with the same\
          \ key is applied once, and the original response is replayed."
        schema:
          type: string
      - name: Quorate-Holding
        in: header
        description: "The path and fence from POST /locks, such as /report@0x2a. The\
          \ write fails with 412 FENCED unless the lock is still held when the write\
          \ is applied."
        schema:
          type: string
      - name: Quorate-Session
        in: header
        description: The token from the response that opened the session.
        required: true
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/FailureRequest"
            examples:
              failure:
                description: failure
                value:
                  address: 10.0.0.7
                  port: 8080
                  output: connection refused
        required: true
      responses:
        "204":
          description: The report is stored.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /queues:
    get:
      tags:
      - queues
      summary: Get the depth of a queue
      operationId: readQueue
      parameters:
      - name: path
        in: query
        description: Znode path of the queue.
        schema:
          type: string
        example: /queues/mail
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: "The number of ready, leased (taken) and delayed items."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Queue"
              examples:
                queue:
                  description: queue
                  value:
                    ready: 12
                    taken: 3
                    delayed: 0
                    oldestMs: 830
                    settings:
                      maxAttempts: 5
                      dead: /mail-dead
                      maxItems: 100000
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    put:
      tags:
      - queues
      summary: Configure a queue
      description: "Sets the queue's capacity, its limit on attempts and its dead-letter\
        \ queue, whose ACL is narrowed to the clients that this queue admits. With\
        \ ?item=, extends a lease instead, like PUT /queue-items/lease."
      operationId: lendOrSet
      parameters:
      - name: path
        in: query
        description: Znode path of the queue.
        schema:
          type: string
        example: /queues/mail
      - name: If-Match
        in: header
        description: "The ETag of a read of the queue. Only its settings are compared,\
          \ and a mismatch is 412. Requires the read permission."
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/QueueSettings"
            examples:
              settings:
                description: settings
                value:
                  maxAttempts: 5
                  dead: /mail-dead
                  maxItems: 100000
      responses:
        "200":
          description: The new settings.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/QueueSettings"
              examples:
                settings:
                  description: settings
                  value:
                    maxAttempts: 5
                    dead: /mail-dead
                    maxItems: 100000
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    post:
      tags:
      - queues
      summary: Add an item to a queue
      description: "Enqueues the body as one item, and creates the queue if it is\
        \ missing. With ?take=N, leases items instead, like POST /queue-items/take;\
        \ take=1 returns the item as raw bytes."
      operationId: addOrTake
      parameters:
      - name: path
        in: query
        description: Znode path of the queue.
        schema:
          type: string
        example: /queues/mail
      - name: priority
        in: query
        description: "0 (highest) to 9. Default: 5."
        schema:
          type: integer
          maximum: 9
          minimum: 0
      - name: delay
        in: query
        description: "Delay before the item becomes available, e.g. 10m."
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: "Makes retries safe: a request that is retried with the same\
          \ key is applied once, and the original response is replayed."
        schema:
          type: string
      requestBody:
        description: "Stored byte for byte, together with the request's Content-Type."
        content:
          application/octet-stream:
            schema:
              type: string
              format: binary
      responses:
        "201":
          description: The item was added. The Quorate-Item header contains its name.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Item:
              $ref: "#/components/headers/Quorate-Item"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/AddedItem"
              examples:
                added:
                  description: added
                  value:
                    path: /jobs
                    item: 5-0000000000000014
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    delete:
      tags:
      - queues
      summary: Acknowledge and delete a leased item
      operationId: endItem
      parameters:
      - name: path
        in: query
        description: Znode path of the queue.
        schema:
          type: string
        example: /queues/mail
      - name: item
        in: query
        description: Name of the leased item.
        required: true
        schema:
          type: string
      - name: fence
        in: query
        description: The fencing token returned with the item.
        required: true
        schema:
          type: string
      responses:
        "204":
          description: The item was deleted.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /queue-items/lease:
    put:
      tags:
      - queues
      summary: Extend the lease of an item or return it to the queue
      operationId: extendLease
      parameters:
      - name: path
        in: query
        description: Znode path of the queue.
        schema:
          type: string
        example: /queues/mail
      - name: lease
        in: query
        description: "New lease duration, counted from now; 0s returns the item to\
          \ the queue."
        schema:
          type: string
      - name: item
        in: query
        description: Name of the leased item.
        required: true
        schema:
          type: string
      - name: fence
        in: query
        description: The fencing token returned with the item.
        required: true
        schema:
          type: string
      responses:
        "200":
          description: The new lease.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ItemLease"
              examples:
                extended:
                  description: extended
                  value:
                    item: 5-000000000000002a
                    fence: "0x2b"
                    leaseMs: 30000
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /queue-items/requeue:
    post:
      tags:
      - queues
      summary: Move the ready items of a queue to another
      description: "Atomically moves up to 1000 ready items, such as dead letters,\
        \ and resets their attempts. They keep their name, order, priority and content\
        \ type. While \"more\" is true, repeat the request with the returned \"until\"\
        . Fails with 409 WIDERACCESS if a client would gain read access or a secret\
        \ would be unmasked, and with 429 if the destination is full."
      operationId: requeueItems
      parameters:
      - name: until
        in: query
        description: "Move only the items that were ready at this zxid. Default: the\
          \ current one."
        schema:
          type: string
      - name: allow-wider-access
        in: query
        description: "Allows clients to gain read access: true, or a comma-separated\
          \ list of the identities that may gain, such as group:live. Otherwise such\
          \ a request fails with 409 WIDERACCESS, also as a dry run."
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: "Makes retries safe: a request that is retried with the same\
          \ key is applied once, and the original response is replayed."
        schema:
          type: string
      - name: Quorate-Holding
        in: header
        description: "The path and fence from POST /locks, such as /report@0x2a. The\
          \ write fails with 412 FENCED unless the lock is still held when the write\
          \ is applied."
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RequeueRequest"
            examples:
              dead letters:
                description: dead letters
                value:
                  from: /app-dead
                  to: /app-jobs
        required: true
      responses:
        "200":
          description: The number of moved items.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RequeueResult"
              examples:
                moved:
                  description: moved
                  value:
                    moved: 3
                    more: false
                    until: "0x2c"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /queue-items/take:
    post:
      tags:
      - queues
      summary: Lease the next items of a queue
      operationId: takeItems
      parameters:
      - name: path
        in: query
        description: Znode path of the queue.
        schema:
          type: string
        example: /queues/mail
      - name: take
        in: query
        description: "Maximum number of items, 1 to 1000. Default: 1."
        schema:
          type: integer
          maximum: 1000
          minimum: 1
      - name: lease
        in: query
        description: "Lease duration (visibility timeout) of the items. Default: 30s."
        schema:
          type: string
      - name: Prefer
        in: header
        description: "wait=30 blocks for up to 30 s until an item is available. Maximum:\
          \ 60 s. wait=1, wait-ms=50 shortens that to 50 ms."
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: "A retry of the same request with the same key returns the same\
          \ items, as long as they are still leased."
        schema:
          type: string
      responses:
        "200":
          description: The leased items; an empty array if none is available.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
          content:
            application/json:
              schema:
                type: array
                items:
                  $ref: "#/components/schemas/QueueItem"
              examples:
                one item:
                  description: one item
                  value:
                  - item: 5-000000000000002a
                    fence: "0x2b"
                    attempt: 1
                    data: hello
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /counters:
    get:
      tags:
      - counters
      summary: Read a counter
      operationId: readCounter
      parameters:
      - name: path
        in: query
        description: Znode path of the counter.
        schema:
          type: string
        example: /counters/hits
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: The value.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CounterValue"
              examples:
                value:
                  description: value
                  value:
                    value: 47
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    put:
      tags:
      - counters
      summary: Set a counter
      operationId: setCounter
      parameters:
      - name: path
        in: query
        description: Znode path of the counter.
        schema:
          type: string
        example: /counters/hits
      - name: Idempotency-Key
        in: header
        description: A retry of the same request with the same key is applied only
          once.
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/CounterValue"
            examples:
              zero:
                description: zero
                value:
                  value: 0
      responses:
        "200":
          description: The new and the previous value.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Counter"
              examples:
                set:
                  description: set
                  value:
                    value: 0
                    previous: 42
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    post:
      tags:
      - counters
      summary: Add to a counter (initially 0)
      operationId: add
      parameters:
      - name: path
        in: query
        description: Znode path of the counter.
        schema:
          type: string
        example: /counters/hits
      - name: Idempotency-Key
        in: header
        description: A retry of the same request with the same key is applied only
          once.
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/CounterRequest"
            examples:
              add 5:
                description: add 5
                value:
                  add: 5
      responses:
        "200":
          description: The new and the previous value.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Counter"
              examples:
                added:
                  description: added
                  value:
                    value: 47
                    previous: 42
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /barriers:
    post:
      tags:
      - barriers
      summary: Enter a barrier and wait for all parties
      operationId: enterBarrier
      parameters:
      - name: path
        in: query
        description: Znode path of the barrier.
        schema:
          type: string
        example: /barriers/start
      - name: Prefer
        in: header
        description: "wait=30 blocks for up to 30 s until all parties have arrived.\
          \ Maximum: 60 s."
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: Identifies one round. A party that has already passed and retries
          with the same key passes again instead of entering the next round.
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/BarrierRequest"
            examples:
              "5 parties":
                description: 5 parties
                value:
                  parties: 5
                  ttl: 15s
      responses:
        "201":
          description: All parties have arrived; the client may proceed.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Barrier"
              examples:
                passed:
                  description: passed
                  value:
                    present: 5
                    timeoutMs: 15000
        "202":
          description: Not all parties have arrived. The client stays registered at
            the barrier; repeat the request to keep waiting.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Barrier"
              examples:
                waiting:
                  description: waiting
                  value:
                    present: 3
                    timeoutMs: 15000
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    delete:
      tags:
      - barriers
      summary: Leave a barrier without passing
      operationId: leaveBarrier
      parameters:
      - name: path
        in: query
        description: Znode path of the barrier.
        schema:
          type: string
        example: /barriers/start
      - name: Quorate-Session
        in: header
        description: The token from the response that opened the session.
        required: true
        schema:
          type: string
      responses:
        "204":
          description: The client left the barrier.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /diff:
    get:
      tags:
      - history
      summary: Compare the tree at two zxids
      operationId: diff
      parameters:
      - name: path
        in: query
        description: Path of the znode. Defaults to the root.
        schema:
          type: string
        example: /app
      - name: from
        in: query
        description: zxid of the older state.
        required: true
        schema:
          type: string
        example: "0x0"
      - name: to
        in: query
        description: "zxid of the newer state. Default: the current zxid."
        schema:
          type: string
      - name: reveal
        in: query
        description: "true includes secret values, and audits each. Default: they\
          \ are masked."
        schema:
          type: boolean
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: "The differences, sorted by path."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Diff"
              examples:
                diff:
                  description: diff
                  value:
                    path: /app
                    from: "0x29"
                    to: "0x2a"
                    changes:
                    - path: /app/config
                      change: created
                      after:
                        data: hello
                        stat:
                          czxid: 41
                          mzxid: 42
                          ctime: 1767225600000
                          mtime: 1767225660000
                          version: 1
                          cversion: 0
                          aversion: 0
                          ephemeralOwner: 0
                          dataLength: 5
                          numChildren: 0
                          pzxid: 41
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /keys/restore:
    post:
      tags:
      - history
      summary: Restore the etcd keys under a prefix to an earlier revision
      description: "Writes the old values as one new revision, so a restore can itself\
        \ be undone. A key that had a lease at the target revision is not restored,\
        \ and a newer key with a lease is not deleted. Requires \"revision\" or \"\
        at\". With \"dryRun\", the changes are listed but not applied."
      operationId: restoreKeys
      parameters:
      - name: If-Match
        in: header
        description: The ETag of a dry run. The request fails with 412 if its plan
          has changed since.
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: "Makes retries safe: a request that is retried with the same\
          \ key is applied once, and the original response is replayed."
        schema:
          type: string
      - name: Quorate-Holding
        in: header
        description: "The path and fence from POST /locks, such as /report@0x2a. The\
          \ write fails with 412 FENCED unless the lock is still held when the write\
          \ is applied."
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/KeyRestoreRequest"
            examples:
              dry run:
                description: dry run
                value:
                  prefix: app/
                  revision: 1
                  dryRun: true
        required: true
      responses:
        "200":
          description: The changes; applied unless dryRun is true.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/KeyRestoreResponse"
              examples:
                one change:
                  description: one change
                  value:
                    prefix: app/
                    revision: 42
                    changes:
                    - change: set
                      key: app/config
                    leased: 0
                    newRevision: 45
                    zxid: "0x2c"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /restore:
    post:
      tags:
      - history
      summary: Restore a subtree to an earlier state
      description: "Runs as one transaction with a new zxid, so a restore can itself\
        \ be undone. An ephemeral znode stays, unless another is restored at its path.\
        \ Existing queues, counters, locks (also those of ShedLock), barriers and\
        \ groups below \"path\" stay as they are. \"at\" is a zxid or a time within\
        \ the retained history. With \"dryRun\", the changes are listed but not applied.\
        \ With \"prefix\" instead of \"path\", equivalent to POST /keys/restore. A\
        \ restore that gives a client new read access fails with 409 WIDERACCESS."
      operationId: restore
      parameters:
      - name: allow-wider-access
        in: query
        description: "Allows clients to gain read access: true, or a comma-separated\
          \ list of the identities that may gain, such as group:live. Otherwise such\
          \ a request fails with 409 WIDERACCESS, also as a dry run."
        schema:
          type: string
      - name: If-Match
        in: header
        description: The ETag of a dry run. The request fails with 412 if its plan
          has changed since.
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: "Makes retries safe: a request that is retried with the same\
          \ key is applied once, and the original response is replayed."
        schema:
          type: string
      - name: Quorate-Holding
        in: header
        description: "The path and fence from POST /locks, such as /report@0x2a. The\
          \ write fails with 412 FENCED unless the lock is still held when the write\
          \ is applied."
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/RestoreRequest"
            examples:
              dry run:
                description: dry run
                value:
                  path: /app
                  at: "0x1"
                  dryRun: true
      responses:
        "200":
          description: The changes; applied unless dryRun is true.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Idempotency-Replayed:
              $ref: "#/components/headers/Idempotency-Replayed"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RestoreAnswer"
              examples:
                one change:
                  description: one change
                  value:
                    path: /app
                    at: "0x29"
                    zxid: "0x2c"
                    changes:
                    - change: set
                      path: /app/config
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/KeyReused"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /query:
    post:
      tags:
      - queries
      summary: Run a SQL query
      description: "Runs one SELECT over the tables znodes, keys, changes, described_changes,\
        \ acls, sessions and members, against the state at a single zxid. Rows that\
        \ the caller may not read are omitted; sessions and members are for operators\
        \ only. A condition on path limits the scan to that part of the tree."
      operationId: query
      parameters:
      - name: reveal
        in: query
        description: "true includes secret values, and audits each. Default: they\
          \ are null."
        schema:
          type: boolean
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      requestBody:
        description: "The SQL text, or a JSON object with the SQL and its parameters."
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Query"
            examples:
              largest znodes:
                description: largest znodes
                value:
                  sql: "SELECT path, size FROM znodes WHERE path LIKE ? ORDER BY size\
                    \ DESC LIMIT 10"
                  parameters:
                  - /app/%
        required: true
      responses:
        "200":
          description: "The result rows; truncated is true if rows were omitted, or\
            \ if the history no longer reaches back to the condition's lower bound\
            \ of time or zxid. With Accept: text/csv, equivalent to POST /query/csv."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/QueryAnswer"
              examples:
                largest znodes:
                  description: largest znodes
                  value:
                    zxid: "0x2a"
                    columns:
                    - name: path
                      type: text
                    - name: size
                      type: bigint
                    rows:
                    - - /app/config
                      - 5
                    truncated: false
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /query/csv:
    post:
      tags:
      - queries
      summary: Run a SQL query and return CSV
      operationId: queryCsv
      parameters:
      - name: reveal
        in: query
        description: "true includes secret values, and audits each. Default: they\
          \ are null."
        schema:
          type: boolean
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Query"
            examples:
              largest znodes:
                description: largest znodes
                value:
                  sql: "SELECT path, size FROM znodes WHERE path LIKE ? ORDER BY size\
                    \ DESC LIMIT 10"
                  parameters:
                  - /app/%
        required: true
      responses:
        "200":
          description: The result rows. The Quorate-Truncated header is set if rows
            were omitted.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Quorate-Truncated:
              $ref: "#/components/headers/Quorate-Truncated"
          content:
            text/csv:
              schema:
                type: string
              examples:
                largest znodes:
                  description: largest znodes
                  value: |
                    path,size
                    /app/config,5
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /keys:
    get:
      tags:
      - keys
      summary: List etcd keys by prefix
      description: "Lists keys in byte order, without values. Requires read permission\
        \ on the whole prefix; if denied, the error's readable field lists the prefixes\
        \ and keys that the caller may read."
      operationId: listKeys
      parameters:
      - name: prefix
        in: query
        description: "The prefix as a UTF-8 string. Default: all keys."
        schema:
          type: string
      - name: prefixBase64
        in: query
        description: "Alternative to prefix for binary prefixes, in Base64."
        schema:
          type: string
      - name: folders
        in: query
        description: Groups keys into folders by the next / after the prefix.
        schema:
          type: boolean
      - name: limit
        in: query
        description: "Maximum number of keys and folders per page, 1 to 1000. Default:\
          \ 100."
        schema:
          type: integer
          maximum: 1000
          minimum: 1
      - name: page
        in: query
        description: Page token from the next field of the previous response.
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: One page of keys.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/KeyList"
              examples:
                a folder and a key:
                  description: a folder and a key
                  value:
                    revision: 42
                    count: 3
                    folders:
                    - prefix: app/db/
                      count: 2
                    keys:
                    - key: app/colour
                      size: 4
                      version: 1
                      created: 7
                      modified: 7
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /keys/entry:
    get:
      tags:
      - keys
      summary: Read an etcd key with its value and lease
      operationId: getKey
      parameters:
      - name: key
        in: query
        description: The key as a UTF-8 string.
        schema:
          type: string
      - name: keyBase64
        in: query
        description: "Alternative to key for binary keys, in Base64."
        schema:
          type: string
      - name: revision
        in: query
        description: "Revision to read at. Default: the current revision."
        schema:
          type: string
      - name: reveal
        in: query
        description: "For a secret: false masks the value, and true audits the read.\
          \ Default: the value is returned as for any other key."
        schema:
          type: boolean
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: The key.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/KeyEntry"
              examples:
                a key with a lease:
                  description: a key with a lease
                  value:
                    key: app/colour
                    size: 4
                    version: 1
                    created: 7
                    modified: 7
                    lease: "0x694d7"
                    value: blue
                    revision: 42
                    leaseTtlSeconds: 60
                    leaseRemainingSeconds: 51
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /keys/history:
    get:
      tags:
      - keys
      summary: List the changes of an etcd key
      description: "Lists the changes since the last compaction, newest first, including\
        \ deletions."
      operationId: keyHistory
      parameters:
      - name: key
        in: query
        description: The key as a UTF-8 string.
        schema:
          type: string
      - name: keyBase64
        in: query
        description: "Alternative to key for binary keys, in Base64."
        schema:
          type: string
      - name: limit
        in: query
        description: "Maximum number of changes, 1 to 1000. Default: 100."
        schema:
          type: integer
          maximum: 1000
          minimum: 1
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: The changes.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/KeyHistory"
              examples:
                one change:
                  description: one change
                  value:
                    revision: 42
                    oldestRevision: 1
                    more: false
                    changes:
                    - revision: 7
                      time: 2026-12-01T10:00:00Z
                      kind: created
                      version: 1
                      size: 4
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /keys/login:
    post:
      tags:
      - keys
      summary: Authenticate as an etcd user
      description: "Returns the same token as /v3/auth/authenticate; send it as Authorization:\
        \ Bearer. Returns 401 for a wrong user name or password, and 409 if etcd authentication\
        \ is not enabled."
      operationId: loginEtcdUser
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/EtcdLogin"
            examples:
              root:
                description: root
                value:
                  name: root
                  password: secret
        required: true
      responses:
        "200":
          description: The token.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/EtcdToken"
              examples:
                token:
                  description: token
                  value:
                    token: cm9vdA.c2lnbmF0dXJl
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /keys/status:
    get:
      tags:
      - keys
      summary: "Summarize etcd keys, leases and access control"
      description: Requires read permission on all keys.
      operationId: keyStatus
      parameters:
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: The summary.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/KeyStatus"
              examples:
                no keys yet:
                  description: no keys yet
                  value:
                    revision: 1
                    oldestRevision: 1
                    keys: 0
                    bytes: 0
                    largestKeys: []
                    leases: 0
                    leasesWithoutKeys: 0
                    largestLeases: []
                    authEnabled: false
                    anonymousRead: true
                    anonymousWrite: true
                    operatorsConfigured: false
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /policies:
    get:
      tags:
      - policies
      summary: List the policies
      description: "Lists each policy's path and grants. With ?path=, explains the\
        \ permissions at that path instead, like GET /permissions."
      operationId: policies
      parameters:
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: The policies.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Policies"
              examples:
                all:
                  description: all
                  value:
                    policies:
                    - path: /payments
                      grants:
                      - who: group:payments
                        perms:
                        - read
                        - write
                        - create
                        - delete
                        - admin
                      - who: world:anyone
                        perms:
                        - read
                        - admin
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    put:
      tags:
      - policies
      summary: Set the access policy of a subtree
      description: "The policy applies to every client at its path and below, except\
        \ where a deeper policy overrides it. An operation must be allowed by both\
        \ the policy and the znode's ACL. Requires the admin permission at the path."
      operationId: setPolicy
      parameters:
      - name: path
        in: query
        description: Root of the subtree.
        required: true
        schema:
          type: string
        example: /payments
      - name: dryRun
        in: query
        description: "Changes nothing. As for the change itself, Quorate-Warning names\
          \ the clients that gain read access."
        schema:
          type: boolean
      - name: If-Match
        in: header
        description: "The policy's etag from GET /policies, in quotes. A mismatch\
          \ is 412."
        schema:
          type: string
      - name: If-None-Match
        in: header
        description: "*: the path must have no policy of its own."
        schema:
          type: string
      - name: allow-wider-access
        in: query
        description: "Allows clients to gain read access: true, or a comma-separated\
          \ list of the identities that may gain, such as group:live. Otherwise such\
          \ a request fails with 409 WIDERACCESS, also as a dry run."
        schema:
          type: string
      - name: allow-lockout
        in: query
        description: Allows a change that irreversibly removes the caller's own admin
          permission. Otherwise such a request fails with 409 LOCKOUT.
        schema:
          type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Grants"
            examples:
              team:
                description: team
                value:
                  grants:
                  - who: group:payments
                    perms:
                    - all
                  - who: world:anyone
                    perms:
                    - read
                    - admin
        required: true
      responses:
        "200":
          description: "The policy, in effect from the response's zxid."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Policy"
              examples:
                team:
                  description: team
                  value:
                    path: /payments
                    grants:
                    - who: group:payments
                      perms:
                      - read
                      - write
                      - create
                      - delete
                      - admin
                    - who: world:anyone
                      perms:
                      - read
                      - admin
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    delete:
      tags:
      - policies
      summary: Remove a policy
      operationId: removePolicy
      parameters:
      - name: path
        in: query
        description: Root of the subtree.
        required: true
        schema:
          type: string
        example: /payments
      - name: dryRun
        in: query
        description: "Changes nothing. As for the change itself, Quorate-Warning names\
          \ the clients that gain read access."
        schema:
          type: boolean
      - name: If-Match
        in: header
        description: "The policy's etag from GET /policies, in quotes. A mismatch\
          \ is 412."
        schema:
          type: string
      - name: If-None-Match
        in: header
        description: "*: the path must have no policy of its own."
        schema:
          type: string
      - name: allow-wider-access
        in: query
        description: "Allows clients to gain read access: true, or a comma-separated\
          \ list of the identities that may gain, such as group:live. Otherwise such\
          \ a request fails with 409 WIDERACCESS, also as a dry run."
        schema:
          type: string
      responses:
        "204":
          description: The policy was removed.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
          content: {}
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    patch:
      tags:
      - policies
      summary: Add and revoke single grants
      description: "Atomically revokes, then adds. A path without a policy gets a\
        \ copy of the inherited grants first. Revoking the last grant leaves a policy\
        \ that grants nothing. Requires the admin permission at the path."
      operationId: changeGrants
      parameters:
      - name: path
        in: query
        description: Root of the subtree.
        required: true
        schema:
          type: string
        example: /payments
      - name: dryRun
        in: query
        description: "Changes nothing. As for the change itself, Quorate-Warning names\
          \ the clients that gain read access."
        schema:
          type: boolean
      - name: If-Match
        in: header
        description: "The policy's etag from GET /policies, in quotes. A mismatch\
          \ is 412."
        schema:
          type: string
      - name: If-None-Match
        in: header
        description: "*: the path must have no policy of its own."
        schema:
          type: string
      - name: allow-wider-access
        in: query
        description: "Allows clients to gain read access: true, or a comma-separated\
          \ list of the identities that may gain, such as group:live. Otherwise such\
          \ a request fails with 409 WIDERACCESS, also as a dry run."
        schema:
          type: string
      - name: allow-lockout
        in: query
        description: Allows a change that irreversibly removes the caller's own admin
          permission. Otherwise such a request fails with 409 LOCKOUT.
        schema:
          type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/GrantChange"
            examples:
              reader:
                description: reader
                value:
                  add:
                  - who: group:shop
                    perms:
                    - read
        required: true
      responses:
        "204":
          description: The grants were changed.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
          content: {}
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /access:
    get:
      tags:
      - policies
      summary: Get what the caller may read and change
      description: Lets a user interface start at readable znodes and offer only permitted
        actions. The response names only paths that the caller may read or administer.
      operationId: access
      parameters:
      - name: path
        in: query
        description: Adds writableChildren for this znode.
        schema:
          type: string
      - name: key
        in: query
        description: Adds keyWritable for this etcd key.
        schema:
          type: string
      - name: keyBase64
        in: query
        description: "The key in Base64, if it is not text."
        schema:
          type: string
      - name: who
        in: query
        description: "Adds reach for this identity, as scheme:id, or for every identity\
          \ with this name. Requires the read or admin permission somewhere."
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: The caller's identity and permissions.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CallerAccess"
              examples:
                service:
                  description: service
                  value:
                    name: CN=billing
                    identities:
                    - ip:10.0.0.7
                    - x509:CN=billing
                    operator: false
                    admitted: true
                    clusterReadable: true
                    readableRoots:
                    - /config/billing
                    - /services/billing
                    znodePerms:
                    - read
                    - create
                    keyPerms: []
                    editableRules: []
                    readableServices:
                    - billing
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /digests:
    post:
      tags:
      - policies
      summary: "Compute a digest identity for ACLs, policies and operators"
      description: "ACLs, policies and quorate.operators identify a digest user by\
        \ a hash of user name and password. Computes that hash with the cluster's\
        \ algorithm. Neither the user name nor the password is stored."
      operationId: digest
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Login"
            examples:
              alice:
                description: alice
                value:
                  user: alice
                  password: secret
        required: true
      responses:
        "200":
          description: "The user's identity, for use in an ACL."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Digest"
              examples:
                alice:
                  description: alice
                  value:
                    scheme: digest
                    id: alice:aYXlLOpEooaV1cRAvUL1fp9Qt7E=
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /identity:
    get:
      tags:
      - policies
      summary: Get the caller's identities
      description: "Returns 401 if the user name appears in an ACL, a policy or quorate.operators,\
        \ but only with different passwords. Other endpoints treat such a caller as\
        \ a user without permissions."
      operationId: identity
      parameters:
      - name: consistency
        in: query
        description: Consistency level of the read.
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      responses:
        "200":
          description: The caller's authenticated identities.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Identified"
              examples:
                digest user:
                  description: digest user
                  value:
                    identities:
                    - ip:10.0.0.7
                    - digest:alice:aYXlLOpEooaV1cRAvUL1fp9Qt7E=
                    operator: false
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /login:
    get:
      tags:
      - policies
      summary: Get the OpenID Connect provider to sign in with
      description: Requires no authentication. Returns 404 unless quorate.login.client-id
        is set.
      operationId: loginProvider
      responses:
        "200":
          description: The provider and its public client.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/LoginProvider"
              examples:
                provider:
                  description: provider
                  value:
                    issuer: https://login.example/realms/main
                    clientId: quorate
                    scopes:
                    - openid
                    - profile
                    - offline_access
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /permissions:
    get:
      tags:
      - policies
      summary: Explain an identity's effective permissions at a path
      operationId: explainPermissions
      parameters:
      - name: path
        in: query
        description: Path of the znode.
        required: true
        schema:
          type: string
        example: /payments/card
      - name: who
        in: query
        description: "The identity to check, as scheme:id. A bare name matches every\
          \ identity with that name in the policy and the ACL that apply at the path;\
          \ digest:NAME matches those of that scheme. Default: the caller."
        schema:
          type: string
        example: group:payments
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: The effective permissions and the grants that they come from.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PolicyExplained"
              examples:
                explained:
                  description: explained
                  value:
                    path: /payments/card
                    perms:
                    - read
                    because:
                    - the policy of /payments grants read to world:anyone
                    - "the ACL of /payments/card grants read, write, create, delete,\
                      \ admin to world:anyone"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /rules:
    get:
      tags:
      - rules
      summary: List the rules
      description: "Lists the subtrees and prefixes that the caller may read, write\
        \ or administer. With ?path=, ?prefix= or ?prefixBase64=, returns only the\
        \ entry for it, or 404. The entry for all keys has the empty prefix."
      operationId: rules
      parameters:
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      - name: If-None-Match
        in: header
        description: ETags that the client has cached. Returns 304 if one of them
          is current.
        schema:
          type: string
      - name: Prefer
        in: header
        description: "Long polling, with If-None-Match: wait=30 waits up to 30 seconds\
          \ for a change. The maximum is 60."
        schema:
          type: string
      responses:
        "200":
          description: The rules.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RuleSets"
              examples:
                all:
                  description: all
                  value:
                    rules:
                    - path: /config/shop
                      version: 1
                      rules:
                      - match: '**/*.yml'
                        format: yaml
                        schema:
                          required:
                          - pool
                        secret: false
                        keepVersions: 20
        "304":
          description: "Not modified: the ETag matches If-None-Match."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
            Preference-Applied:
              $ref: "#/components/headers/Preference-Applied"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    put:
      tags:
      - rules
      summary: Set the rules of a subtree or key prefix
      description: Replaces the rules that are set exactly there. The rules of enclosing
        subtrees and prefixes apply too. Existing values stay as they are; the response
        lists those that violate the new rules. Requires the admin permission.
      operationId: setRules
      parameters:
      - name: path
        in: query
        description: Root of the subtree. Give either this or a prefix.
        schema:
          type: string
        example: /config/shop
      - name: dryRun
        in: query
        description: "Checks the rules and the existing values, but stores nothing."
        schema:
          type: boolean
      - name: prefix
        in: query
        description: Prefix of etcd keys; not empty.
        schema:
          type: string
      - name: prefixBase64
        in: query
        description: "The prefix in Base64, if it is not text."
        schema:
          type: string
      - name: allKeys
        in: query
        description: "All etcd keys, in place of a prefix."
        schema:
          type: boolean
      - name: If-Match
        in: header
        description: "The ETag of the rules, or their version in quotes. A mismatch\
          \ is 412."
        schema:
          type: string
      - name: If-None-Match
        in: header
        description: "*: the subtree or prefix must have no rules."
        schema:
          type: string
      requestBody:
        description: "One rule, or several in the field rules. A bare list is accepted\
          \ too."
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NewRules"
            examples:
              yaml:
                description: yaml
                value:
                  match: '**/*.yml'
                  format: yaml
                  schema:
                    required:
                    - pool
                  secret: false
                  keepVersions: 20
        required: true
      responses:
        "200":
          description: "The rules, in effect from the response's zxid."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/RulesSet"
              examples:
                yaml:
                  description: yaml
                  value:
                    path: /config/shop
                    version: 1
                    rules:
                    - match: '**/*.yml'
                      format: yaml
                      schema:
                        required:
                        - pool
                      secret: false
                      keepVersions: 20
                    existing:
                      checked: 1
                      unreadable: 0
                      complete: true
                      invalidCount: 1
                      invalid:
                      - path: /config/shop/application.yml
                        violations:
                        - pointer: /pool
                          line: 1
                          message: required property 'pool' not found
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    delete:
      tags:
      - rules
      summary: Remove the rules of a subtree or key prefix
      operationId: removeRules
      parameters:
      - name: path
        in: query
        description: Root of the subtree. Give either this or a prefix.
        schema:
          type: string
        example: /config/shop
      - name: prefix
        in: query
        description: Prefix of etcd keys; not empty.
        schema:
          type: string
      - name: prefixBase64
        in: query
        description: "The prefix in Base64, if it is not text."
        schema:
          type: string
      - name: allKeys
        in: query
        description: "All etcd keys, in place of a prefix."
        schema:
          type: boolean
      - name: If-Match
        in: header
        description: "The ETag of the rules, or their version in quotes. A mismatch\
          \ is 412."
        schema:
          type: string
      - name: If-None-Match
        in: header
        description: "*: the subtree or prefix must have no rules."
        schema:
          type: string
      responses:
        "204":
          description: The rules were removed.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
          content: {}
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /rules/validate:
    post:
      tags:
      - rules
      summary: Validate a value without writing it
      description: Requires the permission to read or to write the znode or key.
      operationId: validateValue
      parameters:
      - name: path
        in: query
        description: "Path of the znode, which need not exist. Give either this or\
          \ a key."
        schema:
          type: string
        example: /config/shop/application.yml
      - name: key
        in: query
        description: The etcd key.
        schema:
          type: string
      - name: keyBase64
        in: query
        description: "The key in Base64, if it is not text."
        schema:
          type: string
      requestBody:
        description: The value.
        content:
          application/octet-stream:
            schema:
              type: string
              format: binary
      responses:
        "200":
          description: "The result, for an invalid value too."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Validation"
              examples:
                invalid:
                  description: invalid
                  value:
                    valid: false
                    violations:
                    - pointer: /pool
                      line: 1
                      message: required property 'pool' not found
                    rules:
                    - path: /config/shop
                      match: '**/*.yml'
                      format: yaml
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /rules/validate-all:
    post:
      tags:
      - rules
      summary: Validate the values of several znodes without writing them
      description: "Skips the znodes that the caller may neither read nor write, and\
        \ fails if that leaves none. With ruleChanges, which need the admin permission,\
        \ predicts those changes in order, and validates against the resulting rules."
      operationId: validateValues
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ValuesToValidate"
            examples:
              one:
                description: one
                value:
                  values:
                  - path: /config/shop/application.yml
                    data: "port: 80"
        required: true
      responses:
        "200":
          description: The invalid values.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/InvalidValues"
              examples:
                one:
                  description: one
                  value:
                    invalidCount: 1
                    invalid:
                    - path: /config/shop/application.yml
                      violations:
                      - pointer: /pool
                        line: 1
                        message: required property 'pool' not found
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /setup:
    get:
      tags:
      - setup
      summary: Export the setup of a subtree
      description: Returns a setup that plans no change. Quorate-Warning names unreadable
        paths. Requires the admin permission at the path and in every policy below
        it.
      operationId: exportSetup
      parameters:
      - name: path
        in: query
        description: Root of the subtree. Defaults to the root.
        schema:
          type: string
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: The setup.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Setup"
              examples:
                team:
                  description: team
                  value:
                    /teams/shop:
                      grants:
                        world:anyone:
                        - all
                      rules:
                      - team: shop
                        maxCount: 10000
                    /teams/shop/orders:
                      queue:
                        maxAttempts: 5
                        dead: /teams/shop/failed
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    post:
      tags:
      - setup
      summary: Plan or apply a setup
      description: "Makes the policies, rules and queue settings match the body in\
        \ one atomic write, and creates missing paths. If the setup revokes a permission,\
        \ changes that stored data prevents are omitted. Requires the admin permission\
        \ at the topmost paths and in every policy below them. An error's pointer\
        \ field locates its cause in the body."
      operationId: applySetup
      parameters:
      - name: path
        in: query
        description: "With delete=true, the subtree in which policies and rules outside\
          \ the body's paths are reported. Defaults to the root."
        schema:
          type: string
      - name: dryRun
        in: query
        description: "Returns the plan, and changes nothing."
        schema:
          type: boolean
      - name: delete
        in: query
        description: "Also removes the policies and rules at or below the body's paths\
          \ that it lacks, and allows dropping kept versions."
        schema:
          type: boolean
      - name: If-Match
        in: header
        description: The ETag of a dry run. The request fails with 412 if its plan
          has changed since.
        schema:
          type: string
      - name: allow-wider-access
        in: query
        description: "Allows clients to gain read access: true, or a comma-separated\
          \ list of the identities that may gain, such as group:live. Otherwise such\
          \ a request fails with 409 WIDERACCESS, also as a dry run."
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Setup"
            examples:
              team:
                description: team
                value:
                  /teams/shop:
                    grants:
                      world:anyone:
                      - all
                    rules:
                    - team: shop
                      maxCount: 10000
                  /teams/shop/orders:
                    queue:
                      maxAttempts: 5
                      dead: /teams/shop/failed
        required: true
      responses:
        "200":
          description: The changes.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            ETag:
              $ref: "#/components/headers/ETag"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SetupResult"
              examples:
                plan:
                  description: plan
                  value:
                    etag: s9c41d07be2a6f318
                    applied: false
                    changes:
                    - action: add
                      section: policy
                      path: /teams/shop
                      details:
                      - grants group:shop read
                    missingPaths:
                    - /teams/shop
                    droppedVersions: 0
                    omitted: []
                    outside: []
                    retainedAccess: []
                    warnings: []
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "412":
          $ref: "#/components/responses/PreconditionFailed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /cluster:
    get:
      tags:
      - cluster
      summary: List the cluster members
      operationId: cluster
      parameters:
      - name: last-known
        in: query
        description: "Has no effect: an unreachable member always has its last known\
          \ HTTP address."
        schema:
          type: boolean
      responses:
        "200":
          description: The membership as seen by the responding member.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Cluster"
              examples:
                one member:
                  description: one member
                  value:
                    clusterId: 456f32a2-80f1-a30e-6321-887f668ac8de
                    members:
                    - id: 1
                      role: leader
                      term: 3
                      applied: 130
                      committed: 130
                      lag: 0
                      addresses:
                        http: host1:8080
                        zookeeper: host1:2181
                        replication: host1:9641
                      health: ok
                      zone: eu-west
                      roundTripMs:
                        "2": 0.4
                        "3": 61.2
                      heap:
                        used: 3000
                        budget: 268435456
                        data: 2000
                        history: 1000
                        keptVersions: 0
                      version: 0.13.0
                      formatLevel: 13
                    formatLevel: 13
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /activity:
    get:
      tags:
      - cluster
      summary: "Get the busiest paths and clients, slow requests, and the last hour's\
        \ request rates"
      description: "Covers all client ports of this member. Path and client rates\
        \ are measured over the last few seconds; under load, requests are sampled.\
        \ Operators only."
      operationId: activity
      responses:
        "200":
          description: "Paths and clients, busiest first, and slow requests, newest\
            \ first."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Activity"
              examples:
                activity:
                  description: activity
                  value:
                    paths:
                    - name: /app/config
                      readsPerSecond: 120.5
                      writesPerSecond: 0.2
                    clients:
                    - name: 10.0.0.7
                      readsPerSecond: 120.5
                      writesPerSecond: 0.2
                    slow:
                    - time: 2026-12-01T10:00:00Z
                      tookMs: 210
                      kind: write
                      path: /app/config
                      client: 10.0.0.7
                    hour:
                    - time: 2026-12-01T10:00:00Z
                      readsPerSecond: 120.5
                      writesPerSecond: 0.2
                      writeMs: 1.4
                      slowestWriteMs: 9.8
                    largest:
                    - path: /app
                      heapBytes: 52428800
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /backup:
    get:
      tags:
      - cluster
      summary: Download a backup
      description: "Returns a consistent backup of the state at the zxid in the Quorate-Zxid\
        \ header: znodes, ACLs, sessions and settings, but not the history. Does not\
        \ block writes. Any member can serve it. Operators only. Without quorate.operators,\
        \ the client must be able to read every value outside /zookeeper."
      operationId: backup
      responses:
        "200":
          description: The checksummed backup file. Quorate-Backup-Bytes gives its
            size.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Content-Disposition:
              $ref: "#/components/headers/Content-Disposition"
            Quorate-Backup-Bytes:
              $ref: "#/components/headers/Quorate-Backup-Bytes"
          content:
            application/octet-stream:
              schema:
                type: string
                format: binary
              examples:
                backup file:
                  description: backup file
                  value: (binary)
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /cluster/leader:
    post:
      tags:
      - cluster
      summary: Transfer leadership to another member
      operationId: transferLeadership
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Leader"
            examples:
              to member 1:
                description: to member 1
                value:
                  id: 1
      responses:
        "200":
          description: Leadership was transferred to the requested member.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Cluster"
              examples:
                members:
                  description: members
                  value:
                    clusterId: 456f32a2-80f1-a30e-6321-887f668ac8de
                    members:
                    - id: 1
                      role: leader
                      term: 3
                      applied: 130
                      committed: 130
                      lag: 0
                      addresses:
                        http: host1:8080
                        zookeeper: host1:2181
                        replication: host1:9641
                      health: ok
                      zone: eu-west
                      roundTripMs:
                        "2": 0.4
                        "3": 61.2
                      heap:
                        used: 3000
                        budget: 268435456
                        data: 2000
                        history: 1000
                        keptVersions: 0
                      version: 0.13.0
                      formatLevel: 13
                    formatLevel: 13
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /cluster/members:
    post:
      tags:
      - cluster
      summary: Add a member
      operationId: addMember
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NewMember"
            examples:
              voter:
                description: voter
                value:
                  id: 4
                  address: host4:9641
                  role: voter
      responses:
        "201":
          description: The member was added. A new voter starts voting once it has
            caught up.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Cluster"
              examples:
                members:
                  description: members
                  value:
                    clusterId: 456f32a2-80f1-a30e-6321-887f668ac8de
                    members:
                    - id: 1
                      role: leader
                      term: 3
                      applied: 130
                      committed: 130
                      lag: 0
                      addresses:
                        http: host1:8080
                        zookeeper: host1:2181
                        replication: host1:9641
                      health: ok
                      zone: eu-west
                      roundTripMs:
                        "2": 0.4
                        "3": 61.2
                      heap:
                        used: 3000
                        budget: 268435456
                        data: 2000
                        history: 1000
                        keptVersions: 0
                      version: 0.13.0
                      formatLevel: 13
                    formatLevel: 13
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /cluster/members/{id}:
    delete:
      tags:
      - cluster
      summary: Remove a member
      operationId: removeMember
      parameters:
      - name: id
        in: path
        required: true
        schema:
          type: string
      responses:
        "204":
          description: The member was removed.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    patch:
      tags:
      - cluster
      summary: Change a member's replication address
      operationId: updateMember
      parameters:
      - name: id
        in: path
        required: true
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/MemberUpdate"
            examples:
              to another host:
                description: to another host
                value:
                  address: host5:9641
      responses:
        "200":
          description: The address was changed. A running member binds it at its next
            start.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Cluster"
              examples:
                members:
                  description: members
                  value:
                    clusterId: 456f32a2-80f1-a30e-6321-887f668ac8de
                    members:
                    - id: 1
                      role: leader
                      term: 3
                      applied: 130
                      committed: 130
                      lag: 0
                      addresses:
                        http: host1:8080
                        zookeeper: host1:2181
                        replication: host1:9641
                      health: ok
                      zone: eu-west
                      roundTripMs:
                        "2": 0.4
                        "3": 61.2
                      heap:
                        used: 3000
                        budget: 268435456
                        data: 2000
                        history: 1000
                        keptVersions: 0
                      version: 0.13.0
                      formatLevel: 13
                    formatLevel: 13
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /cluster/safe-to-stop:
    get:
      tags:
      - cluster
      summary: Wait until the quorum does not depend on this member
      description: "For Kubernetes' preStop hook and for scripts. Gets 503 after 10\
        \ min. Requests to all voters shut the cluster down, and all succeed, if they\
        \ come from an operator or have the Helm chart's Quorate-Stop-Token header."
      operationId: awaitSafeToStop
      responses:
        "204":
          description: "The other voters are a quorum, or the cluster has none or\
            \ fewer than 3 voters."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /cluster/settings:
    get:
      tags:
      - cluster
      summary: Get the cluster-wide settings
      operationId: settings
      parameters:
      - name: view
        in: query
        description: "Has no effect: the response has every setting."
        schema:
          type: string
          enum:
          - limits
          - all
      - name: consistency
        in: query
        description: "Read consistency. linearizable (default): reflects every write\
          \ acknowledged before the request. session: at least as recent as Quorate-Min-Zxid.\
          \ local: this member's current state, which may be stale."
        schema:
          type: string
          enum:
          - linearizable
          - session
          - local
      - name: Quorate-Min-Zxid
        in: header
        description: "With consistency=session or local: the minimum zxid to read,\
          \ taken from the Quorate-Zxid header of an earlier response."
        schema:
          type: string
      - name: Quorate-Max-Staleness
        in: header
        description: "With consistency=local or session: the maximum staleness, such\
          \ as 2s. Returns 503 if this member's data may be older."
        schema:
          type: string
      responses:
        "200":
          description: The settings.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ClusterSettings"
              examples:
                defaults:
                  description: defaults
                  value:
                    maxDataSize: 1MB
                    historyEvents: 100000
                    historySize: 64MB
                    minSessionTimeout: 4s
                    maxSessionTimeout: 40s
                    enforceQuota: false
                    closed: false
                    idempotencyKeys: 100000
                    idempotencySize: 32MB
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    patch:
      tags:
      - cluster
      summary: Update the cluster-wide settings
      description: Omitted settings are unchanged. Operators only.
      operationId: changeSettings
      parameters:
      - name: allow-wider-access
        in: query
        description: "Allows clients to gain read access: true, or a comma-separated\
          \ list of the identities that may gain, such as group:live. Otherwise such\
          \ a request fails with 409 WIDERACCESS, also as a dry run."
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/ClusterSettings"
            examples:
              raise the data size limit:
                description: raise the data size limit
                value:
                  maxDataSize: 5MB
      responses:
        "200":
          description: "The updated settings, which apply to every member."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Quorate-Warning:
              $ref: "#/components/headers/Quorate-Warning"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/ClusterSettings"
              examples:
                settings:
                  description: settings
                  value:
                    maxDataSize: 1MB
                    historyEvents: 100000
                    historySize: 64MB
                    minSessionTimeout: 4s
                    maxSessionTimeout: 40s
                    enforceQuota: false
                    closed: false
                    idempotencyKeys: 100000
                    idempotencySize: 32MB
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /cluster/upgrade:
    post:
      tags:
      - cluster
      summary: Finalize an upgrade
      operationId: finalizeUpgrade
      responses:
        "200":
          description: The cluster uses the members' format level. No member can be
            rolled back.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Cluster"
              examples:
                members:
                  description: members
                  value:
                    clusterId: 456f32a2-80f1-a30e-6321-887f668ac8de
                    members:
                    - id: 1
                      role: leader
                      term: 3
                      applied: 130
                      committed: 130
                      lag: 0
                      addresses:
                        http: host1:8080
                        zookeeper: host1:2181
                        replication: host1:9641
                      health: ok
                      zone: eu-west
                      roundTripMs:
                        "2": 0.4
                        "3": 61.2
                      heap:
                        used: 3000
                        budget: 268435456
                        data: 2000
                        history: 1000
                        keptVersions: 0
                      version: 0.13.0
                      formatLevel: 13
                    formatLevel: 13
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /mirror:
    get:
      tags:
      - cluster
      summary: Get the mirror's status and replication lag
      operationId: mirrorStatus
      responses:
        "200":
          description: The mirror's status. lagMs is an upper bound on the replication
            lag.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Mirror"
              examples:
                caught up:
                  description: caught up
                  value:
                    from: https://other:8080
                    path: /
                    into: /
                    phase: following
                    zxid: "0x2a"
                    keys: mirrored
                    revision: 17
                    lagMs: 140
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    post:
      tags:
      - cluster
      summary: Start mirroring another cluster
      description: "Makes this cluster a standby that continuously replicates the\
        \ source cluster. The mirrored data is read-only until the standby is promoted.\
        \ There must be no znodes below \"into\". A mirror of / into / includes etcd\
        \ keys, leases, users and roles, and requires that this cluster has none yet.\
        \ The mirror's identity must be an operator of the source that can read everything,\
        \ unless \"partial\" is set. A closed source needs a closed standby. Operators\
        \ only."
      operationId: mirror
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/MirrorRequest"
            examples:
              everything:
                description: everything
                value:
                  from: https://other:8080
                  path: /
                  into: /
                  user: ops:secret
      responses:
        "202":
          description: Mirroring has started.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Mirror"
              examples:
                following:
                  description: following
                  value:
                    from: https://other:8080
                    path: /
                    into: /
                    phase: following
                    zxid: "0x2a"
                    keys: mirrored
                    revision: 17
                    lagMs: 140
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    delete:
      tags:
      - cluster
      summary: Stop mirroring
      description: "The mirrored znodes and keys remain and become writable. The source\
        \ is not contacted. If keys were mirrored, etcd's revision is raised above\
        \ the source's. The zxid is not, so a failover needs a promotion instead.\
        \ Operators only."
      operationId: endMirror
      responses:
        "204":
          description: Mirroring has stopped.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /mirror/keys:
    get:
      tags:
      - cluster
      summary: "Stream keys, leases, users and roles to a standby"
      description: "Called by a standby cluster on its source. The stream is endless\
        \ and its format is internal. Like a backup, it contains password hashes.\
        \ Operators only."
      operationId: mirrorKeys
      parameters:
      - name: revision
        in: query
        description: "The standby's current revision. If omitted, the stream starts\
          \ with a snapshot."
        schema:
          type: integer
      - name: digest
        in: query
        description: The digest of the standby's keys.
        schema:
          type: string
      responses:
        "200":
          description: The key feed.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/vnd.quorate.key-feed:
              schema:
                type: string
                format: binary
              examples:
                a stream:
                  description: a stream
                  value: (binary)
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /mirror/policies:
    get:
      tags:
      - cluster
      summary: List all policies for a standby
      description: Called by a standby cluster on its source. The format is internal.
        Operators only.
      operationId: mirrorPolicies
      parameters:
      - name: digest
        in: query
        description: Omits the policies if they still have this digest.
        schema:
          type: string
      responses:
        "200":
          description: The policies at one zxid.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/SourcePolicies"
              examples:
                none:
                  description: none
                  value:
                    zxid: 44
                    digest: 4f53cd
                    closed: true
                    policies: []
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /mirror/policy-differences:
    get:
      tags:
      - cluster
      summary: Compare the standby's policies with the source's
      description: The comparison that quorate doctor reports. Operators only.
      operationId: mirrorPolicyDifferences
      responses:
        "200":
          description: The differences.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PolicyDifferences"
              examples:
                outdated:
                  description: outdated
                  value:
                    paths:
                    - /payments
                    onlySourceClosed: false
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /mirror/promote:
    post:
      tags:
      - cluster
      summary: Promote the standby to an independent cluster
      description: "Waits a few seconds for the source's latest changes, then stops\
        \ mirroring and accepts writes. Fails with 409 if the standby is still copying.\
        \ Operators only."
      operationId: promoteMirror
      parameters:
      - name: bump-revision
        in: query
        description: "Advance the revision far beyond the source's, so that every\
          \ resumed key watch is cancelled as compacted. Default: true if keys are\
          \ mirrored and missing is not 0."
        schema:
          type: boolean
      - name: force
        in: query
        description: "Promote a standby that is still copying, and so has partial\
          \ data."
        schema:
          type: boolean
      responses:
        "200":
          description: "The standby is promoted. zxid: the source zxid up to which\
            \ everything was replicated. missing: the number of later zxids on the\
            \ source; null if the source does not respond or no longer continues the\
            \ mirrored data, if the mirror cannot read everything, or if phase is\
            \ copying."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PromotedMirror"
              examples:
                complete:
                  description: complete
                  value:
                    zxid: "0x2a"
                    phase: following
                    keys: mirrored
                    revision: 17
                    missing: 0
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /mirror/purges:
    get:
      tags:
      - cluster
      summary: List the latest purges for a standby
      description: Called by a standby cluster on its source. The format is internal.
        Operators only.
      operationId: mirrorPurges
      parameters:
      - name: after
        in: query
        description: Lists only the purges after this zxid.
        schema:
          type: integer
      responses:
        "200":
          description: "The purges, oldest first."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/PurgeList"
              examples:
                a znode:
                  description: a znode
                  value:
                    purges:
                    - zxid: 44
                      path: /leaked
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /mirror/resync:
    post:
      tags:
      - cluster
      summary: Replace the standby's data with that of the current source
      description: "A mirror stops if its source has another cluster ID or has lost\
        \ writes. This accepts the cluster that is now at the source's address, and\
        \ deletes or overwrites all mirrored data that differs from that cluster's.\
        \ Operators only."
      operationId: resyncMirror
      parameters:
      - name: add-policies
        in: query
        description: Also mirror the source's policies from now on.
        schema:
          type: boolean
      responses:
        "202":
          description: The resync has started.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Mirror"
              examples:
                following:
                  description: following
                  value:
                    from: https://other:8080
                    path: /
                    into: /
                    phase: following
                    zxid: "0x2a"
                    keys: mirrored
                    revision: 17
                    lagMs: 140
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /diagnostics/doctor:
    get:
      tags:
      - diagnostics
      summary: Check the cluster and this member for problems
      description: "Runs the checks of quorate doctor, with the caller's permissions.\
        \ The command adds those of the advertised addresses and the client's clock,\
        \ and compares the members. Some checks scan the tree, so do not use it as\
        \ a probe. The texts may change between releases. Operators only, unless partial\
        \ is set."
      operationId: doctor
      parameters:
      - name: scope
        in: query
        description: member omits the checks of the cluster and its data. Defaults
          to all.
        schema:
          type: string
          enum:
          - all
          - member
      - name: production
        in: query
        description: Adds the production checklist.
        schema:
          type: boolean
      - name: partial
        in: query
        description: "Admits every caller that may read /cluster, and skips the checks\
          \ that need an operator."
        schema:
          type: boolean
      responses:
        "200":
          description: "The results, also if there are problems."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/DoctorReport"
              examples:
                one finding:
                  description: one finding
                  value:
                    member: 1
                    findings:
                    - severity: major
                      finding: member 3 is unreachable from the other members
                      remedy: "start it, or check its network and its disk"
                    warnings: []
                    skipped: []
                    subjects: {}
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /diagnostics/health:
    get:
      tags:
      - diagnostics
      summary: Get this member's health checks
      description: "Returns the /actuator/health response on the API port, even if\
        \ management.server.port moves the actuator to another port. The status is\
        \ 200 even if the member is unhealthy. Operators only."
      operationId: memberHealth
      responses:
        "200":
          description: The result of each health check.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/MemberHealth"
              examples:
                healthy:
                  description: healthy
                  value:
                    status: UP
                    components:
                      quorum:
                        status: UP
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /diagnostics/metrics:
    get:
      tags:
      - diagnostics
      summary: Get this member's metrics
      description: "Returns the /actuator/prometheus response on the API port, even\
        \ if management.server.port moves the actuator to another port. Operators\
        \ only."
      operationId: memberMetrics
      responses:
        "200":
          description: The metrics in the Prometheus text format.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            text/plain:
              schema:
                type: string
              examples:
                one metric:
                  description: one metric
                  value: quorate_znodes 12.0
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /diagnostics/overload:
    get:
      tags:
      - diagnostics
      summary: List the overloaded members
      description: "Returns the members that have been overloaded or starting in the\
        \ last 2 s, as the leader knows them. Without a leader, only the responding\
        \ member is covered. Operators only."
      operationId: clusterOverload
      responses:
        "200":
          description: The overloaded members and their causes.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Overload"
              examples:
                full port:
                  description: full port
                  value:
                    members:
                    - id: 2
                      causes:
                      - connections
                    expirySuspended: 14
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /diagnostics/security:
    get:
      tags:
      - diagnostics
      summary: "Get this member's operators, revocations and audit log size"
      description: The facts that quorate doctor compares between members. Operators
        only.
      operationId: memberSecurity
      responses:
        "200":
          description: The facts of the responding member.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/MemberSecurity"
              examples:
                one operator:
                  description: one operator
                  value:
                    operators:
                    - x509:CN=admin
                    revoked: none
                    auditBytes: 4096
                    freeBytes: 900000000
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /diagnostics/setup:
    get:
      tags:
      - diagnostics
      summary: Get this member's security and backup setup
      description: The facts that quorate doctor --production checks. Operators only.
      operationId: memberSetup
      responses:
        "200":
          description: The setup of the responding member.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/MemberSetup"
              examples:
                secure:
                  description: secure
                  value:
                    id: 1
                    tls: true
                    plaintextPorts: []
                    peerAuthentication: true
                    operators: true
                    unmatchableOperators: []
                    rootRestricted: true
                    anonymouslyWritable: []
                    audit: true
                    archive: true
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /migration:
    get:
      tags:
      - migration
      summary: Get the migration status
      description: Any member can serve it. Returns 404 if there is no migration.
        Operators only.
      operationId: migration
      parameters:
      - name: optional
        in: query
        description: Return 204 instead of 404 if there is no migration.
        schema:
          type: boolean
      responses:
        "200":
          description: "The phase, the replication position, and any problems with\
            \ their remedies."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/MigrationStatus"
              examples:
                status:
                  description: status
                  value:
                    phase: following
                    from: "zk1:2181,zk2:2181,zk3:2181"
                    zxid: "0x500000007"
                    lagTransactions: 0
                    znodes: 1200
                    sessions: 14
                    digest: equal
                    problems: []
        "204":
          description: "There is no migration, and the optional parameter was set."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    post:
      tags:
      - migration
      summary: Start a migration from ZooKeeper or etcd
      description: "From ZooKeeper: this cluster, which must have no znodes, joins\
        \ the ZooKeeper ensemble as an observer and replicates its tree, preserving\
        \ zxids. The cluster is read-only during the migration. The ensemble needs\
        \ no configuration change. From etcd: this cluster, which must have no etcd\
        \ keys, leases or users, replicates them with their revisions, and serves\
        \ no etcd clients until the cutover. Its znodes stay writable. If only client\
        \ certificates protect etcd, and a client without credentials could read the\
        \ keys here, the response is 409 WIDERACCESS. Operators only."
      operationId: startMigration
      parameters:
      - name: allow-wider-access
        in: query
        description: "Allows clients to gain read access: true, or a comma-separated\
          \ list of the identities that may gain, such as group:live. Otherwise such\
          \ a request fails with 409 WIDERACCESS, also as a dry run."
        schema:
          type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/MigrationSource"
            examples:
              three servers:
                description: three servers
                value:
                  from: "zk1:2181,zk2:2181,zk3:2181"
      responses:
        "202":
          description: The migration has started.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/MigrationStatus"
              examples:
                status:
                  description: status
                  value:
                    phase: following
                    from: "zk1:2181,zk2:2181,zk3:2181"
                    zxid: "0x500000007"
                    lagTransactions: 0
                    znodes: 1200
                    sessions: 14
                    digest: equal
                    problems: []
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    delete:
      tags:
      - migration
      summary: Abort the migration
      description: "Deletes the replicated data. After a migration from etcd, unfreezes\
        \ etcd; etcd clients stay locked out of this cluster until release is set.\
        \ Operators only."
      operationId: abandonMigration
      parameters:
      - name: release
        in: query
        description: Serve etcd clients again. No client may know the addresses of
          both clusters.
        schema:
          type: boolean
      responses:
        "202":
          description: "The leader cannot reach etcd to unfreeze it, and keeps trying."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/MigrationStatus"
              examples:
                status:
                  description: status
                  value:
                    phase: following
                    from: "zk1:2181,zk2:2181,zk3:2181"
                    zxid: "0x500000007"
                    lagTransactions: 0
                    znodes: 1200
                    sessions: 14
                    digest: equal
                    problems: []
        "204":
          description: The cluster has stopped replicating from the source.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /export:
    get:
      tags:
      - migration
      summary: Export the state in ZooKeeper's or etcd's format
      description: "With format=zookeeper, returns a tar archive from which a ZooKeeper\
        \ ensemble can start: unpack it in the dataDir of every server. With format=etcd,\
        \ returns the keys, leases, users and roles as a snapshot for etcdutl snapshot\
        \ restore. The Quorate-Zxid header gives the zxid of the export. Does not\
        \ block writes. Operators only. Without quorate.operators, the client must\
        \ be able to read every value outside /zookeeper."
      operationId: export
      parameters:
      - name: format
        in: query
        required: true
        schema:
          type: string
          enum:
          - zookeeper
          - etcd
        example: zookeeper
      - name: allow-wider-access
        in: query
        description: "Allows clients to gain read access: true, or a comma-separated\
          \ list of the identities that may gain, such as group:live. Otherwise such\
          \ a request fails with 409 WIDERACCESS, also as a dry run."
        schema:
          type: string
      responses:
        "200":
          description: "The tar archive, or with format=etcd the snapshot (application/octet-stream)."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Content-Disposition:
              $ref: "#/components/headers/Content-Disposition"
            Quorate-Backup-Bytes:
              $ref: "#/components/headers/Quorate-Backup-Bytes"
            Quorate-Keys:
              $ref: "#/components/headers/Quorate-Keys"
            Quorate-Znodes:
              $ref: "#/components/headers/Quorate-Znodes"
            Quorate-Revision:
              $ref: "#/components/headers/Quorate-Revision"
            Quorate-Passwords-Omitted:
              $ref: "#/components/headers/Quorate-Passwords-Omitted"
          content:
            application/x-tar:
              schema:
                type: string
                format: binary
              examples:
                an archive:
                  description: an archive
                  value: (binary)
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
    post:
      tags:
      - migration
      summary: Migrate back to ZooKeeper or etcd
      description: "Makes this cluster read-only and returns the same file as GET\
        \ /export, so that the export contains every write. DELETE /migration makes\
        \ the cluster writable again. Operators only."
      operationId: leave
      parameters:
      - name: format
        in: query
        required: true
        schema:
          type: string
          enum:
          - zookeeper
          - etcd
        example: zookeeper
      - name: allow-wider-access
        in: query
        description: "Allows clients to gain read access: true, or a comma-separated\
          \ list of the identities that may gain, such as group:live. Otherwise such\
          \ a request fails with 409 WIDERACCESS, also as a dry run."
        schema:
          type: string
      responses:
        "200":
          description: "The tar archive, or with format=etcd the snapshot (application/octet-stream)."
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
            Content-Disposition:
              $ref: "#/components/headers/Content-Disposition"
            Quorate-Backup-Bytes:
              $ref: "#/components/headers/Quorate-Backup-Bytes"
            Quorate-Keys:
              $ref: "#/components/headers/Quorate-Keys"
            Quorate-Znodes:
              $ref: "#/components/headers/Quorate-Znodes"
            Quorate-Revision:
              $ref: "#/components/headers/Quorate-Revision"
            Quorate-Passwords-Omitted:
              $ref: "#/components/headers/Quorate-Passwords-Omitted"
          content:
            application/x-tar:
              schema:
                type: string
                format: binary
              examples:
                an archive:
                  description: an archive
                  value: (binary)
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
  /migration/finish:
    post:
      tags:
      - migration
      summary: Cut over from ZooKeeper or etcd
      description: "Rejected with 409 unless the data has been verified to match the\
        \ source's. etcd is frozen first. While this request is pending, the problems\
        \ field of GET /migration names the server to stop next. If Quorate cannot\
        \ detect that a server has stopped, confirm it in a second request with the\
        \ stopped field. Operators only."
      operationId: finishMigration
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/MigrationEnd"
            examples:
              verified:
                description: verified
                value: {}
      responses:
        "200":
          description: The cutover is complete. The took field is the write downtime.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/MigrationStatus"
              examples:
                done:
                  description: done
                  value:
                    took: 1.8s
                    sessions: 14
                    znodes: 1200
                    zxid: "0x1000500000000"
        "202":
          description: Some of the source's servers are still running. Repeat the
            request to keep waiting.
          headers:
            Quorate-Zxid:
              $ref: "#/components/headers/Quorate-Zxid"
            Quorate-Cluster:
              $ref: "#/components/headers/Quorate-Cluster"
            Quorate-Staleness-Ms:
              $ref: "#/components/headers/Quorate-Staleness-Ms"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/MigrationStatus"
              examples:
                status:
                  description: status
                  value:
                    phase: following
                    from: "zk1:2181,zk2:2181,zk3:2181"
                    zxid: "0x500000007"
                    lagTransactions: 0
                    znodes: 1200
                    sessions: 14
                    digest: equal
                    problems: []
        "400":
          $ref: "#/components/responses/BadRequest"
        "401":
          $ref: "#/components/responses/Unauthorized"
        "403":
          $ref: "#/components/responses/Forbidden"
        "404":
          $ref: "#/components/responses/NotFound"
        "409":
          $ref: "#/components/responses/Conflict"
        "410":
          $ref: "#/components/responses/Gone"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/TooManyRequests"
        "503":
          $ref: "#/components/responses/Unavailable"
        default:
          $ref: "#/components/responses/OtherError"
components:
  schemas:
    Acl:
      type: object
      additionalProperties: true
      properties:
        acl:
          type: array
          items:
            $ref: "#/components/schemas/AclEntry"
        aversion:
          type: integer
          format: int32
      required:
      - acl
      - aversion
    AclEntry:
      type: object
      additionalProperties: true
      properties:
        scheme:
          type: string
          description: "world, auth, digest, ip, x509, jwt, group or sasl."
          example: world
        id:
          type: string
        perms:
          type: array
          example:
          - read
          - write
          items:
            type: string
    Activity:
      type: object
      additionalProperties: true
      properties:
        paths:
          type: array
          items:
            $ref: "#/components/schemas/Busy"
        clients:
          type: array
          items:
            $ref: "#/components/schemas/Busy"
        slow:
          type: array
          items:
            $ref: "#/components/schemas/SlowRequest"
        hour:
          type: array
          description: "The last hour in 30 s intervals, oldest first."
          items:
            $ref: "#/components/schemas/RecentSpan"
        largest:
          type: array
          description: The largest subtrees and key prefixes that the caller may read.
          items:
            $ref: "#/components/schemas/LargeScope"
    AddedItem:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        item:
          type: string
    Addresses:
      type: object
      additionalProperties: true
      properties:
        http:
          type: string
          description: The last known one if the member is unreachable.
        zookeeper:
          type: string
        etcd:
          type: string
        replication:
          type: string
    AppliedRule:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        prefix:
          type: string
        prefixBase64:
          type: string
        match:
          type: string
        format:
          type: string
      required:
      - format
    Author:
      type:
      - object
      - "null"
      additionalProperties: true
      properties:
        identity:
          type: string
        session:
          type:
          - string
          - "null"
    Barrier:
      type: object
      additionalProperties: true
      properties:
        present:
          type: integer
          format: int32
          description: Number of parties that have arrived.
        timeoutMs:
          type: integer
          format: int32
        session:
          $ref: "#/components/schemas/OpenedSession"
    BarrierRequest:
      type: object
      properties:
        parties:
          type: integer
          format: int32
          maximum: 10000
          minimum: 1
        ttl:
          type: string
          description: "Without Quorate-Session: opens a session with this timeout."
          example: 15s
    Busy:
      type: object
      additionalProperties: true
      properties:
        name:
          type: string
        readsPerSecond:
          type: number
          format: double
        writesPerSecond:
          type: number
          format: double
    CallerAccess:
      type: object
      additionalProperties: true
      properties:
        name:
          type: string
          description: "The user, or else the certificate's subject. Absent if anonymous."
        identities:
          type: array
          description: In the scheme:id format of ACLs and policies.
          items:
            type: string
        operator:
          type: boolean
          description: Whether the caller is an operator and may administer the cluster.
        admitted:
          type: boolean
          description: False if the cluster is closed and grants the caller nothing.
        clusterReadable:
          type: boolean
          description: Whether the caller may read the members and settings at /cluster.
        readableRoots:
          type: array
          description: "Up to 1,000 readable znodes without a readable parent, found\
            \ at and below / and the paths of policies."
          items:
            type: string
        znodePerms:
          type: array
          description: The permissions that the caller has in some part of the tree.
          items:
            type: string
        keyPerms:
          type: array
          description: "read and write if some etcd key allows them; admin for users,\
            \ roles and the rules of key prefixes."
          items:
            type: string
        editableRules:
          type: array
          description: The paths of existing rules that the caller may change.
          items:
            type: string
        secretRulesTag:
          type: string
          description: "Changes whenever a rule that marks secrets does: discard the\
            \ values that were read before. Absent if the caller may read nothing."
        readableServices:
          type: array
          description: The services that the caller may read. Absent if it may list
            them.
          items:
            type: string
        writableChildren:
          type: array
          description: "With ?path=: the names of up to 10,000 children that it may\
            \ write."
          items:
            type: string
        keyWritable:
          type: boolean
          description: "With ?key=: whether the caller may put and delete that key."
        reach:
          $ref: "#/components/schemas/Reach"
      required:
      - admitted
      - clusterReadable
      - editableRules
      - identities
      - keyPerms
      - operator
      - readableRoots
      - znodePerms
    Child:
      type: object
      additionalProperties: true
      properties:
        name:
          type: string
        code:
          type: string
          description: NOAUTH if the caller may not read the znode; all fields except
            name are then absent.
        data:
          type: string
        dataBase64:
          type: string
        secret:
          type: boolean
          description: true if the value is a secret and was left out; otherwise absent.
        contentType:
          type: string
        version:
          type: integer
          format: int32
          description: "Present, as is etag, with the data of a child that has no\
            \ stat."
        etag:
          type: string
        stat:
          $ref: "#/components/schemas/Stat"
        acl:
          type: array
          description: "Present only with include=acl, as are restricted, mode, ttl\
            \ and sequence."
          items:
            $ref: "#/components/schemas/AclEntry"
        restricted:
          type: boolean
          description: "Whether an ACL, a policy or a closed cluster denies reading\
            \ to an anonymous client."
        sequence:
          type: integer
          format: int32
          description: Sequence number of the next sequential child.
        mode:
          type: string
          enum:
          - container
        ttl:
          type: string
        recipe:
          type: string
          description: "The role of the znode in a lock, a barrier, a queue or a counter,\
            \ if it has one: lockNode, item, barrierRound, lastGrant, queueSettings,\
            \ counter or container. Present only with include=acl."
        children:
          type: array
          description: Present only in a tree response.
          items:
            $ref: "#/components/schemas/Child"
      required:
      - name
    ChildDetails:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        zxid:
          type: string
        total:
          type: integer
          format: int32
        children:
          type: array
          items:
            $ref: "#/components/schemas/Child"
        next:
          type: string
          description: "Token for the next page, to pass as the page parameter; absent\
            \ on the last page."
      required:
      - children
      - path
      - total
      - zxid
    Children:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        zxid:
          type: string
          example: "0x2a"
        total:
          type: integer
          format: int32
        children:
          type: array
          items:
            type: string
        next:
          type: string
          description: "Token for the next page, to pass as the page parameter; absent\
            \ on the last page."
      required:
      - children
      - path
      - total
      - zxid
    Cluster:
      type: object
      additionalProperties: true
      properties:
        clusterId:
          type: string
        formatLevel:
          type: integer
          format: int32
          description: The format level in use.
        members:
          type: array
          items:
            $ref: "#/components/schemas/Member"
    ClusterSettings:
      type: object
      additionalProperties: true
      properties:
        maxDataSize:
          type: string
          example: 1MB
        historyEvents:
          type: integer
          format: int32
          minimum: 0
        historySize:
          type: string
          example: 64MB
        minSessionTimeout:
          type: string
          example: 4s
        maxSessionTimeout:
          type: string
          example: 40s
        enforceQuota:
          type: boolean
        closed:
          type: boolean
          description: Whether the cluster is closed.
        idempotencyKeys:
          type: integer
          format: int32
          description: "The most idempotency keys, and separately client records,\
            \ that are kept."
          maximum: 10000000
          minimum: 100
        idempotencySize:
          type: string
          description: "The total size of the idempotency keys with their results,\
            \ and separately of the client records."
          example: 32MB
    Condition:
      type: object
      description: "A transaction condition: a path or a key plus one comparison field,\
        \ or holding plus fence."
      properties:
        path:
          type: string
        exists:
          type: boolean
        version:
          type: integer
          format: int32
        etag:
          type: string
        holding:
          type: string
          description: "Alternative to path: a lock that must still be held with the\
            \ fencing token in fence."
        fence:
          type: string
          description: The fencing token of the lock in holding.
        key:
          type: string
          description: "Alternative to path: an etcd key."
        keyBase64:
          type: string
          description: "Alternative to key for binary keys, in Base64."
        created:
          type: integer
          format: int64
          description: "For a key: the expected create_revision; 0 if the key must\
            \ not exist."
        modified:
          type: integer
          format: int64
          description: "For a key: the expected mod_revision."
    CopyAnswer:
      type: object
      additionalProperties: true
      properties:
        from:
          type: string
        to:
          type: string
        znodes:
          type: integer
          format: int32
        bytes:
          type: integer
          format: int64
        ephemerals:
          type: integer
          format: int32
          description: Number of ephemeral znodes that were skipped; absent in the
            response to an idempotent retry of a copy.
        policies:
          type: array
          description: Paths of the policies that apply to the source but not to the
            destination.
          items:
            type: string
        unmasked:
          type: integer
          format: int32
          description: "Number of secret values that no rule masks at the destination;\
            \ absent if 0, and in the response to an idempotent retry."
        gains:
          $ref: "#/components/schemas/ReadGains"
          description: The clients that gain read access. Absent in the response to
            an idempotent retry that allows wider access.
        zxid:
          type: string
    CopyRequest:
      type: object
      properties:
        from:
          type: string
        to:
          type: string
          description: "The destination path, which must not exist. Missing parents\
            \ are created."
        at:
          type: string
          description: "Copies the subtree as it was at this zxid, or at a time such\
            \ as 2026-12-01T10:00:00Z."
        move:
          type: boolean
        dryRun:
          type: boolean
        inBatches:
          type: boolean
          description: "Allows several transactions for a copy. After an interruption,\
            \ delete the destination and repeat it."
        gains:
          type: boolean
          description: "Has no effect: the response always has \"gains\"."
    Counter:
      type: object
      additionalProperties: true
      properties:
        value:
          type: integer
          format: int64
        previous:
          type: integer
          format: int64
    CounterRequest:
      type: object
      properties:
        add:
          type: integer
          format: int64
    CounterValue:
      type: object
      additionalProperties: true
      properties:
        value:
          type: integer
          format: int64
    Diff:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        from:
          type: string
        to:
          type: string
        changes:
          type: array
          items:
            $ref: "#/components/schemas/Difference"
    Difference:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        change:
          type: string
          enum:
          - created
          - changed
          - recreated
          - deleted
          - acl
          - children
        before:
          $ref: "#/components/schemas/Side"
        after:
          $ref: "#/components/schemas/Side"
    Digest:
      type: object
      additionalProperties: true
      properties:
        scheme:
          type: string
        id:
          type: string
      required:
      - id
      - scheme
    DoctorEncryption:
      type: object
      additionalProperties: true
      description: The member's encryption at rest. Absent if its metrics were not
        checked.
      properties:
        key:
          type: integer
          format: int64
          description: The ID of the key for new files; 0 while the member decrypts.
            Absent without a key file.
        staleFiles:
          type: integer
          format: int64
          description: The number of files that are not under that key.
    DoctorFinding:
      type: object
      additionalProperties: true
      properties:
        severity:
          type: string
          enum:
          - critical
          - major
          - minor
        finding:
          type: string
        remedy:
          type: string
    DoctorReport:
      type: object
      additionalProperties: true
      properties:
        member:
          type: integer
          format: int32
          description: The ID of the member that has run the checks.
        findings:
          type: array
          description: "Problems that need action, worst first."
          items:
            $ref: "#/components/schemas/DoctorFinding"
        warnings:
          type: array
          description: Conditions that a healthy cluster can have too.
          items:
            type: string
        skipped:
          type: array
          description: "Checks that could not run, with the reason."
          items:
            type: string
        subjects:
          type: object
          additionalProperties:
            $ref: "#/components/schemas/DoctorSubject"
          description: "The subjects of the findings and warnings that have one, by\
            \ their text."
        encryption:
          $ref: "#/components/schemas/DoctorEncryption"
    DoctorSubject:
      type: object
      additionalProperties: true
      properties:
        kind:
          type: string
          description: A queue or a lock is a znode.
          enum:
          - znode
          - service
        name:
          type: string
          description: "The path of the znode, or the name of the service."
    EndedSession:
      type: object
      additionalProperties: true
      properties:
        id:
          type: string
        time:
          type: string
        expired:
          type: boolean
          description: False if the session was closed.
        reason:
          type: string
          description: "Whether the session expired or was closed, as a message."
        timeoutMs:
          type: integer
          format: int32
        member:
          type: integer
          format: int32
        ephemerals:
          type: integer
          format: int32
          description: Number of ephemeral znodes that were deleted with the session.
        paths:
          type: array
          description: Paths of the first few deleted ephemeral znodes.
          items:
            type: string
        door:
          type: string
          description: The protocol that the client used.
        address:
          type: string
          description: The client's IP address.
    EtcdLogin:
      type: object
      properties:
        name:
          type: string
        password:
          type: string
      required:
      - name
      - password
    EtcdToken:
      type: object
      additionalProperties: true
      properties:
        token:
          type: string
    ExistingValues:
      type: object
      additionalProperties: true
      properties:
        checked:
          type: integer
          format: int32
        unreadable:
          type: integer
          format: int32
          description: Values that were skipped because the caller may not read them.
        complete:
          type: boolean
          description: False if the check stopped at its limit.
        invalidCount:
          type: integer
          format: int32
        invalid:
          type: array
          description: The first 100 invalid values.
          items:
            $ref: "#/components/schemas/InvalidValue"
      required:
      - checked
      - complete
      - invalid
      - invalidCount
      - unreadable
    FailedTransaction:
      type: object
      additionalProperties: true
      description: A problem details document with a result for each operation of
        the branch.
      properties:
        type:
          type: string
        title:
          type: string
        status:
          type: integer
          format: int32
        detail:
          type: string
        instance:
          type: string
        code:
          type: string
          example: BADVERSION
        path:
          type: string
        zxid:
          type: string
        succeeded:
          type: boolean
          description: Always false.
        branch:
          type: string
          description: The branch selected by the conditions.
          enum:
          - then
          - else
        failed:
          type: integer
          format: int32
          description: Index of the rejected operation.
        results:
          type: array
          items:
            $ref: "#/components/schemas/TransactionResult"
        outcome:
          type: string
          enum:
          - not-applied
          - unknown
    FailureRequest:
      type: object
      properties:
        address:
          type: string
          description: IP address or host name. Defaults to the caller's address.
        port:
          type: integer
          format: int32
          maximum: 65535
          minimum: 1
        secure:
          type: boolean
          description: Whether the port uses TLS.
        metadata:
          type: object
          additionalProperties:
            type: string
        output:
          type: string
          description: "The output of the check. Only 1,024 characters are stored."
        registered:
          type: boolean
          description: "Whether this process has registered the instance before, so\
            \ that it keeps any drain."
      required:
      - port
    Grant:
      type: object
      additionalProperties: true
      properties:
        who:
          type: string
          description: "The grantee's identity, as scheme:id."
          example: group:payments
        perms:
          type: array
          description: "Permissions: any of read, write, create, delete and admin,\
            \ or all."
          items:
            type: string
    GrantChange:
      type: object
      properties:
        add:
          type: array
          items:
            $ref: "#/components/schemas/Grant"
        revoke:
          type: array
          items:
            type: string
    Grants:
      type: object
      properties:
        grants:
          type: array
          items:
            $ref: "#/components/schemas/Grant"
    Group:
      type: object
      additionalProperties: true
      properties:
        leader:
          $ref: "#/components/schemas/GroupLeader"
        members:
          type: array
          description: Absent with view=leader.
          items:
            $ref: "#/components/schemas/GroupMember"
        groups:
          type: array
          description: "The groups below the path; present only in a response to /groups\
            \ or /groups?path=, without view=leader."
          items:
            $ref: "#/components/schemas/ListedGroup"
        removed:
          type: array
          description: "With since: the places of the members that have left."
          items:
            type: string
        truncated:
          type: boolean
          description: "True if a listing stopped at its limit of 10,000 lock nodes\
            \ or queues; otherwise absent."
    GroupLeader:
      type:
      - object
      - "null"
      additionalProperties: true
      description: The group's leader; null if there is none.
      properties:
        id:
          type: string
        data:
          type: string
        fence:
          type: string
          description: The fencing token.
    GroupMember:
      type: object
      additionalProperties: true
      properties:
        id:
          type: string
        data:
          type: string
        leads:
          type: boolean
          description: Whether the member is a candidate for leader.
        place:
          type: string
          description: Name of the member's ephemeral znode.
        sinceMs:
          type: integer
          format: int64
          description: "When the member joined, in ms since the epoch."
        session:
          type: string
    GroupRequest:
      type: object
      properties:
        id:
          type: string
          maxLength: 1000
        data:
          type: string
          maxLength: 1000
        leads:
          type: boolean
          description: "Whether the member is a candidate for leader. Default: true."
        ttl:
          type: string
          description: "Without Quorate-Session: opens a session with this timeout."
          example: 15s
    Heap:
      type: object
      additionalProperties: true
      description: In bytes. Absent if the member has never reported its heap.
      properties:
        used:
          type: integer
          format: int64
          description: "The estimated sum of data, history and keptVersions."
        budget:
          type: integer
          format: int64
          description: "On a voter, the usage at which the cluster rejects new data."
        data:
          type: integer
          format: int64
        history:
          type: integer
          format: int64
        keptVersions:
          type: integer
          format: int64
    HeldLock:
      type: object
      additionalProperties: true
      description: The lock is held only if fence is present; the response to a waiter
        has ahead instead.
      properties:
        path:
          type: string
        owner:
          type: string
        mode:
          type: string
        ahead:
          type: integer
          format: int32
          description: Number of holders and waiters ahead of this client.
        place:
          type: string
          description: "Name of the lock node: the client's ephemeral znode in the\
            \ wait queue."
        fence:
          type: string
          description: The fencing token; increases with each new holder.
          example: "0x2a"
        timeoutMs:
          type: integer
          format: int32
        session:
          $ref: "#/components/schemas/OpenedSession"
    Identified:
      type: object
      additionalProperties: true
      properties:
        identities:
          type: array
          description: In the scheme:id format of ACLs and policies.
          items:
            type: string
        operator:
          type: boolean
          description: Whether the caller is an operator and may administer the cluster.
      required:
      - identities
      - operator
    InstanceChange:
      type: object
      properties:
        enabled:
          type: boolean
      required:
      - enabled
    InstanceHealth:
      type: object
      additionalProperties: true
      properties:
        id:
          type: string
        status:
          type: string
          enum:
          - passing
          - failing
          - drained
        address:
          type: string
        port:
          type: integer
          format: int32
        secure:
          type: boolean
        metadata:
          type: object
          additionalProperties:
            type: string
        registeredMs:
          type: integer
          format: int64
          description: "When it was registered or began to fail, in ms since the epoch."
        output:
          type: string
          description: "Present while the check fails, also if the instance is drained.\
            \ Empty for a caller who may only read it, and only as world:anyone."
        maintenance:
          type: boolean
          description: True if it is under maintenance.
        absent:
          type: boolean
          description: True if it is under maintenance and has no process.
    InstanceRequest:
      type: object
      properties:
        address:
          type: string
          description: IP address or host name. Defaults to the caller's address.
        port:
          type: integer
          format: int32
          maximum: 65535
          minimum: 1
        secure:
          type: boolean
          description: Whether the port uses TLS.
        metadata:
          type: object
          additionalProperties:
            type: string
        enabled:
          type: boolean
          description: "false registers the instance as drained. Default: true."
        ttl:
          type: string
          description: "Opens a session with this timeout, which owns the instance."
          example: 15s
      required:
      - port
    InvalidValue:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        key:
          type: string
        keyBase64:
          type: string
        violations:
          type: array
          items:
            $ref: "#/components/schemas/Violation"
      required:
      - violations
    InvalidValues:
      type: object
      additionalProperties: true
      properties:
        invalidCount:
          type: integer
          format: int32
        invalid:
          type: array
          description: The first 100 invalid values.
          items:
            $ref: "#/components/schemas/InvalidValue"
        droppedVersions:
          type: integer
          format: int64
          description: "With ruleChanges: the number of kept versions that they would\
            \ drop."
      required:
      - invalid
      - invalidCount
    ItemLease:
      type: object
      additionalProperties: true
      properties:
        item:
          type: string
        fence:
          type: string
          description: The fencing token.
        leaseMs:
          type: integer
          format: int64
    JoinedGroup:
      type: object
      additionalProperties: true
      properties:
        id:
          type: string
        leader:
          type: boolean
        fence:
          type: string
          description: The fencing token.
        place:
          type: string
          description: Name of the member's ephemeral znode.
        timeoutMs:
          type: integer
          format: int32
        session:
          $ref: "#/components/schemas/OpenedSession"
    KeyAuthor:
      type: object
      additionalProperties: true
      properties:
        identity:
          type: string
        session:
          type:
          - string
          - "null"
    KeyChange:
      type: object
      additionalProperties: true
      properties:
        revision:
          type: integer
          format: int64
        time:
          type: string
          description: Time of the change; absent if an earlier Quorate release wrote
            it.
        kind:
          type: string
          enum:
          - created
          - changed
          - deleted
        version:
          type: integer
          format: int64
        size:
          type: integer
          format: int32
        lease:
          type: string
          description: Lease ID in hexadecimal; absent if the key has no lease.
        kept:
          type: boolean
          description: "Present if the revision is compacted, and the change kept\
            \ by a rule."
        by:
          $ref: "#/components/schemas/KeyAuthor"
          description: Recorded only for the versions that a rule keeps.
    KeyEntry:
      type: object
      additionalProperties: true
      properties:
        key:
          type: string
        keyBase64:
          type: string
          description: Base64; replaces the string field if the bytes are not valid
            UTF-8.
        size:
          type: integer
          format: int32
        version:
          type: integer
          format: int64
        created:
          type: integer
          format: int64
        modified:
          type: integer
          format: int64
        lease:
          type: string
          description: Lease ID in hexadecimal; absent if the key has no lease.
        value:
          type: string
        valueBase64:
          type: string
          description: Base64; replaces the string field if the bytes are not valid
            UTF-8.
        revision:
          type: integer
          format: int64
          description: The cluster's current revision.
        leaseTtlSeconds:
          type: integer
          format: int64
        secret:
          type: boolean
          description: true if reveal=false left a secret value out.
        leaseRemainingSeconds:
          type: integer
          format: int64
          description: Remaining TTL of the lease. Present only in a linearizable
            read of the current revision.
    KeyFolder:
      type: object
      additionalProperties: true
      properties:
        prefix:
          type: string
        prefixBase64:
          type: string
          description: Base64; replaces the string field if the bytes are not valid
            UTF-8.
        count:
          type: integer
          format: int64
    KeyHistory:
      type: object
      additionalProperties: true
      properties:
        revision:
          type: integer
          format: int64
        oldestRevision:
          type: integer
          format: int64
          description: The oldest revision that has not been compacted.
        more:
          type: boolean
          description: Whether older changes were omitted because of the limit.
        changes:
          type: array
          items:
            $ref: "#/components/schemas/KeyChange"
    KeyList:
      type: object
      additionalProperties: true
      properties:
        revision:
          type: integer
          format: int64
        count:
          type: integer
          format: int64
          description: "Total number of keys with the prefix, across all pages."
        folders:
          type: array
          items:
            $ref: "#/components/schemas/KeyFolder"
        keys:
          type: array
          items:
            $ref: "#/components/schemas/KeySummary"
        next:
          type: string
          description: "Token for the next page, to pass as the page parameter; absent\
            \ on the last page."
    KeyRestoreChange:
      type: object
      additionalProperties: true
      properties:
        change:
          type: string
          enum:
          - create
          - set
          - delete
        key:
          type: string
        keyBase64:
          type: string
          description: Base64; replaces key if the bytes are not valid UTF-8.
    KeyRestoreRequest:
      type: object
      properties:
        prefix:
          type: string
          description: The key prefix; may be empty only with prefixBase64 or allKeys.
        prefixBase64:
          type: string
          description: "Alternative to prefix for binary prefixes, in Base64."
        allKeys:
          type: boolean
          description: Restores every key.
        revision:
          type: integer
          format: int64
          description: The target revision.
        at:
          type: string
          description: "Alternative to revision: a zxid, or a time such as 2026-12-01T10:00:00Z."
        changedIn:
          type: integer
          format: int64
          description: A later revision. Restores only the keys that it changed.
        dryRun:
          type: boolean
      required:
      - prefix
    KeyRestoreResponse:
      type: object
      additionalProperties: true
      properties:
        prefix:
          type: string
        prefixBase64:
          type: string
        revision:
          type: integer
          format: int64
          description: The revision that was restored.
        changes:
          type: array
          items:
            $ref: "#/components/schemas/KeyRestoreChange"
        leased:
          type: integer
          format: int32
          description: Number of changed keys that were skipped because of a lease.
        newRevision:
          type: integer
          format: int64
          description: "The revision that the restore created, if any."
        zxid:
          type: string
    KeyStatus:
      type: object
      additionalProperties: true
      properties:
        revision:
          type: integer
          format: int64
        oldestRevision:
          type: integer
          format: int64
        keys:
          type: integer
          format: int64
        bytes:
          type: integer
          format: int64
          description: Total size of the keys and values at the current revision.
        largestKeys:
          type: array
          description: Top 5 keys by value size.
          items:
            $ref: "#/components/schemas/KeySummary"
        leases:
          type: integer
          format: int64
        leasesWithoutKeys:
          type: integer
          format: int64
        largestLeases:
          type: array
          description: Top 5 leases by number of attached keys.
          items:
            $ref: "#/components/schemas/LeaseSummary"
        authEnabled:
          type: boolean
          description: Whether etcd authentication is enabled.
        anonymousRead:
          type: boolean
          description: Whether an unauthenticated client may read all keys.
        anonymousWrite:
          type: boolean
        operatorsConfigured:
          type: boolean
          description: Whether quorate.operators is set.
    KeySummary:
      type: object
      additionalProperties: true
      properties:
        key:
          type: string
        keyBase64:
          type: string
          description: Base64; replaces the string field if the bytes are not valid
            UTF-8.
        size:
          type: integer
          format: int32
          description: Size of the value in bytes.
        version:
          type: integer
          format: int64
        created:
          type: integer
          format: int64
          description: etcd's create_revision.
        modified:
          type: integer
          format: int64
          description: etcd's mod_revision.
        lease:
          type: string
          description: Lease ID in hexadecimal; absent if the key has no lease.
    LargeScope:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        prefix:
          type: string
        prefixBase64:
          type: string
        heapBytes:
          type: integer
          format: int64
          description: "Heap usage of the current data, estimated from a sample."
    LastTurn:
      type: object
      additionalProperties: true
      properties:
        owner:
          type: string
        given:
          type: string
          description: When the lock was granted.
          example: 2026-01-01T00:00:01.204Z
    Leader:
      type: object
      properties:
        id:
          type: integer
          format: int32
          example: 1
    LeaseSummary:
      type: object
      additionalProperties: true
      properties:
        lease:
          type: string
        ttlSeconds:
          type: integer
          format: int64
        keys:
          type: integer
          format: int64
    ListedGroup:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        leader:
          $ref: "#/components/schemas/GroupLeader"
        members:
          type: array
          items:
            $ref: "#/components/schemas/GroupMember"
    ListedQueue:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        ready:
          type: integer
          format: int32
        taken:
          type: integer
          format: int32
        delayed:
          type: integer
          format: int32
        oldestMs:
          type:
          - integer
          - "null"
          format: int64
        settings:
          $ref: "#/components/schemas/QueueSettings"
    Lock:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        permits:
          type: integer
          format: int32
        holders:
          type: array
          items:
            $ref: "#/components/schemas/Place"
        waiting:
          type: array
          items:
            $ref: "#/components/schemas/Place"
        mayRelease:
          type: boolean
          description: Whether the caller may force-release the lock by deleting the
            holder's lock node.
        last:
          $ref: "#/components/schemas/LastTurn"
          description: The last grant to a request with "every".
        locks:
          type: array
          description: The locks below the path; present only in a response to /locks
            or /locks?path=.
          items:
            $ref: "#/components/schemas/Lock"
        truncated:
          type: boolean
          description: "True if a listing stopped at its limit of 10,000 lock nodes\
            \ or queues; otherwise absent."
    LockRequest:
      type: object
      properties:
        owner:
          type: string
          description: "Name of the holder, visible to other clients."
          example: report@host1
          maxLength: 1000
        mode:
          type: string
          enum:
          - exclusive
          - shared
          - write
        permits:
          type: integer
          format: int32
          description: Maximum number of concurrent holders; a value above 1 makes
            the lock a semaphore.
          maximum: 10000
          minimum: 1
        ttl:
          type: string
          description: "Without Quorate-Session: opens a session with this timeout."
          example: 15s
        every:
          type: string
          description: Grants the lock at most once per this period; further requests
            in the period are rejected with DONE.
          example: 12h
    Login:
      type: object
      properties:
        user:
          type: string
          description: Must not contain a colon.
          maxLength: 1000
        password:
          type: string
          maxLength: 1000
      required:
      - password
      - user
    LoginProvider:
      type: object
      additionalProperties: true
      properties:
        issuer:
          type: string
          description: "The issuer URL, for OpenID Connect discovery."
        clientId:
          type: string
          description: The ID of a public client.
        scopes:
          type: array
          description: The scopes to request.
          items:
            type: string
      required:
      - clientId
      - issuer
      - scopes
    LostProtection:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
          description: Where the policy or rule is set.
        lost:
          type: string
          enum:
          - policy
          - format
          - schema
        who:
          type: string
          description: "The identity that gains perms; absent for a rule, and if it\
            \ is not listed."
        perms:
          type: array
          items:
            type: string
    Member:
      type: object
      additionalProperties: true
      properties:
        id:
          type: integer
          format: int32
        role:
          type: string
          enum:
          - leader
          - follower
          - observer
        term:
          type: integer
          format: int64
        applied:
          type: integer
          format: int64
        committed:
          type: integer
          format: int64
        lag:
          type: integer
          format: int64
        addresses:
          $ref: "#/components/schemas/Addresses"
        health:
          type: string
        zone:
          type: string
          description: The member's quorate.zone; empty if not set.
          example: eu-west
        roundTripMs:
          type: object
          additionalProperties:
            type: number
            format: double
          description: "Round-trip time in ms from this member to the others, by member\
            \ ID."
        heap:
          $ref: "#/components/schemas/Heap"
        version:
          type: string
          description: Absent if the member is unreachable; `unknown` if it reports
            none.
        formatLevel:
          type: integer
          format: int32
          description: The highest format level that it supports; absent if unreachable.
    MemberHealth:
      type: object
      additionalProperties: true
      properties:
        status:
          type: string
        components:
          type: object
          additionalProperties: {}
    MemberSecurity:
      type: object
      additionalProperties: true
      properties:
        operators:
          type: array
          description: A password hash is replaced by a 16-bit checksum.
          items:
            type: string
        revoked:
          type: string
          description: A summary of the certificates that quorate.tls.crl revokes.
        auditBytes:
          type: integer
          format: int64
        freeBytes:
          type: integer
          format: int64
          description: Free space on the disk of the audit log; 0 without a log.
    MemberSetup:
      type: object
      additionalProperties: true
      properties:
        id:
          type: integer
          format: int32
        tls:
          type: boolean
        plaintextPorts:
          type: array
          description: The configuration keys of open ports that never use TLS.
          items:
            type: string
        peerAuthentication:
          type: boolean
        operators:
          type: boolean
        unmatchableOperators:
          type: array
          description: Configured operators that no certificate can match.
          items:
            type: string
        rootRestricted:
          type: boolean
          description: Whether the cluster is closed or has a policy on /.
        anonymouslyWritable:
          type: array
          description: Examples of what a client without credentials may change.
          items:
            type: string
        audit:
          type: boolean
        archive:
          type: boolean
    MemberUpdate:
      type: object
      properties:
        address:
          type: string
          example: host5:9641
    MigrationEnd:
      type: object
      properties:
        unproven:
          type: boolean
          description: Cut over even if the tree cannot be verified because the ensemble
            is older than ZooKeeper 3.6.
        stopped:
          type: array
          description: "IDs of ZooKeeper servers that have stopped permanently, for\
            \ cases where Quorate cannot detect it. For etcd, the members' names or\
            \ hexadecimal IDs as strings."
          example:
          - 2
          - 3
          items: {}
    MigrationSource:
      type: object
      description: The ZooKeeper ensemble or etcd cluster to migrate from.
      properties:
        kind:
          type: string
          description: The default is zookeeper.
          enum:
          - zookeeper
          - etcd
        from:
          type: string
          description: "The ensemble's client addresses, or etcd's client URLs."
          example: "zk1:2181,zk2:2181,zk3:2181"
          maxLength: 4096
        quorum:
          type: string
          description: The ensemble's quorum addresses. Needed only if the ensemble
            does not report them.
          maxLength: 4096
        tls:
          type: boolean
          description: Whether the ensemble has sslQuorum=true.
        sasl:
          $ref: "#/components/schemas/QuorumLogin"
          description: "Credentials for quorum SASL authentication, if the ensemble\
            \ uses it."
        user:
          type: string
          description: "etcd only: NAME:PASSWORD of a user with the role root."
          maxLength: 256
        cacert:
          type: string
          description: "etcd only: path of the CA file on every member."
          maxLength: 1024
        cert:
          type: string
          description: "etcd only: path of the client certificate on every member."
          maxLength: 1024
        key:
          type: string
          description: "etcd only: path of the certificate's key on every member."
          maxLength: 1024
    MigrationStatus:
      type: object
      additionalProperties: true
      description: The status of a migration.
      properties:
        phase:
          type: string
          enum:
          - copying
          - following
          - taking-over
          - done
          - leaving
          - abandoned
        from:
          type: string
        zxid:
          type: string
          example: "0x500000007"
        lagTransactions:
          type: integer
          format: int64
          description: Number of transactions received but not yet applied.
        znodes:
          type: integer
          format: int32
        sessions:
          type: integer
          format: int32
        kind:
          type: string
          description: "Present only for etcd, whose status has revision, keys and\
            \ leases in place of zxid, znodes and sessions."
          enum:
          - etcd
        revision:
          type: integer
          format: int64
        keys:
          type: integer
          format: int32
        leases:
          type: integer
          format: int32
        frozen:
          type: boolean
          description: "etcd only: whether etcd is frozen and verified, so that its\
            \ members can be stopped."
        cancelled:
          type: string
          description: "etcd only: why the latest cutover was cancelled."
        digest:
          type: string
          description: Result of comparing this cluster's data with the source's digest.
          enum:
          - equal
          - unknown
          - different
        problems:
          type: array
          description: "Problems that block the migration, each with its remedy."
          items:
            type: string
        warnings:
          type: array
          description: What to check before the cutover. Warnings do not block it.
          items:
            type: string
        took:
          type: string
          description: The write downtime. Present only after the cutover.
          example: 1.8s
    Mirror:
      type: object
      additionalProperties: true
      properties:
        from:
          type: string
        path:
          type: string
        into:
          type: string
        phase:
          type: string
          enum:
          - copying
          - following
        zxid:
          type: string
          description: Latest source zxid that has been replicated.
        keys:
          type: string
          description: "Whether etcd keys, leases, users and roles are included."
          enum:
          - mirrored
          - not mirrored
        revision:
          type: integer
          format: int64
          description: Latest key revision replicated from the source; absent if keys
            are not mirrored.
        keysReason:
          type: string
          description: Why keys are not mirrored; absent if they are.
        lagMs:
          type: integer
          format: int64
          description: "Upper bound on the replication lag, in milliseconds."
        problem:
          type: string
          description: "Why replication is stalled or incomplete, if it is."
    MirrorRequest:
      type: object
      properties:
        from:
          type: string
          description: URL of the source cluster.
          example: https://other:8080
        path:
          type: string
          description: Root of the subtree to mirror. Defaults to /.
          example: /
        into:
          type: string
          description: Target path on this cluster. Defaults to /.
          example: /
        user:
          type: string
          description: "Credentials of an operator of the source, as name:password."
          example: ops:secret
        policies:
          type: boolean
          description: Whether the source's policies replace this cluster's at and
            below "into". Defaults to true.
        partial:
          type: boolean
          description: Whether the mirror may omit what its identity cannot read.
            Requires "policies":false.
    NewAcl:
      type: object
      properties:
        acl:
          type: array
          items:
            $ref: "#/components/schemas/AclEntry"
      required:
      - acl
    NewMember:
      type: object
      properties:
        id:
          type: integer
          format: int32
        address:
          type: string
          example: host3:9641
        role:
          type: string
          enum:
          - voter
          - observer
    NewRules:
      type: object
      properties:
        match:
          type: string
          description: "A glob for names relative to the path or prefix, with * **\
            \ ? and {a,b}. Default: all."
        format:
          type: string
          description: "The syntax of the values. With only a schema, the name's extension\
            \ decides, or else json."
          enum:
          - json
          - yaml
          - properties
        schema:
          type: object
          additionalProperties: {}
          description: A JSON Schema (2020-12) without external references.
        secret:
          type: boolean
          description: Whether values are masked where they are shown in passing.
        keepVersions:
          type: integer
          format: int32
          description: The number of versions that outlive the history.
        rules:
          type: array
          description: "Several rules, in place of the other fields."
          items:
            $ref: "#/components/schemas/Rule"
        maxBytes:
          type: integer
          format: int64
          description: "Quota on usedBytes, in a rule without match. A size such as\
            \ \"100MB\" is accepted too."
          minimum: 1
        maxCount:
          type: integer
          format: int64
          description: "Quota on usedCount, in a rule without match."
          minimum: 1
        maxKeptBytes:
          type: integer
          format: int64
          description: "The size beyond which the oldest kept versions of the path\
            \ or prefix are dropped, in a rule without match. A size such as \"100MB\"\
            \ is accepted too. Default: maxBytes, unless an enclosing rule keeps versions."
          minimum: 1
        team:
          type: string
          description: "The public name under which metrics report the queues and\
            \ quotas of the path or prefix, in a rule without match."
          pattern: "^[a-z0-9-]{1,63}$"
    Node:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        data:
          type: string
          description: "The data, if it is valid UTF-8."
        dataBase64:
          type: string
          description: "The data in Base64, if it is not valid UTF-8."
        secret:
          type: boolean
          description: true if the value is a secret and was left out; otherwise absent.
        contentType:
          type: string
        mode:
          type: string
          enum:
          - persistent
          - ephemeral
          - container
        ttlMs:
          type: integer
          format: int64
          description: "The TTL in milliseconds, if the znode has one."
        stat:
          $ref: "#/components/schemas/Stat"
      required:
      - path
      - stat
    OpenSession:
      type: object
      additionalProperties: true
      properties:
        id:
          type: string
        timeoutMs:
          type: integer
          format: int32
        member:
          type: integer
          format: int32
          description: ID of the member that the session was last attached to.
        ephemerals:
          type: integer
          format: int32
        door:
          type: string
          description: "The protocol that the client uses. Like address and heard,\
            \ reported only by the member that the client is connected to."
          enum:
          - http
          - zookeeper
        address:
          type: string
          description: The client's IP address.
        heard:
          type: string
          description: Time of the last heartbeat.
    OpenedSession:
      type: object
      additionalProperties: true
      properties:
        id:
          type: string
          example: "0x100019e2f3a40001"
        token:
          type: string
          description: The secret session token. Send it in the Quorate-Session header.
        timeoutMs:
          type: integer
          format: int32
    Operation:
      type: object
      additionalProperties: true
      description: "Exactly one of create, set, upsert, setAcl, delete, check, get,\
        \ done, add, sequence, put and deleteKey, plus the fields of that operation."
      properties:
        create:
          type: string
          description: Creates the znode at this path.
        set:
          type: string
          description: Replaces the value of the znode at this path.
        upsert:
          type: string
          description: "Creates the znode at this path, or replaces its value."
        setAcl:
          type: string
          description: Replaces the ACL of the znode at this path.
        delete:
          type: string
          description: Deletes the znode at this path.
        check:
          type: string
          description: Fails unless the znode at this path has the given version.
        get:
          type: string
          description: Reads the znode at this path.
        done:
          type: string
          description: Acknowledges and deletes a leased item of the queue at this
            path.
        add:
          type: string
          description: Adds amount to the counter at this path.
        sequence:
          type: string
          description: Raises the sequence counter of the znode at this path to next.
        put:
          type: string
          description: Writes this etcd key.
        deleteKey:
          type: string
          description: Deletes this etcd key.
        data:
          type: string
          description: "create, set, upsert: the value as text."
        dataBase64:
          type: string
          description: "create, set, upsert: the value in Base64, instead of data."
        contentType:
          type: string
          description: "create, set, upsert: the content type to store with the value."
        version:
          type: integer
          format: int32
          description: "set, delete, check: the expected version; -1 matches any version."
        etag:
          type: string
          description: "set, delete: the expected ETag, instead of version. setAcl:\
            \ the expected ETag of the ACL."
        mode:
          type: string
          description: "create, set: the mode, as in a PUT. A new znode is persistent\
            \ by default."
          enum:
          - persistent
          - ephemeral
          - container
        ttl:
          type: string
          description: "create, set: a TTL, e.g. 30s."
        sequential:
          type: boolean
          description: "create: appends a 10-digit sequence number to the name."
        parents:
          type: boolean
          description: "create, upsert: creates missing parents."
        acl:
          type:
          - array
          - "null"
          description: "create, setAcl: the ACL."
          items:
            $ref: "#/components/schemas/AclEntry"
        inheritAcl:
          type: boolean
          description: "create: gives the znode the ACL of its folder, if that restricts\
            \ reading, also with origin. Otherwise that is the default. No effect\
            \ if the default ACL is creator."
        origin:
          $ref: "#/components/schemas/ValueOrigin"
        recursive:
          type: boolean
          description: "delete: deletes the subtree."
        item:
          type: string
          description: "done: the name of the item."
        fence:
          type: string
          description: "done: the fencing token of the item."
        amount:
          type: integer
          format: int64
          description: "add: the amount; may be negative."
        next:
          type: integer
          format: int32
          description: "sequence: the next sequence number."
          minimum: 0
        keyBase64:
          type: string
          description: "put, deleteKey: a binary key in Base64; put or deleteKey must\
            \ then be an empty string."
        value:
          type: string
          description: "put: the value as text."
        valueBase64:
          type: string
          description: "put: the value in Base64, instead of value."
        lease:
          type: string
          description: "put: ID of the lease to attach the key to."
    Overload:
      type: object
      additionalProperties: true
      properties:
        members:
          type: array
          items:
            $ref: "#/components/schemas/OverloadedMember"
        expirySuspended:
          type: integer
          format: int32
          description: The number of sessions and leases whose timeout is suspended.
            Absent if no leader has reported it.
    OverloadedMember:
      type: object
      additionalProperties: true
      properties:
        id:
          type: integer
          format: int32
        causes:
          type: array
          description: "Any of starting, cpu, connections and memory."
          items:
            type: string
    PastChange:
      type: object
      additionalProperties: true
      properties:
        zxid:
          type: string
        time:
          type: string
          example: 2026-12-01T10:00:00Z
        kind:
          type: string
          enum:
          - created
          - changed
          - deleted
          - acl
        version:
          type: integer
          format: int32
        size:
          type: integer
          format: int32
        purged:
          type: boolean
          description: "Present, in place of size, if an operator has purged the value."
        etag:
          type: string
        by:
          $ref: "#/components/schemas/Author"
          description: The identity and the session that made the change; null if
            not recorded.
        kept:
          type: boolean
          description: "Present if the change is older than the history, and kept\
            \ by a rule."
      required:
      - kind
      - time
      - zxid
    Place:
      type: object
      additionalProperties: true
      description: A holder or waiter of a lock.
      properties:
        owner:
          type: string
        mode:
          type: string
        place:
          type: string
          description: "Name of the lock node: the client's ephemeral znode in the\
            \ wait queue."
        fence:
          type: string
          description: The fencing token.
        sinceMs:
          type: integer
          format: int64
          description: "When the holder acquired the lock or the waiter requested\
            \ it, in ms since the epoch."
        session:
          type: string
    PlanRecord:
      type: object
      description: "A line of an export, with an absolute path."
      properties:
        path:
          type: string
        data:
          type: string
          description: "Without a value, an existing znode keeps its own, except in\
            \ a restore."
        dataBase64:
          type: string
        sha256:
          type: string
          description: "With size, replaces the data of a value over 4 KB. In hex."
        size:
          type: integer
          format: int32
          minimum: 0
        contentType:
          type: string
        acl:
          type: array
          items:
            $ref: "#/components/schemas/AclEntry"
        mode:
          type: string
          enum:
          - persistent
          - container
        ttl:
          type: string
        sequence:
          type: integer
          format: int32
          description: The number of the next sequential child.
        restricted:
          type: boolean
        secret:
          type: boolean
        folder:
          type: boolean
          description: "apply: a subdirectory without a value."
        skip:
          type: boolean
          description: "apply: leaves the znode and its descendants alone."
      required:
      - path
    PlanRequest:
      type: object
      properties:
        path:
          type: string
          description: Root of the subtree.
        mode:
          type: string
          description: "The command whose rules apply. The records are the lines of\
            \ an export, files, or the complete subtree of a backup."
          enum:
          - import
          - apply
          - restore
        keep:
          type: boolean
          description: "import: keeps the existing values."
        allowIncompleteQueues:
          type: boolean
          description: "import: skips an existing queue that lacks items of the records,\
            \ instead of failing."
        source:
          type: string
          description: "import: the path in this cluster of which the records are\
            \ a copy. Its present protection counts as theirs."
        delete:
          type: boolean
          description: "apply: deletes the znodes without a record, unless they are\
            \ in use."
        hidden:
          type: array
          description: "apply: the names that delete keeps. A final * matches any\
            \ suffix."
          items:
            type: string
        restoreAcls:
          type: boolean
          description: "restore: also changes the ACLs of existing znodes."
        oldValues:
          type: integer
          format: int32
          description: The number of changes that get their old value.
          minimum: 0
        from:
          type: string
          description: The "next" of the previous request. The records of its ancestors
            are sent again.
        next:
          type: string
          description: The path of the first record of the following request.
        records:
          type: array
          description: "In depth-first order, with siblings sorted by name. End a\
            \ request after a record without descendants. A restore also takes the\
            \ ancestors of path, and creates the missing ones."
          items:
            $ref: "#/components/schemas/PlanRecord"
      required:
      - mode
      - path
      - records
    PlanResponse:
      type: object
      additionalProperties: true
      properties:
        zxid:
          type: string
        steps:
          type: array
          items:
            $ref: "#/components/schemas/PlanStep"
        skipped:
          type: array
          items:
            $ref: "#/components/schemas/SkippedZnode"
        warnings:
          type: array
          items:
            type: string
        keptValues:
          type: integer
          format: int32
          description: "With keep: the number of values that may differ from their\
            \ records."
        unnormalized:
          type: array
          description: "apply: the existing paths that are not in Unicode NFC, and\
            \ their NFC forms if those exist too. Plan again with such a path for\
            \ a file of the same name."
          items:
            type: string
        keys:
          type: string
          description: "restore: \"not restored\" if there are etcd keys under the\
            \ same path."
      required:
      - keptValues
      - skipped
      - steps
      - unnormalized
      - warnings
      - zxid
    PlanStep:
      type: object
      additionalProperties: true
      properties:
        phase:
          type: integer
          format: int32
        path:
          type: string
        operation:
          $ref: "#/components/schemas/Operation"
        needsValue:
          type: boolean
          description: Add the value of the record at path to the operation.
        etag:
          type: string
          description: Make the transaction conditional on this ETag of path.
        joinsNext:
          type: boolean
          description: The following step must be in the same transaction.
        change:
          type: string
          description: Absent for a step that is not worth showing.
          enum:
          - create
          - set
          - acl
          - delete
        secret:
          type: boolean
          description: Show neither the old nor the new value.
        oldSize:
          type: integer
          format: int32
        oldData:
          type: string
          description: "Absent beyond oldValues, or 2 MB in total."
        oldDataBase64:
          type: string
      required:
      - operation
      - path
      - phase
    Policies:
      type: object
      additionalProperties: true
      properties:
        policies:
          type: array
          items:
            $ref: "#/components/schemas/Policy"
        etcdAccounts:
          type: boolean
          description: "True if etcd users or roles exist too, and the caller may\
            \ manage them. Otherwise absent."
      required:
      - policies
    Policy:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        grants:
          type: array
          items:
            $ref: "#/components/schemas/Grant"
        etag:
          type: string
          description: "For If-Match. Only in the list, and with the admin permission\
            \ there."
    PolicyDifferences:
      type: object
      additionalProperties: true
      properties:
        paths:
          type: array
          description: Paths on this cluster. Empty if policies are mirrored.
          items:
            type: string
        onlySourceClosed:
          type: boolean
          description: "Whether the source is closed, and this cluster is not."
    PolicyExplained:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        perms:
          type: array
          description: The effective permissions.
          items:
            type: string
        because:
          type: array
          description: "The reasons: what the policy and the ACL each grant."
          items:
            type: string
        hiddenPoliciesBelow:
          type: boolean
          description: "True if the caller has the admin permission at the path, and\
            \ may not list some policy below it. Otherwise absent."
        hiddenRulesBelow:
          type: boolean
          description: "Likewise, for the rules below the path."
        hiddenPolicyAbove:
          type: boolean
          description: "Likewise, for the nearest policy above the path."
        operator:
          type: boolean
          description: True if the identity bypasses policies and ACLs. Otherwise
            absent.
      required:
      - because
      - path
      - perms
    Problem:
      type: object
      additionalProperties: true
      description: "An RFC 9457 problem document, extended with code, path and outcome.\
        \ Some errors have additional fields, such as limit or oldest."
      properties:
        type:
          type: string
        title:
          type: string
        status:
          type: integer
          format: int32
        detail:
          type: string
        instance:
          type: string
        code:
          type: string
          description: Error code; the same as ZooKeeper's where one exists.
          example: NONODE
        path:
          type: string
        outcome:
          type: string
          description: Whether the request was applied. unknown means that a write
            was submitted for replication but its result was not received.
          enum:
          - not-applied
          - unknown
        violations:
          type: array
          description: "With the code INVALIDVALUE: why the value violates its rules."
          items:
            $ref: "#/components/schemas/Violation"
        fence:
          type: string
          description: "With a 412 FENCED: the rejected fencing token."
          example: "0x2a"
        resultTooLarge:
          type: boolean
          description: "With a 413: true if the result could be too large to cache\
            \ under the Idempotency-Key, so that the request must be split or sent\
            \ without one."
    PrometheusTarget:
      type: object
      additionalProperties: true
      properties:
        targets:
          type: array
          items:
            type: string
        labels:
          type: object
          additionalProperties:
            type: string
    PromotedMirror:
      type: object
      additionalProperties: true
      properties:
        zxid:
          type: string
        phase:
          type: string
          description: "The last phase. After copying, the data mixes states of the\
            \ source."
          enum:
          - copying
          - following
        keys:
          type: string
          description: "Whether etcd keys, leases, users and roles are included."
          enum:
          - mirrored
          - not mirrored
          - incomplete
        revision:
          type: integer
          format: int64
          description: Latest key revision replicated from the source; absent if keys
            are not mirrored.
        keysReason:
          type: string
          description: Why keys are not mirrored; absent if they are.
        missing:
          type:
          - integer
          - "null"
          format: int64
    PurgeList:
      type: object
      additionalProperties: true
      properties:
        purges:
          type: array
          items:
            $ref: "#/components/schemas/PurgeTarget"
        withheld:
          type: array
          description: "The purges of paths that the caller may not see, if there\
            \ are any."
          items:
            $ref: "#/components/schemas/WithheldPurge"
    PurgeTarget:
      type: object
      additionalProperties: true
      properties:
        zxid:
          type: integer
          format: int64
        path:
          type: string
        fromBase64:
          type: string
        endBase64:
          type: string
    Purged:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        key:
          type: string
        keyBase64:
          type: string
        prefix:
          type: string
        prefixBase64:
          type: string
        zxid:
          type: string
        erased:
          type: integer
          format: int32
          description: The number of old values that were erased. Omitted in a replayed
            response.
        oldestRevision:
          type: integer
          format: int64
          description: "For keys: the oldest revision that is still readable."
        remaining:
          type: string
          description: "Where copies of the old values remain, and until when."
    Query:
      type: object
      properties:
        sql:
          type: string
          description: One SELECT statement; ? is a parameter placeholder.
        parameters:
          type: array
          items: {}
    QueryAnswer:
      type: object
      additionalProperties: true
      properties:
        zxid:
          type: string
        columns:
          type: array
          items:
            $ref: "#/components/schemas/QueryColumn"
        rows:
          type: array
          items:
            type: array
            items: {}
        truncated:
          type: boolean
          description: Whether further rows were omitted.
    QueryColumn:
      type: object
      additionalProperties: true
      properties:
        name:
          type: string
        type:
          type: string
          enum:
          - text
          - bigint
          - double
          - boolean
          - timestamp
          - interval
          - binary
          - json
    Queue:
      type: object
      additionalProperties: true
      properties:
        ready:
          type: integer
          format: int32
        taken:
          type: integer
          format: int32
          description: Number of leased items.
        delayed:
          type: integer
          format: int32
        oldestMs:
          type:
          - integer
          - "null"
          format: int64
          description: Age of the oldest ready item in ms; null if there is none.
        settings:
          $ref: "#/components/schemas/QueueSettings"
        queues:
          type: array
          description: The queues below the path; present only in a response to /queues
            or /queues?path=.
          items:
            $ref: "#/components/schemas/ListedQueue"
        truncated:
          type: boolean
          description: "True if a listing stopped at its limit of 10,000 lock nodes\
            \ or queues; otherwise absent."
    QueueItem:
      type: object
      additionalProperties: true
      properties:
        item:
          type: string
        fence:
          type: string
          description: The fencing token.
        attempt:
          type: integer
          format: int32
        data:
          type: string
        dataBase64:
          type: string
        contentType:
          type: string
    QueueSettings:
      type: object
      additionalProperties: true
      properties:
        maxAttempts:
          type:
          - integer
          - "null"
          format: int32
          maximum: 1000000
          minimum: 0
        dead:
          type:
          - string
          - "null"
          description: "Path of the dead-letter queue, which receives an item after\
            \ maxAttempts attempts."
        maxItems:
          type: integer
          format: int32
          maximum: 10000000
          minimum: 1
    QuorumLogin:
      type: object
      properties:
        user:
          type: string
          maxLength: 256
        password:
          type: string
          maxLength: 256
    Reach:
      type: object
      additionalProperties: true
      description: "With ?who=: the effective permissions of that identity."
      properties:
        paths:
          type: array
          description: "Its grants, and the paths at which its permissions change.\
            \ Each entry holds for a subtree, except for the entries below it."
          items:
            $ref: "#/components/schemas/ReachedPath"
        keyPerms:
          type: array
          description: "Its permissions on etcd keys. Absent if etcd roles govern\
            \ them, or the caller may not see the policy of /."
          items:
            type: string
        groupsUnknown:
          type: boolean
          description: "Whether its token may have groups, whose grants are not included."
        partial:
          type: boolean
          description: "False only if the caller has the admin permission at /, and\
            \ may read or administer every path. Other paths are not covered."
        truncated:
          type: boolean
          description: "Whether ACLs change the permissions at over 10,000 znodes."
      required:
      - groupsUnknown
      - partial
      - paths
      - truncated
    ReachedPath:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        perms:
          type: array
          items:
            type: string
        because:
          type: string
          description: "What the policy grants, and the ACL denies."
      required:
      - because
      - path
      - perms
    ReadGain:
      type: object
      additionalProperties: true
      properties:
        who:
          type: array
          description: A client gains access if it has all of these. Digests are masked.
          items:
            type: string
        znodes:
          type: integer
          format: int32
        oldValues:
          type: integer
          format: int32
          description: Number of replaced or deleted values.
    ReadGains:
      type: object
      additionalProperties: true
      properties:
        clients:
          type: array
          items:
            $ref: "#/components/schemas/ReadGain"
        unlisted:
          type: boolean
          description: "Whether further gains are hidden from the caller, or too many\
            \ to list."
        publishes:
          type: boolean
          description: Whether a value that a policy restricts becomes readable by
            everyone.
        complete:
          type: boolean
          description: False if not all values could be checked.
        unmasked:
          type: integer
          format: int32
          description: Number of secret values that no rule masks at their new path.
        unprotected:
          type: array
          description: "The policies, formats and schemas that a move leaves behind;\
            \ absent if none."
          items:
            $ref: "#/components/schemas/LostProtection"
    RecentSpan:
      type: object
      additionalProperties: true
      properties:
        time:
          type: string
          format: date-time
        readsPerSecond:
          type: number
          format: double
        writesPerSecond:
          type: number
          format: double
        writeMs:
          type: number
          format: double
          description: Mean write latency in ms; 0 if there were no writes.
        slowestWriteMs:
          type: number
          format: double
          description: Maximum write latency in ms.
    RegisteredInstance:
      type: object
      additionalProperties: true
      properties:
        name:
          type: string
        path:
          type: string
          description: The instance's znode.
        id:
          type: string
        address:
          type: string
        port:
          type: integer
          format: int32
        secure:
          type: boolean
        metadata:
          type: object
          additionalProperties:
            type: string
        enabled:
          type: boolean
        registeredMs:
          type: integer
          format: int64
          description: "When the instance's znode was created, in ms since the epoch."
        timeoutMs:
          type: integer
          format: int32
        session:
          $ref: "#/components/schemas/OpenedSession"
    RequeueRequest:
      type: object
      properties:
        from:
          type: string
          description: The source queue. A missing one is empty.
        to:
          type: string
          description: The destination queue. It must exist.
    RequeueResult:
      type: object
      additionalProperties: true
      properties:
        moved:
          type: integer
          format: int32
        more:
          type: boolean
          description: Whether items remain that were ready at "until".
        until:
          type: string
          description: The zxid for the next request.
    RestoreAnswer:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        keys:
          type: string
          description: '"not restored" if there are etcd keys under the same path;
            use POST /keys/restore for those.'
        at:
          type: string
        changes:
          type: array
          items:
            $ref: "#/components/schemas/RestoreChange"
        skipped:
          type: array
          description: "The queues, counters, locks, barriers and groups that have\
            \ changed, but are not restored. Absent if there are none, and in the\
            \ response to a retry."
          items:
            type: string
        gains:
          $ref: "#/components/schemas/ReadGains"
          description: The clients that gain read access. Absent in the response to
            an idempotent retry that allows wider access.
        transactions:
          type: array
          description: "With inBatches: the zxids of this request's transactions."
          items:
            type: string
        remainingTransactions:
          type: integer
          format: int32
          description: "With inBatches: the number of transactions that are not applied\
            \ yet."
        zxid:
          type: string
    RestoreChange:
      type: object
      additionalProperties: true
      properties:
        change:
          type: string
          enum:
          - create
          - set
          - acl
          - delete
        path:
          type: string
    RestoreRequest:
      type: object
      properties:
        path:
          type: string
          description: Root of the subtree; / restores the whole tree.
        at:
          type: string
          description: "A zxid, or a time such as 2026-12-01T10:00:00Z."
        changedIn:
          type: string
          description: A zxid after at. Restores only what that transaction changed.
        keepAcls:
          type: boolean
          description: "false also restores the ACLs of existing znodes. Default:\
            \ true."
        inBatches:
          type: boolean
          description: "Permits several transactions. Each request checks all of them\
            \ and applies some; repeat it until remainingTransactions is 0. Idempotency-Key\
            \ is ignored, because a retry continues the restore."
        dryRun:
          type: boolean
        gains:
          type: boolean
          description: "Has no effect: the response always has \"gains\"."
      required:
      - at
      - path
    Rule:
      type: object
      additionalProperties: true
      properties:
        match:
          type: string
          description: "A glob for names relative to the path or prefix, with * **\
            \ ? and {a,b}. Default: all."
        format:
          type: string
          description: "The syntax of the values. With only a schema, the name's extension\
            \ decides, or else json."
          enum:
          - json
          - yaml
          - properties
        schema:
          type: object
          additionalProperties: {}
          description: A JSON Schema (2020-12) without external references.
        secret:
          type: boolean
          description: Whether values are masked where they are shown in passing.
        keepVersions:
          type: integer
          format: int32
          description: The number of versions that outlive the history.
          maximum: 1000
          minimum: 0
        maxBytes:
          type: integer
          format: int64
          description: "Quota on usedBytes, in a rule without match. A size such as\
            \ \"100MB\" is accepted too."
          minimum: 1
        maxCount:
          type: integer
          format: int64
          description: "Quota on usedCount, in a rule without match."
          minimum: 1
        maxKeptBytes:
          type: integer
          format: int64
          description: "The size beyond which the oldest kept versions of the path\
            \ or prefix are dropped, in a rule without match. A size such as \"100MB\"\
            \ is accepted too. Default: maxBytes, unless an enclosing rule keeps versions."
          minimum: 1
        team:
          type: string
          description: "The public name under which metrics report the queues and\
            \ quotas of the path or prefix, in a rule without match."
          pattern: "^[a-z0-9-]{1,63}$"
    RuleChange:
      type: object
      description: The new rules of a subtree. An empty list removes its rules.
      properties:
        path:
          type: string
        rules:
          type: array
          items:
            $ref: "#/components/schemas/Rule"
      required:
      - path
      - rules
    RuleSet:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        prefix:
          type: string
        prefixBase64:
          type: string
        version:
          type: integer
          format: int64
        rules:
          type: array
          items:
            $ref: "#/components/schemas/Rule"
        usedBytes:
          type: integer
          format: int64
          description: "With a quota: the size of the znodes' data, or of the keys\
            \ and their values."
        usedCount:
          type: integer
          format: int64
          description: "With a quota: the number of znodes or keys."
      required:
      - rules
      - version
    RuleSets:
      type: object
      additionalProperties: true
      properties:
        rules:
          type: array
          items:
            $ref: "#/components/schemas/RuleSet"
      required:
      - rules
    RulesSet:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        prefix:
          type: string
        prefixBase64:
          type: string
        version:
          type: integer
          format: int64
          description: Increases with every change of any rules. Absent in a dry run.
        rules:
          type: array
          items:
            $ref: "#/components/schemas/Rule"
        ignoredKeywords:
          type: array
          description: "Unknown keywords of the schemas, which have no effect."
          items:
            type: string
        existing:
          $ref: "#/components/schemas/ExistingValues"
        usedBytes:
          type: integer
          format: int64
          description: "With a quota: the size of the znodes' data, or of the keys\
            \ and their values."
        usedCount:
          type: integer
          format: int64
          description: "With a quota: the number of znodes or keys."
      required:
      - existing
      - rules
    SecretCandidates:
      type: object
      properties:
        paths:
          type: array
          description: At most 1000 znode paths.
          items:
            type: string
      required:
      - paths
    SecretMatches:
      type: object
      additionalProperties: true
      properties:
        secret:
          type: array
          items:
            type: string
      required:
      - secret
    Service:
      type: object
      additionalProperties: true
      properties:
        name:
          type: string
        path:
          type: string
          description: "The service's znode, for a watch. It may not exist yet."
        instances:
          type: array
          items:
            $ref: "#/components/schemas/ServiceInstance"
        unreadable:
          type: integer
          format: int32
          description: "Number of child znodes that were skipped: malformed, denied\
            \ or secret."
        removed:
          type: array
          description: "With since, instead of unreadable: the IDs that have left\
            \ the list."
          items:
            type: string
    ServiceHealth:
      type: object
      additionalProperties: true
      properties:
        name:
          type: string
        path:
          type: string
          description: The service's znode. It may not exist yet.
        instances:
          type: array
          items:
            $ref: "#/components/schemas/InstanceHealth"
        unreadable:
          type: integer
          format: int32
          description: "Number of child znodes that were skipped: malformed, denied\
            \ or secret."
    ServiceHealthList:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
          description: The parent znode of all services.
        services:
          type: array
          items:
            $ref: "#/components/schemas/ServiceHealthSummary"
    ServiceHealthSummary:
      type: object
      additionalProperties: true
      properties:
        name:
          type: string
        passing:
          type: integer
          format: int32
        failing:
          type: integer
          format: int32
        drained:
          type: integer
          format: int32
        unreadable:
          type: integer
          format: int32
          description: "Number of child znodes that were skipped: malformed, denied\
            \ or secret."
    ServiceInstance:
      type: object
      additionalProperties: true
      properties:
        id:
          type: string
        address:
          type: string
        port:
          type: integer
          format: int32
        secure:
          type: boolean
        metadata:
          type: object
          additionalProperties:
            type: string
        enabled:
          type: boolean
        registeredMs:
          type: integer
          format: int64
          description: "When the instance's znode was created, in ms since the epoch."
    ServiceList:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
          description: The parent znode of all services.
        services:
          type: array
          items:
            $ref: "#/components/schemas/ServiceSummary"
    ServiceSummary:
      type: object
      additionalProperties: true
      properties:
        name:
          type: string
        instances:
          type: integer
          format: int32
          description: Number of enabled instances.
        drained:
          type: integer
          format: int32
        unreadable:
          type: integer
          format: int32
          description: "Number of child znodes that were skipped: malformed, denied\
            \ or secret."
    Session:
      type: object
      additionalProperties: true
      properties:
        id:
          type: string
        timeoutMs:
          type: integer
          format: int32
        ephemerals:
          type: array
          items:
            type: string
    SessionRequest:
      type: object
      properties:
        timeout:
          type: string
          example: 30s
    Sessions:
      type: object
      additionalProperties: true
      properties:
        zxid:
          type: string
        total:
          type: integer
          format: int32
        sessions:
          type: array
          items:
            $ref: "#/components/schemas/OpenSession"
        next:
          type: string
          description: Pagination cursor; pass it as the after parameter. Absent on
            the last page.
        ended:
          type: array
          description: "Sessions that were closed or expired since this member started,\
            \ newest first."
          items:
            $ref: "#/components/schemas/EndedSession"
    Setup:
      type: object
      additionalProperties:
        $ref: "#/components/schemas/SetupEntry"
      description: "The content of a setup file: an entry for each path."
    SetupChange:
      type: object
      additionalProperties: true
      properties:
        action:
          type: string
          description: "add, change or remove."
        section:
          type: string
          description: "policy, rules or queue."
        path:
          type: string
        details:
          type: array
          items:
            type: string
    SetupEntry:
      type: object
      additionalProperties: true
      properties:
        inherit:
          type: boolean
          description: "With grants: false omits those of the paths above."
        grants:
          type: object
          additionalProperties:
            type: array
            items:
              type: string
          description: "The policy, as the permissions of each scheme:id."
        rules:
          type: array
          items:
            $ref: "#/components/schemas/Rule"
        queue:
          $ref: "#/components/schemas/SetupQueue"
    SetupOmission:
      type: object
      additionalProperties: true
      properties:
        section:
          type: string
          description: "policy, rules, queue or path."
        path:
          type: string
        code:
          type: string
        detail:
          type: string
        pointer:
          type: string
          description: A JSON Pointer into the request body.
    SetupOutside:
      type: object
      additionalProperties: true
      properties:
        section:
          type: string
          description: policy or rules.
        path:
          type: string
    SetupQueue:
      type: object
      additionalProperties: true
      properties:
        maxAttempts:
          type: integer
          format: int32
        dead:
          type: string
        maxItems:
          type: integer
          format: int32
    SetupResult:
      type: object
      additionalProperties: true
      description: An idempotent retry gets only applied and the first omission.
      properties:
        etag:
          type: string
          description: "For If-Match: the policies and rules before this request."
        applied:
          type: boolean
          description: Whether this request has written anything.
        changes:
          type: array
          items:
            $ref: "#/components/schemas/SetupChange"
        missingPaths:
          type: array
          description: The paths that are created.
          items:
            type: string
        droppedVersions:
          type: integer
          format: int64
          description: The number of kept versions that are dropped.
        omitted:
          type: array
          description: The changes that a revocation does not wait for.
          items:
            $ref: "#/components/schemas/SetupOmission"
        outside:
          type: array
          description: "With delete=true: what stays, as it is outside the body's\
            \ paths."
          items:
            $ref: "#/components/schemas/SetupOutside"
        retainedAccess:
          type: array
          description: Lost permissions that a policy which the body lacks still grants.
          items:
            $ref: "#/components/schemas/SetupRetainedAccess"
        warnings:
          type: array
          description: Only a dry run has those that concern stored data.
          items:
            $ref: "#/components/schemas/SetupWarning"
    SetupRetainedAccess:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        who:
          type: string
        perms:
          type: array
          items:
            type: string
    SetupWarning:
      type: object
      additionalProperties: true
      properties:
        detail:
          type: string
        pointer:
          type: string
          description: A JSON Pointer into the request body.
    Side:
      type: object
      additionalProperties: true
      description: A znode before or after a change.
      properties:
        data:
          type: string
        dataBase64:
          type: string
        secret:
          type: boolean
          description: true if the value is a secret and was left out; otherwise absent.
        stat:
          $ref: "#/components/schemas/Stat"
    SkippedZnode:
      type: object
      additionalProperties: true
      description: A znode that the plan leaves alone.
      properties:
        path:
          type: string
        reason:
          type: string
          description: "excluded is the existing znode of a record with skip. Drop\
            \ the steps of later requests below a deleted-queue. An import or an apply\
            \ names a recipe that differs from its records, and an incomplete-queue\
            \ that lacks an item."
          enum:
          - in-use
          - hidden
          - excluded
          - deleted-queue
          - recipe
          - incomplete-queue
        counter:
          type: integer
          format: int64
          description: The current value of a counter.
      required:
      - path
      - reason
    SlowRequest:
      type: object
      additionalProperties: true
      properties:
        time:
          type: string
        tookMs:
          type: integer
          format: int64
        kind:
          type: string
          enum:
          - read
          - write
        path:
          type: string
        client:
          type: string
    SourcePolicies:
      type: object
      additionalProperties: true
      properties:
        zxid:
          type: integer
          format: int64
        digest:
          type: string
        closed:
          type: boolean
        policies:
          type: array
          items:
            $ref: "#/components/schemas/SourcePolicy"
    SourcePolicy:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        grants:
          type: array
          description: Each as permission bits:scheme:id.
          items:
            type: string
    Stat:
      type: object
      additionalProperties: true
      description: "Metadata of a znode, with the field names of ZooKeeper's Stat."
      properties:
        czxid:
          type: integer
          format: int64
        mzxid:
          type: integer
          format: int64
        ctime:
          type: integer
          format: int64
        mtime:
          type: integer
          format: int64
        version:
          type: integer
          format: int32
        cversion:
          type: integer
          format: int32
        aversion:
          type: integer
          format: int32
        ephemeralOwner:
          type: integer
          format: int64
        dataLength:
          type: integer
          format: int32
        numChildren:
          type: integer
          format: int32
        pzxid:
          type: integer
          format: int64
        mode:
          type: string
          description: "Present only in view=stat, as is ttlMs."
          enum:
          - persistent
          - ephemeral
          - container
        ttlMs:
          type: integer
          format: int64
          description: "The TTL in milliseconds, if the znode has one."
      required:
      - aversion
      - ctime
      - cversion
      - czxid
      - dataLength
      - ephemeralOwner
      - mtime
      - mzxid
      - numChildren
      - pzxid
      - version
    Transaction:
      type: object
      properties:
        if:
          type: array
          items:
            $ref: "#/components/schemas/Condition"
        then:
          type: array
          items:
            $ref: "#/components/schemas/Operation"
        else:
          type: array
          items:
            $ref: "#/components/schemas/Operation"
        dryRun:
          type: boolean
          description: "Applies nothing. The response is the transaction's error,\
            \ or has no results."
        usage:
          type: string
          description: "For a dry run that follows others of one change: the usage\
            \ in the previous response."
    TransactionAnswer:
      type: object
      additionalProperties: true
      properties:
        zxid:
          type: string
        succeeded:
          type: boolean
        results:
          type: array
          items:
            $ref: "#/components/schemas/TransactionResult"
        gains:
          $ref: "#/components/schemas/ReadGains"
          description: "The clients that gain read access. Only in a dry run, and\
            \ with allow-wider-access."
        usage:
          type: string
          description: "Only in a dry run: what it and the earlier ones add to the\
            \ quotas. Opaque."
    TransactionResult:
      type: object
      additionalProperties: true
      properties:
        op:
          type: string
        path:
          type: string
        key:
          type: string
          description: "put, deleteKey: the etcd key, instead of path."
        zxid:
          type: string
        stat:
          $ref: "#/components/schemas/Stat"
        data:
          type: string
        dataBase64:
          type: string
        contentType:
          type: string
        value:
          type: integer
          format: int64
          description: "add, sequence: the new value; previous is the old value."
        previous:
          type: integer
          format: int64
        item:
          type: string
          description: "done: the name of the item."
        revision:
          type: integer
          format: int64
          description: "put, deleteKey: the etcd revision after the transaction."
        deleted:
          type: integer
          format: int64
          description: "deleteKey: 1, or 0 if the key did not exist."
        code:
          type: string
          description: "Present only if the transaction failed: the error code of\
            \ this operation; OK for operations before the failed one."
    Tree:
      type: object
      additionalProperties: true
      description: A subtree.
      properties:
        path:
          type: string
        zxid:
          type: string
        name:
          type: string
        data:
          type: string
        dataBase64:
          type: string
        secret:
          type: boolean
          description: true if the value is a secret and was left out; otherwise absent.
        contentType:
          type: string
        stat:
          $ref: "#/components/schemas/Stat"
        acl:
          type: array
          description: "Present only with include=acl, as are restricted, mode and\
            \ ttl."
          items:
            $ref: "#/components/schemas/AclEntry"
        restricted:
          type: boolean
          description: "Whether an ACL, a policy or a closed cluster denies reading\
            \ to an anonymous client."
        mode:
          type: string
          enum:
          - container
        ttl:
          type: string
        sequence:
          type: integer
          format: int32
          description: Sequence number of the next sequential child; present only
            with include=acl.
        recipe:
          type: string
          description: "The role of the znode in a lock, a barrier, a queue or a counter,\
            \ if it has one: lockNode, item, barrierRound, lastGrant, queueSettings,\
            \ counter or container. Present only with include=acl."
        children:
          type: array
          items:
            $ref: "#/components/schemas/Child"
        next:
          type: string
          description: "The last znode of a full page, to pass as from."
      required:
      - name
      - path
      - stat
      - zxid
    Validation:
      type: object
      additionalProperties: true
      properties:
        valid:
          type: boolean
        violations:
          type: array
          items:
            $ref: "#/components/schemas/Violation"
        rules:
          type: array
          description: The rules against which the value was validated.
          items:
            $ref: "#/components/schemas/AppliedRule"
      required:
      - rules
      - valid
      - violations
    ValueOrigin:
      type: object
      additionalProperties: true
      description: "create, set: the restrictions that an imported value had. The\
        \ transaction fails with WIDERACCESS if it would lose one, unless allow-wider-access\
        \ permits that. A new znode with an origin inherits its folder's ACL only\
        \ with inheritAcl."
      properties:
        acl:
          type: array
          description: Only the readers in this ACL may read the value.
          items:
            $ref: "#/components/schemas/AclEntry"
        restricted:
          type: boolean
          description: Not everyone may read the value.
        secret:
          type: boolean
          description: A rule must mask the value.
    ValueToValidate:
      type: object
      properties:
        path:
          type: string
        data:
          type: string
        dataBase64:
          type: string
      required:
      - path
    ValuesToValidate:
      type: object
      properties:
        values:
          type: array
          items:
            $ref: "#/components/schemas/ValueToValidate"
        ruleChanges:
          type: array
          items:
            $ref: "#/components/schemas/RuleChange"
      required:
      - values
    Violation:
      type: object
      additionalProperties: true
      properties:
        pointer:
          type: string
          description: JSON Pointer of the field; empty for the value as a whole.
        line:
          type: integer
          format: int32
          description: "Line in the value, counted from 1."
        message:
          type: string
          description: What was expected. Never quotes the value.
      required:
      - message
      - pointer
    WithheldPurge:
      type: object
      additionalProperties: true
      properties:
        zxid:
          type: integer
          format: int64
        below:
          type: string
          description: "The nearest ancestor that the caller may read, or else the\
            \ root."
    Written:
      type: object
      additionalProperties: true
      description: The result of a write.
      properties:
        path:
          type: string
        zxid:
          type: string
          example: "0x2a"
        stat:
          $ref: "#/components/schemas/Stat"
    ZnodePaths:
      type: object
      properties:
        paths:
          type: array
          items:
            type: string
      required:
      - paths
    ZnodeValue:
      type: object
      additionalProperties: true
      properties:
        path:
          type: string
        data:
          type: string
          description: "The data, if it is valid UTF-8."
        dataBase64:
          type: string
          description: "The data in Base64, if it is not valid UTF-8."
        contentType:
          type: string
        version:
          type: integer
          format: int32
        etag:
          type: string
      required:
      - etag
      - path
      - version
    ZnodeValues:
      type: object
      additionalProperties: true
      properties:
        zxid:
          type: string
        znodes:
          type: array
          items:
            $ref: "#/components/schemas/ZnodeValue"
      required:
      - znodes
      - zxid
  responses:
    BadRequest:
      description: The request is malformed; see the detail field.
      headers:
        Quorate-Zxid:
          $ref: "#/components/headers/Quorate-Zxid"
        Quorate-Cluster:
          $ref: "#/components/headers/Quorate-Cluster"
        Quorate-Staleness-Ms:
          $ref: "#/components/headers/Quorate-Staleness-Ms"
        Idempotency-Replayed:
          $ref: "#/components/headers/Idempotency-Replayed"
        Quorate-Warning:
          $ref: "#/components/headers/Quorate-Warning"
        Quorate-Status:
          $ref: "#/components/headers/Quorate-Status"
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
          example:
            type: about:blank
            title: Bad Request
            status: 400
            detail: unknown query parameter "limt"
            code: BADARGUMENTS
            outcome: not-applied
    Unauthorized:
      description: Credentials or a session token are missing or invalid.
      headers:
        Quorate-Zxid:
          $ref: "#/components/headers/Quorate-Zxid"
        Quorate-Cluster:
          $ref: "#/components/headers/Quorate-Cluster"
        Quorate-Staleness-Ms:
          $ref: "#/components/headers/Quorate-Staleness-Ms"
        Idempotency-Replayed:
          $ref: "#/components/headers/Idempotency-Replayed"
        Quorate-Warning:
          $ref: "#/components/headers/Quorate-Warning"
        WWW-Authenticate:
          $ref: "#/components/headers/WWW-Authenticate"
        Quorate-Status:
          $ref: "#/components/headers/Quorate-Status"
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
          example:
            type: about:blank
            title: Unauthorized
            status: 401
            detail: not allowed to read /app
            code: NOAUTH
            outcome: not-applied
    Forbidden:
      description: The caller lacks a required permission.
      headers:
        Quorate-Zxid:
          $ref: "#/components/headers/Quorate-Zxid"
        Quorate-Cluster:
          $ref: "#/components/headers/Quorate-Cluster"
        Quorate-Staleness-Ms:
          $ref: "#/components/headers/Quorate-Staleness-Ms"
        Idempotency-Replayed:
          $ref: "#/components/headers/Idempotency-Replayed"
        Quorate-Warning:
          $ref: "#/components/headers/Quorate-Warning"
        Quorate-Status:
          $ref: "#/components/headers/Quorate-Status"
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
          example:
            type: about:blank
            title: Forbidden
            status: 403
            detail: not allowed to read /app
            code: NOAUTH
            outcome: not-applied
    NotFound:
      description: "The znode, its parent or the resource does not exist."
      headers:
        Quorate-Zxid:
          $ref: "#/components/headers/Quorate-Zxid"
        Quorate-Cluster:
          $ref: "#/components/headers/Quorate-Cluster"
        Quorate-Staleness-Ms:
          $ref: "#/components/headers/Quorate-Staleness-Ms"
        Idempotency-Replayed:
          $ref: "#/components/headers/Idempotency-Replayed"
        Quorate-Warning:
          $ref: "#/components/headers/Quorate-Warning"
        ETag:
          $ref: "#/components/headers/ETag"
        Preference-Applied:
          $ref: "#/components/headers/Preference-Applied"
        Quorate-Status:
          $ref: "#/components/headers/Quorate-Status"
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
          example:
            type: about:blank
            title: Not Found
            status: 404
            detail: there is no /app
            code: NONODE
            outcome: not-applied
    Conflict:
      description: The request conflicts with the current state; see the code field.
      headers:
        Quorate-Zxid:
          $ref: "#/components/headers/Quorate-Zxid"
        Quorate-Cluster:
          $ref: "#/components/headers/Quorate-Cluster"
        Quorate-Staleness-Ms:
          $ref: "#/components/headers/Quorate-Staleness-Ms"
        Idempotency-Replayed:
          $ref: "#/components/headers/Idempotency-Replayed"
        Quorate-Warning:
          $ref: "#/components/headers/Quorate-Warning"
        Quorate-Status:
          $ref: "#/components/headers/Quorate-Status"
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
          example:
            type: about:blank
            title: Conflict
            status: 409
            detail: /app exists
            code: NODEEXISTS
            outcome: not-applied
    Gone:
      description: "The session has expired, or the requested state is no longer in\
        \ the history."
      headers:
        Quorate-Zxid:
          $ref: "#/components/headers/Quorate-Zxid"
        Quorate-Cluster:
          $ref: "#/components/headers/Quorate-Cluster"
        Quorate-Staleness-Ms:
          $ref: "#/components/headers/Quorate-Staleness-Ms"
        Idempotency-Replayed:
          $ref: "#/components/headers/Idempotency-Replayed"
        Quorate-Warning:
          $ref: "#/components/headers/Quorate-Warning"
        Quorate-Status:
          $ref: "#/components/headers/Quorate-Status"
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
          example:
            type: about:blank
            title: Gone
            status: 410
            detail: the session has expired or was closed
            code: SESSIONEXPIRED
            outcome: not-applied
    PreconditionFailed:
      description: "A precondition failed, or the lock in Quorate-Holding is no longer\
        \ held."
      headers:
        Quorate-Zxid:
          $ref: "#/components/headers/Quorate-Zxid"
        Quorate-Cluster:
          $ref: "#/components/headers/Quorate-Cluster"
        Quorate-Staleness-Ms:
          $ref: "#/components/headers/Quorate-Staleness-Ms"
        Idempotency-Replayed:
          $ref: "#/components/headers/Idempotency-Replayed"
        Quorate-Warning:
          $ref: "#/components/headers/Quorate-Warning"
        Quorate-Status:
          $ref: "#/components/headers/Quorate-Status"
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
          example:
            type: about:blank
            title: Precondition Failed
            status: 412
            detail: the znode has changed
            code: BADVERSION
            outcome: not-applied
    TooLarge:
      description: "The request or its result exceeds a size limit, or needs more\
        \ memory than the member has."
      headers:
        Quorate-Zxid:
          $ref: "#/components/headers/Quorate-Zxid"
        Quorate-Cluster:
          $ref: "#/components/headers/Quorate-Cluster"
        Quorate-Staleness-Ms:
          $ref: "#/components/headers/Quorate-Staleness-Ms"
        Idempotency-Replayed:
          $ref: "#/components/headers/Idempotency-Replayed"
        Quorate-Warning:
          $ref: "#/components/headers/Quorate-Warning"
        Quorate-Status:
          $ref: "#/components/headers/Quorate-Status"
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
          example:
            type: about:blank
            title: Content Too Large
            status: 413
            detail: the body is too large
            code: TOOLARGE
            outcome: not-applied
    KeyReused:
      description: "The Idempotency-Key was already used for a different request (KEYREUSED),\
        \ or a value violates a rule (INVALIDVALUE); see the violations field."
      headers:
        Quorate-Zxid:
          $ref: "#/components/headers/Quorate-Zxid"
        Quorate-Cluster:
          $ref: "#/components/headers/Quorate-Cluster"
        Quorate-Staleness-Ms:
          $ref: "#/components/headers/Quorate-Staleness-Ms"
        Idempotency-Replayed:
          $ref: "#/components/headers/Idempotency-Replayed"
        Quorate-Warning:
          $ref: "#/components/headers/Quorate-Warning"
        Quorate-Status:
          $ref: "#/components/headers/Quorate-Status"
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
          example:
            type: about:blank
            title: Unprocessable Content
            status: 422
            detail: the key was used for another request
            code: KEYREUSED
            outcome: not-applied
    TooManyRequests:
      description: A rate limit or capacity limit was reached. Retry after the delay
        in Retry-After.
      headers:
        Quorate-Zxid:
          $ref: "#/components/headers/Quorate-Zxid"
        Quorate-Cluster:
          $ref: "#/components/headers/Quorate-Cluster"
        Quorate-Staleness-Ms:
          $ref: "#/components/headers/Quorate-Staleness-Ms"
        Idempotency-Replayed:
          $ref: "#/components/headers/Idempotency-Replayed"
        Quorate-Warning:
          $ref: "#/components/headers/Quorate-Warning"
        Retry-After:
          $ref: "#/components/headers/Retry-After"
        Quorate-Status:
          $ref: "#/components/headers/Quorate-Status"
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
          example:
            type: about:blank
            title: Too Many Requests
            status: 429
            detail: too many requests
            code: THROTTLEDOP
            outcome: not-applied
    Unavailable:
      description: No quorum was reachable in time. The request was not applied; try
        another member.
      headers:
        Quorate-Zxid:
          $ref: "#/components/headers/Quorate-Zxid"
        Quorate-Cluster:
          $ref: "#/components/headers/Quorate-Cluster"
        Quorate-Staleness-Ms:
          $ref: "#/components/headers/Quorate-Staleness-Ms"
        Idempotency-Replayed:
          $ref: "#/components/headers/Idempotency-Replayed"
        Quorate-Warning:
          $ref: "#/components/headers/Quorate-Warning"
        Retry-After:
          $ref: "#/components/headers/Retry-After"
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
          example:
            type: about:blank
            title: Service Unavailable
            status: 503
            detail: no quorum
            code: CONNECTIONLOSS
            outcome: not-applied
    OtherError:
      description: "Any other error. If the outcome field is unknown, as in a 504,\
        \ a write may or may not have been applied."
      headers:
        Quorate-Zxid:
          $ref: "#/components/headers/Quorate-Zxid"
        Quorate-Cluster:
          $ref: "#/components/headers/Quorate-Cluster"
        Quorate-Staleness-Ms:
          $ref: "#/components/headers/Quorate-Staleness-Ms"
        Idempotency-Replayed:
          $ref: "#/components/headers/Idempotency-Replayed"
        Quorate-Warning:
          $ref: "#/components/headers/Quorate-Warning"
        Quorate-Status:
          $ref: "#/components/headers/Quorate-Status"
      content:
        application/problem+json:
          schema:
            $ref: "#/components/schemas/Problem"
          example:
            type: about:blank
            title: Gateway Timeout
            status: 504
            detail: no response in time
            code: OPERATIONTIMEOUT
            outcome: unknown
  headers:
    Content-Disposition:
      description: Suggested file name.
      schema:
        type: string
        example: attachment; filename="quorate-42.backup"
    ETag:
      description: "Entity tag, for If-Match and If-None-Match."
      schema:
        type: string
        example: '"0x2a"'
    Idempotency-Replayed:
      description: true if this is the replayed response to an earlier request with
        the same Idempotency-Key.
      schema:
        type: string
        example: "true"
    Last-Modified:
      description: Time of the last write.
      schema:
        type: string
        example: "Tue, 01 Dec 2026 10:00:00 GMT"
    Link:
      description: URI of the next page of children.
      schema:
        type: string
        example: </znodes?view=children&page=1f.Yg>; rel="next"
    Location:
      description: URI of the created resource.
      schema:
        type: string
        example: /znodes/app/config
    Preference-Applied:
      description: The long-poll timeout that was applied.
      schema:
        type: string
        example: wait=30
    Quorate-Access:
      description: Differs between 2 streams of a watch if the client's read access
        does.
      schema:
        type: string
        example: 9c41d07be2a6f318
    Quorate-Backup-Bytes:
      description: "Size of the backup file, in bytes."
      schema:
        type: integer
        format: int32
        example: 4096
    Quorate-Cluster:
      description: "ID of the cluster, to which zxids and positions belong."
      schema:
        type: string
        example: 5f3a9c1e
    Quorate-Ephemeral-Owner:
      description: ID of the session that owns the ephemeral znode.
      schema:
        type: string
        example: "0x100019e2f3a40001"
    Quorate-Item:
      description: Name of the queue item.
      schema:
        type: string
        example: 5-0000000000000014
    Quorate-Keys:
      description: "Present if the cluster has etcd keys, which the export does not\
        \ include."
      schema:
        type: string
        example: not exported
    Quorate-Passwords-Omitted:
      description: "With format=etcd: the number of users whose PBKDF2 passwords etcd\
        \ cannot verify, if any."
      schema:
        type: integer
        format: int32
        example: 1
    Quorate-Problem:
      description: "Error code and detail, percent-encoded. Replaces the problem document\
        \ in responses to HEAD."
      schema:
        type: string
        example: "NONODE: there is no /app"
    Quorate-Revision:
      description: "With format=etcd: the revision of the snapshot."
      schema:
        type: integer
        format: int32
        example: 42
    Quorate-Staleness-Ms:
      description: "Upper bound on the staleness of the response, in milliseconds.\
        \ Sent by observers, and for reads with consistency=local or session."
      schema:
        type: integer
        format: int32
        example: 420
    Quorate-Status:
      description: "The real 4xx status of an error that was sent with status 200\
        \ because the request had Quorate-Status: 200."
      schema:
        type: integer
        format: int32
        example: 404
    Quorate-Truncated:
      description: true if the result has more rows than the CSV contains.
      schema:
        type: string
        example: "true"
    Quorate-Version:
      description: Data version of the znode.
      schema:
        type: integer
        format: int32
        example: 3
    Quorate-Warning:
      description: "A probable mistake and its remedy, such as an unreachable address\
        \ or wider read access."
      schema:
        type: string
        example: "This request came through a proxy, whose address is the ip identity."
    Quorate-Znodes:
      description: "With format=etcd: present if the cluster has znodes, which the\
        \ export does not include."
      schema:
        type: string
        example: not exported
    Quorate-Zxid:
      description: The zxid of the state that the response reflects.
      schema:
        type: string
        example: "0x2a"
    Retry-After:
      description: Seconds to wait before retrying. Sent with 429 and 503.
      schema:
        type: integer
        format: int32
        example: 1
    WWW-Authenticate:
      description: Authentication challenge. Sent with a 401 response.
      schema:
        type: string
        example: "Basic realm=\"quorate\", charset=\"UTF-8\""
  securitySchemes:
    basic:
      type: http
      scheme: basic
    bearer:
      type: http
      description: A JWT issued by an OpenID Connect provider.
      scheme: bearer
    session:
      type: apiKey
      description: A session token from POST /sessions.
      name: Quorate-Session
      in: header
