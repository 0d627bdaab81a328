/// <reference lib="esnext.disposable" />

/** The data of a znode or queue item: a string, which is encoded as UTF-8, or bytes. */
export type Data = string | Uint8Array;

/** A number of milliseconds, or a string such as `"500ms"`, `"15s"`, `"10m"` or `"12h"`. */
export type Duration = number | string;

/** A bearer token, a user and password, or a function that is called before each attempt for the current token. */
export type Auth = string | { user: string; password: string } | (() => string | Promise<string>);

/** A logger, such as `console`. Levels that have no method are not logged. */
export type Logger = Partial<Record<'debug' | 'info' | 'warn' | 'error', (message: string, error?: unknown) => void>>;

/**
 * The connection state of a client.
 *
 * - `connected`: a member has responded.
 * - `disconnected`: the initial state, and the state after all addresses have failed in a row.
 * - `expired`: the session that owns the client's ephemeral znodes has expired. `connected` follows.
 * - `closed`: the final state.
 */
export type State = 'connected' | 'disconnected' | 'expired' | 'closed';

/** Timeout and cancellation of one call, including its retries. */
export interface CallOptions {
  /** Overrides the client's `timeout`. */
  timeout?: Duration;
  /** Cancels the call, which rejects with the signal's reason. An aborted write may have been applied. */
  signal?: AbortSignal;
}

/** The contents or names of PEM files, such as those that `quorate init` writes for a client. */
export interface Tls {
  /** The trusted CA certificates, `authority.crt`. Default: those of Node.js. */
  ca?: string | Uint8Array;
  /** The client certificate, `client.crt`. */
  cert?: string | Uint8Array;
  /** Its private key, `client.key`. */
  key?: string | Uint8Array;
  /** Instead of `ca`: a file that is reloaded when it changes. */
  caFile?: string | URL;
  /** Likewise, instead of `cert`. */
  certFile?: string | URL;
  /** Likewise, instead of `key`. */
  keyFile?: string | URL;
}

export interface Options {
  /** Session timeout: this long after the last heartbeat, a lock may be granted to another client. Default: `"15s"`. */
  session?: Duration;
  /** Timeout of an operation, including its retries. Default: `"30s"`. */
  timeout?: Duration;
  /**
   * The consistency of znode reads. `session` includes this client's own writes and all that it has seen, also after a
   * failover. `local` may go back. With either, reads and the opening of a cache need no quorum. Recipes, and reads
   * through a lock, are always linearizable. Default: `"linearizable"`.
   */
  reads?: 'linearizable' | 'session' | 'local';
  /**
   * The address of the member to use, such as a nearby observer. It is added to the addresses if it is missing. After a
   * failover, calls and watches return to it within 30 s of its recovery.
   */
  prefer?: string;
  /**
   * How calls reach a member. With `websocket` they share one connection, unless a proxy refuses the upgrade, or `fetch`
   * or `credentials` is set. `http` sends each call as an HTTP request. Default: `"websocket"`.
   */
  transport?: 'websocket' | 'http';
  /** The name that identifies this client in locks and groups. Default: host name and process ID. */
  owner?: string;
  /** Credentials. Overrides `user`, `password` and `token`. A function should cache its token. */
  auth?: Auth;
  user?: string;
  password?: string;
  /** A bearer token, instead of `user` and `password`. */
  token?: string;
  /**
   * Whether all watches and heartbeats share one WebSocket. By default they do if any proxy supports it,
   * and neither `fetch` nor `credentials` is set. `true` requires the WebSocket; `false` gives each watch an HTTP stream.
   */
  socket?: boolean;
  /** Whether `connect` sends a request immediately, so that it fails if no address is reachable. Default: true. */
  check?: boolean;
  /** Whether a browser sends its own credentials. Passed to `fetch`. */
  credentials?: 'omit' | 'same-origin' | 'include';
  /** Certificates for HTTPS and the WebSocket. Only in Node.js, and not with `fetch`. */
  tls?: Tls;
  /** Gets every request, and disables the WebSockets. Pass the global `fetch` to use its proxy agent or its mock. */
  fetch?: typeof fetch;
  /**
   * Receives failed attempts, reconnects and lost locks. By default only failed tasks and listeners, and a periodic
   * grant that may have expired unused, are logged, to the console.
   */
  logger?: Logger;
}

/**
 * Connects to a cluster, given the addresses of some or all of its members, such as `http://localhost:8080`. In a
 * browser the addresses default to the page's origin.
 *
 * @throws {QuorateError} if no member responds within `timeout`
 */
export function connect(...addresses: string[]): Promise<Quorate>;
export function connect(...addressesAndOptions: [...string[], Options]): Promise<Quorate>;
export function connect(addresses: readonly string[], options?: Options): Promise<Quorate>;

/**
 * Connects with the CLI's environment variables, which the `env` of a client's folder sets. Credentials and `tls` in the
 * options replace the variables for them. Only in Node.js.
 *
 * @throws {TypeError} if `QUORATE_SERVER` is not set, or a variable is unusable
 * @throws {QuorateError} if no member responds within `timeout`
 */
export function fromEnvironment(options?: Options): Promise<Quorate>;

/** The known error codes. `HTTP404` and similar codes come from a proxy. A newer server may add codes. */
export type ErrorCode =
  | 'AUTHFAILED' | 'BADARGUMENTS' | 'BADRESPONSE' | 'BADVERSION' | 'CLOSED' | 'CONFLICT' | 'CONNECTIONLOSS' | 'DISKFULL' | 'DONE'
  | 'EPHEMERAL' | 'FENCED' | 'GONE' | 'HEAPFULL' | 'INVALIDACL' | 'INVALIDVALUE' | 'KEYREUSED' | 'KEYSFULL' | 'KEYSTALE' | 'LOCKED'
  | 'LOCKOUT' | 'MARSHALLINGERROR' | 'NOAUTH' | 'NOCHILDRENFOREPHEMERALS' | 'NODEEXISTS' | 'NONODE' | 'NOROUTE' | 'NOTEMPTY' | 'NOTHELD'
  | 'NOTREADONLY' | 'NOWATCHER' | 'OPERATIONTIMEOUT' | 'QUEUEFULL' | 'QUOTAEXCEEDED' | 'RECONFIGINPROGRESS' | 'REQUESTTIMEOUT'
  | 'RUNTIMEINCONSISTENCY' | 'SESSIONEXPIRED' | 'STALE' | 'SYSTEMERROR' | 'THROTTLEDOP' | 'TIMEOUT' | 'TOOLARGE' | 'UNIMPLEMENTED'
  | 'UPGRADING' | 'WIDERACCESS' | 'WRONGHOST'
  | `HTTP${number}`;

/** The error of a failed request. */
export class QuorateError extends Error {
  /** The error code: ZooKeeper's where one exists (`NONODE`, `NODEEXISTS`, `BADVERSION`); `FENCED` for a lost lock. */
  readonly code: ErrorCode;
  /** The HTTP status, or 0 if no member responded. */
  readonly status: number;
  /** `not-applied` guarantees that the request had no effect. After `unknown`, read before retrying the write. */
  readonly outcome: 'not-applied' | 'unknown';
  readonly path?: string;
  /** The zxid at which the request was rejected. Pass it as `since` to watch for later changes. */
  readonly zxid?: string;
  /** The ID of the cluster that `zxid` belongs to. */
  readonly cluster?: string;
  /** The complete problem details of the error response. */
  readonly problem: Readonly<Record<string, unknown>>;
}

export interface Znode {
  readonly path: string;
  readonly data: Uint8Array;
  /** The data, decoded as UTF-8. */
  readonly text: string;
  /** `application/octet-stream` if the znode was written without one. */
  readonly contentType: string;
  /** The data version: 0 at creation, incremented by each change. */
  readonly version: number;
  readonly etag: string;
}

/** The metadata of a znode, as in ZooKeeper. Times are milliseconds since the Unix epoch. */
export interface Stat {
  readonly czxid: number;
  readonly mzxid: number;
  readonly pzxid: number;
  readonly ctime: number;
  readonly mtime: number;
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
  /** The ID of the owning session, in the format of `Quorate.session`; undefined unless the znode is ephemeral. */
  readonly ephemeralOwner: string | undefined;
  readonly dataLength: number;
  readonly numChildren: number;
}

export type Permission = 'read' | 'write' | 'create' | 'delete' | 'admin';

/** An ACL entry, such as `{ scheme: 'world', id: 'anyone', perms: ['read'] }`. */
export interface AclEntry {
  readonly scheme: string;
  readonly id: string;
  readonly perms: readonly Permission[];
}

export interface CreateOptions extends CallOptions {
  acl?: readonly AclEntry[];
  /**
   * Makes the znode ephemeral: it exists until this client deletes it, closes or crashes. The client re-creates it
   * after a session expiry.
   */
  ephemeral?: boolean;
  /** Appends a 10-digit sequence number, counted per parent, to the name. */
  sequential?: boolean;
  /** Time to live: the znode is deleted once its data has not been written for this long. */
  ttl?: Duration;
  contentType?: string;
}

export type Operation =
  | {
      create: string;
      data?: Data;
      parents?: boolean;
      mode?: 'persistent' | 'ephemeral' | 'container';
      sequential?: boolean;
      ttl?: string;
      acl?: readonly AclEntry[];
      contentType?: string;
    }
  | { set: string; data: Data; version?: number; contentType?: string }
  /** Replaces the data, or creates a persistent znode. For one of this client's ephemeral znodes, it is a `set`. */
  | { upsert: string; data: Data; parents?: boolean; contentType?: string }
  | { delete: string; version?: number; recursive?: boolean }
  | { check: string; version: number }
  | { get: string }
  | { add: string; amount: number }
  | { done: string; item: string; fence: string };

export type Condition =
  | { path: string; exists: boolean }
  | { path: string; version: number }
  | { path: string; etag: string }
  | { holding: string; fence: string };

export interface Transaction {
  if?: Condition[];
  then?: Operation[];
  else?: Operation[];
}

export interface TransactionResult {
  /** Whether all conditions were true, so that `then` was applied. */
  readonly succeeded: boolean;
  readonly zxid: string;
  /** One for each operation of the branch that was applied, in order. */
  readonly results: ReadonlyArray<{
    readonly op: string;
    readonly path: string;
    /** The znode's version after a `create`, `set` or `upsert`. */
    readonly version?: number;
    readonly data?: Uint8Array;
    readonly text?: string;
    /** The new value of the counter, for an `add` operation. */
    readonly value?: number;
  }>;
}

/** Operations on znodes. */
export interface Znodes {
  /**
   * Reads a znode.
   *
   * @throws {QuorateError} `NONODE` if the znode does not exist
   */
  get(path: string, options?: CallOptions): Promise<Znode>;
  /** Like `get`, but resolves to undefined if the znode does not exist. */
  find(path: string, options?: CallOptions): Promise<Znode | undefined>;
  /**
   * Reads up to 100,000 znodes from one snapshot.
   *
   * @returns the existing ones by path, in the order of `paths`
   * @throws {QuorateError} `NOAUTH` if one is unreadable
   */
  getAll(paths: Iterable<string> & object, options?: CallOptions): Promise<Map<string, Znode>>;
  /**
   * Reads all children of a znode from one snapshot, also through a failover.
   *
   * @returns them by name, in the order of `children`
   * @throws {QuorateError} `NONODE` if the znode does not exist, or `NOAUTH` if a child is unreadable
   */
  list(path: string, options?: CallOptions): Promise<Map<string, Znode>>;
  /**
   * Reads the metadata of a znode.
   *
   * @throws {QuorateError} `NONODE` if the znode does not exist
   */
  stat(path: string, options?: CallOptions): Promise<Stat>;
  exists(path: string, options?: CallOptions): Promise<boolean>;
  acl(path: string, options?: CallOptions): Promise<AclEntry[]>;
  /**
   * Replaces the ACL. With `version`, the write is conditional on `Stat.aversion` having that value.
   *
   * With `recursive`, each znode below loses what `acl` does not grant; if it is false, they stay as they are. Without
   * it, the call fails with `WIDERACCESS` if a client that loses `read` or `write` would keep it below.
   *
   * @returns the new `aversion`
   */
  setAcl(path: string, acl: readonly AclEntry[], options?: CallOptions & { version?: number; recursive?: boolean }): Promise<number>;
  /**
   * Replaces the data of a znode, or creates the znode and any missing parents. With `version`, the write is a
   * compare-and-set on the data version.
   *
   * With `ephemeral`, the znode becomes this client's ephemeral znode, whether or not it exists: a restarted service
   * takes it over from its previous session. Otherwise an existing znode keeps its lifetime.
   *
   * @returns the new version
   */
  set(path: string, data: Data, options?: CallOptions & { version?: number; ephemeral?: boolean; contentType?: string }): Promise<number>;
  /**
   * Replaces the data with the result of `change`, unless another write came in between: `change` is then called again.
   * It is never called again after an unknown outcome. The znode keeps its content type.
   * The calls of one client for one path run one at a time. In a browser and before Node.js 20.16, `change` must
   * therefore not await another update.
   *
   * @returns the new znode
   * @throws {QuorateError} `NONODE` if the znode does not exist, `BADVERSION` if conflicts last until the timeout, or
   *   `TIMEOUT` if earlier calls or `change` last that long
   */
  update(path: string, change: (znode: Znode) => Data | Promise<Data>, options?: CallOptions): Promise<Znode>;
  /**
   * Creates a znode and any missing parents.
   *
   * @returns the path of the new znode
   * @throws {QuorateError} `NODEEXISTS` if the znode already exists
   */
  create(path: string, data?: Data, options?: CreateOptions): Promise<string>;
  delete(path: string, options?: CallOptions & { version?: number; recursive?: boolean }): Promise<void>;
  /** Lists the names of the children, sorted by their UTF-8 bytes. */
  children(path: string, options?: CallOptions): Promise<string[]>;
  /** Applies the operations atomically: all of them or none. */
  transaction(operations: Operation[] | Transaction, options?: CallOptions): Promise<TransactionResult>;
  queue(path: string): Queue;
  counter(path: string): Counter;
}

export interface ServiceInstance {
  /** Unique within the service. A restarted instance should reuse it. */
  readonly id: string;
  /** An IP address or host name. */
  readonly address: string;
  readonly port: number;
  /** Whether the port expects TLS. */
  readonly secure: boolean;
  readonly metadata: Readonly<Record<string, string>>;
  /** False while the instance is drained. */
  readonly enabled: boolean;
}

/** A registered instance. It lives with the client's session, and is registered again after an expiry or a successor's exit. */
export interface Registration extends AsyncDisposable {
  /** The instance with its resolved address, and its last seen or requested status. */
  readonly instance: ServiceInstance;
  /** Hides the instance from discovery while it stays registered. */
  drain(options?: CallOptions): Promise<void>;
  /**
   * Drains the instance, or ends a drain. Fails if the instance was replaced or deregistered.
   * Even if the request fails, a later re-registration sends this value.
   */
  setEnabled(enabled: boolean, options?: CallOptions): Promise<void>;
  /** Deregisters the instance, unless another registration has replaced it. After a failure, call it again or close the client. */
  close(options?: CallOptions): Promise<void>;
}

/** A live list of the instances of a service. An outage keeps the last list. */
export interface Service extends AsyncDisposable {
  /** The enabled instances, sorted by ID. */
  readonly instances: readonly ServiceInstance[];
  /** False while the list cannot follow the cluster. */
  readonly current: boolean;
  /** Calls `listener` with each subsequent list. Returns a function that removes it. */
  onChange(listener: (instances: readonly ServiceInstance[]) => unknown): () => void;
  close(): Promise<void>;
}

export interface Leader {
  id: string;
  data: string;
  /** The fencing token of its leadership. */
  fence: number;
}

export interface GroupMember {
  readonly id: string;
  readonly data: string;
  /** Whether the member is a candidate for leader. */
  readonly leads: boolean;
  /** The name of its znode. Unlike `id`, it is unique in the group. */
  readonly place: string;
  /** When it joined, in milliseconds since the Unix epoch. */
  readonly since: number;
}

/** A live list of the members of a group. An outage keeps the last list. */
export interface Group extends AsyncDisposable {
  /** In the order in which they joined. */
  readonly members: readonly GroupMember[];
  readonly leader: Leader | undefined;
  /** False while the list cannot follow the cluster. */
  readonly current: boolean;
  /** Calls `listener` after each change of the members or the leader. Returns a function that removes it. */
  onChange(listener: (members: readonly GroupMember[]) => unknown): () => void;
  close(): Promise<void>;
}

/** One attempt of a call, before it is sent. */
export interface Attempt {
  readonly method: string;
  /** The first segment of the URL's path, such as `znodes` or `locks`. It has few values, so it can label a metric. */
  readonly route: string;
  /** The path of the znode or recipe, or else the rest of the URL's path. */
  readonly path: string;
  /** The member's address, without credentials. */
  readonly member: string;
  /** 1 for the first attempt of a call. */
  readonly number: number;
  /**
   * Adds a header, such as `traceparent`. It has an effect only until the listener returns.
   *
   * @throws {TypeError} for a header that the client controls, or a value that is not printable ASCII
   */
  setHeader(name: string, value: string): void;
}

export interface AttemptResult {
  /** The HTTP status; undefined without a response. */
  readonly status: number | undefined;
  /** A `QuorateError` for an error response; otherwise why no response came, or undefined. */
  readonly error: unknown;
  readonly durationMs: number;
}

export interface Quorate extends Znodes, AsyncDisposable {
  watch(path: string, options?: WatchOptions): Watch;
  /** Opens a local cache of the subtree at `path`, which need not exist. Resolves when the snapshot is loaded. */
  cache(path: string, options?: CallOptions): Promise<Cache>;
  /**
   * Registers an instance of a service, until the registration or the client is closed. It replaces an instance with the
   * same ID. The default `address` is the one that the member sees, so specify it behind a proxy or load balancer.
   */
  register(service: string, instance: Pick<ServiceInstance, 'id' | 'port'> & Partial<ServiceInstance>, options?: CallOptions & { acl?: readonly AclEntry[] }): Promise<Registration>;
  /** Opens a live list of the instances of a service, which need not exist. */
  service(name: string, options?: CallOptions): Promise<Service>;
  /** Opens a live list of the members of a group, which need not exist. A client is a member from the start of its `lead` call. */
  group(path: string, options?: CallOptions): Promise<Group>;
  /** Acquires a distributed lock, waiting indefinitely or until `signal` is aborted. */
  lock(path: string, options?: LockOptions & { wait?: undefined; every?: undefined }): Promise<Holding>;
  /**
   * Tries to acquire a distributed lock. `wait` limits the wait, and `wait: 0` does not wait. With `every`, the lock is
   * granted at most once per period, for example for a nightly job.
   *
   * @returns undefined if another client holds the lock, or has already acquired it in this period
   * @throws `SESSIONEXPIRED` if this period may have been granted to a session that has expired, so that no client runs the job
   */
  lock(path: string, options: LockOptions & { wait?: Duration; every?: Duration }): Promise<Holding | undefined>;
  /** Leader election: joins a group and waits until this client is its leader. */
  lead(path: string, options?: LeadOptions & { wait?: undefined }): Promise<Holding>;
  /** Waits at most `wait` to become the leader. On timeout, leaves the group and resolves to undefined. */
  lead(path: string, options: LeadOptions & { wait?: Duration }): Promise<Holding | undefined>;
  /** Reads the current leader of a group; undefined if there is none. */
  leader(path: string, options?: CallOptions): Promise<Leader | undefined>;
  /** Resolves to the `fetch` response as soon as its headers arrive. Use this for downloads and streams. */
  request(method: string, resource: string, options: RequestOptions & { stream: true }): Promise<Response>;
  /**
   * Sends any request of the HTTP API, with failover and retries: `request('GET', '/cluster')`.
   *
   * @throws {QuorateError} for any status of 300 or above, except 304 and those in `accept`
   */
  request(method: string, resource: string, options?: RequestOptions): Promise<Answer>;
  /** The connection state, derived from the results of the client's requests. */
  readonly state: State;
  /**
   * Calls `listener` on each state change, in order.
   *
   * @returns a function that removes the listener
   */
  onState(listener: (state: State) => unknown): () => void;
  /**
   * Calls `listener` before each attempt, in the caller's asynchronous context. A function that it returns is called once
   * when the attempt ends. Heartbeats over HTTP and other background calls are attempts; watches and streams are not.
   *
   * @returns a function that removes the listener
   */
  onCall(listener: (attempt: Attempt) => ((result: AttemptResult) => unknown) | void): () => void;
  /** The WebSocket connection, if the client was created with `socket: true`. */
  readonly connection?: Connection;
  /** The ID of the session that owns this client's ephemeral znodes; undefined while there is no session. */
  readonly session?: string;
  /**
   * Closes the client: releases its locks, returns the items that its workers are running, deletes its ephemeral
   * znodes, and stops its watches, workers and in-flight calls. An item from `take` stays leased.
   */
  close(): Promise<void>;
}

export interface RequestOptions {
  /** Query parameters. Undefined, null and false values are omitted. */
  query?: Record<string, unknown>;
  headers?: Record<string, string>;
  body?: RequestInit['body'];
  /** A value to send as the JSON body. */
  json?: unknown;
  /** Timeout of the request, including its retries. */
  timeout?: Duration;
  /** Maximum number of attempts. If set, an attempt may use the entire `timeout`; otherwise it times out after 5 s. */
  tries?: number;
  /**
   * Whether the request is idempotent. Other writes get an `Idempotency-Key`, so that they are applied at most once.
   */
  repeatable?: boolean;
  /** Long-poll duration, for requests that support `Prefer: wait`. */
  wait?: Duration;
  /** Error statuses (400 and above) to return as responses instead of throwing. */
  accept?: number[];
  signal?: AbortSignal;
}

/** A fully buffered HTTP response. */
export interface Answer {
  readonly status: number;
  readonly headers: Headers;
  readonly bytes: Uint8Array;
  text(): string;
  json(): any;
}

/** The WebSocket that all watches of a client share. Dispatches a `state` event when `state` changes. */
export interface Connection extends EventTarget {
  /** `idle` until the first watch is opened. */
  readonly state: 'idle' | 'connecting' | 'live' | 'lost';
  /** The time of the next reconnect attempt, in milliseconds since the Unix epoch. */
  readonly retryAtMs: number;
  /** Reconnects immediately if the connection is lost. */
  retry(): void;
}

export interface LockOptions {
  /** `shared` and `write` are the two modes of a read-write lock. Default: `exclusive`. */
  mode?: 'exclusive' | 'shared' | 'write';
  /** Number of clients that may hold the lock at the same time, as in a semaphore. Default: 1. */
  permits?: number;
  owner?: string;
  /** Overrides the client's `session` timeout. */
  session?: Duration;
  /** With `wait` or `every`: overrides the client's `timeout`, after which the call fails if no member responds. */
  timeout?: Duration;
  signal?: AbortSignal;
}

export interface LeadOptions {
  /** The name of this client in the group. Default: its `owner`. */
  id?: string;
  /** Data that `leader` returns to other clients, such as an address. */
  data?: string;
  /** Overrides the client's `session` timeout. */
  session?: Duration;
  /** With `wait`: overrides the client's `timeout`, after which the call fails if no member responds. */
  timeout?: Duration;
  signal?: AbortSignal;
}

/**
 * A lock or group leadership held by this client. Writes made through it carry its fencing token, and are rejected with
 * `FENCED` once another client holds the lock.
 */
export interface Holding extends Znodes, AsyncDisposable {
  readonly path: string;
  /** The fencing token, greater than that of every earlier holder. Pass it to external stores. */
  readonly fence: number;
  /** Whether this client is certain to still hold the lock. Checked locally, without a request. */
  readonly isHeld: boolean;
  /** Aborted when the lock is lost, before another client can acquire it. Pass it to the work that must stop then. */
  readonly lost: AbortSignal;
  release(): Promise<void>;
}

export interface WatchOptions {
  /** 0: the znode only; 1: also its children; `"*"` (default): the entire subtree. */
  depth?: 0 | 1 | '*';
  /** Whether events include the data. Default: true. */
  data?: boolean;
  /** Starts with one event for each existing znode. */
  snapshot?: boolean;
  /** Fails with `GONE` when the client gains or loses read access to a watched znode, which no event reports. */
  untilAccessChange?: boolean;
  /** Resumes after the event with this `position`. */
  since?: string;
  signal?: AbortSignal;
}

export interface WatchEvent {
  readonly type: 'created' | 'changed' | 'deleted' | 'children';
  readonly path: string;
  /** The unique position of the event. Pass it as `since` to resume a watch. */
  readonly position: string;
  readonly zxid: string;
  readonly version: number;
  readonly etag: string;
  /** Whether the event is part of the initial snapshot. */
  readonly initial?: boolean;
  /** Undefined if the znode has none, or the event has no data. */
  readonly contentType?: string;
  readonly data?: Uint8Array;
  readonly text?: string;
}

/**
 * A stream of changes. Each change is delivered once and in order, also across member failures.
 *
 * The watch fails with `GONE` if it is consumed so slowly, or resumed so late, that the next event is no longer in the
 * history. Start a new watch with `snapshot` then.
 */
export interface Watch extends AsyncIterableIterator<WatchEvent>, AsyncDisposable {
  /** Resolves once the watch is established, so that no later change can be missed. */
  readonly ready: Promise<void>;
  readonly position: string | undefined;
  close(): Promise<unknown>;
}

/**
 * A local cache of an entire subtree, kept up to date by a watch. Reads send no request. During an outage and after
 * `close`, the cache keeps its last state.
 */
export interface Cache extends Iterable<string>, AsyncDisposable {
  readonly path: string;
  /** False while the cache cannot follow the cluster, and serves its last state. */
  readonly current: boolean;
  /** Calls `listener` for each change of `current`. Returns a function that removes the listener. */
  onCurrent(listener: (current: boolean) => unknown): () => void;
  /** The number of znodes. Iterating the cache yields their paths in sorted order. */
  readonly size: number;
  /** Returns the znode at this absolute path, or undefined. */
  find(path: string): Znode | undefined;
  /** Returns the sorted names of the children; empty if the znode does not exist. */
  children(path: string): string[];
  /**
   * Calls `listener` after each change, in order.
   *
   * @returns a function that removes the listener
   */
  onChange(listener: (event: WatchEvent) => unknown): () => void;
  /**
   * Resolves once the cache includes every write that was acknowledged before this call. It needs a quorum.
   *
   * @throws {QuorateError} `CONNECTIONLOSS` after the timeout, or `CLOSED`
   */
  sync(options?: CallOptions): Promise<void>;
  close(): Promise<void>;
}

export interface TakeOptions {
  /** Visibility timeout: the item is redelivered unless `done` or `extend` is called within it. Default: 30 s. */
  lease?: Duration;
  signal?: AbortSignal;
}

/** A distributed queue with at-least-once delivery. */
export interface Queue {
  readonly path: string;
  put(
    data: Data,
    options?: CallOptions & {
      /** From 0 (delivered first) to 9. Default: 5. */
      priority?: number;
      delay?: Duration;
      contentType?: string;
    },
  ): Promise<void>;
  /** Takes the next item, waiting until one is available. Through a lock, it fails with `FENCED` after a loss or a release. */
  take(options?: TakeOptions & { wait?: undefined }): Promise<Item>;
  /** Takes the next item, waiting at most `wait`, and then resolves to undefined. `timeout` limits an outage. */
  take(options: TakeOptions & { wait?: Duration; timeout?: Duration }): Promise<Item | undefined>;
  /**
   * Runs `task` for each item in sequence, renewing the item's lease meanwhile, until `signal` is aborted or the client
   * is closed. Through a lock, it also returns after a release, and fails with `FENCED` after a loss.
   *
   * The item is acknowledged when `task` returns. If `task` throws, the error is passed to `onError` or else logged,
   * and the item is redelivered with exponential backoff: 1 s, doubling with each attempt up to 30 s.
   *
   * The item is also redelivered if the last transaction with its `ending` did not succeed. The exception is a duplicate,
   * which is acknowledged: the transaction got `NODEEXISTS`, or a condition was false and all its conditions are
   * `exists: false`. `Item.done` always acknowledges.
   */
  work(task: (item: Item) => unknown, options?: TakeOptions & { onError?: (error: unknown, item: Item) => void }): Promise<void>;
  /** Reads the number of items that are ready for delivery. */
  depth(options?: CallOptions): Promise<number>;
}

/** A queue item that is leased to this client. */
export interface Item {
  /** Identifies the item in its queue, and is the same in each delivery. */
  readonly name: string;
  readonly data: Uint8Array;
  readonly text: string;
  /** The delivery count, starting at 1. */
  readonly attempt: number;
  /** The fencing token, which increases with each delivery. */
  readonly fence: number;
  /**
   * Aborted when the lease runs out without a renewal, a renewal is rejected, or the client of its worker closes.
   * Another client may already have the item by then.
   */
  readonly lost: AbortSignal;
  /**
   * The operation that removes the item. Add it to the transaction that writes the item's result, so that both are
   * applied exactly once.
   */
  readonly ending: Operation;
  /** Acknowledges the item, which removes it from the queue. */
  done(options?: CallOptions): Promise<void>;
  /** Renews the lease, so that it expires `lease` from now. Default: 30 s. */
  extend(lease?: Duration, options?: CallOptions): Promise<void>;
  /** Returns the item to the queue for redelivery, immediately or after `delay`. */
  giveBack(options?: CallOptions & { delay?: Duration }): Promise<void>;
}

/** A distributed atomic integer counter. */
export interface Counter {
  readonly path: string;
  get(options?: CallOptions): Promise<number>;
  /** @returns the new value */
  add(amount?: number, options?: CallOptions): Promise<number>;
  set(value: number, options?: CallOptions): Promise<void>;
}
