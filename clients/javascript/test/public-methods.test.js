// The rules that all calls share. Every public method is found by reflection, and is called or listed in EXEMPT.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import process from 'node:process';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import * as library from '../index.js';

const MEMBERS = process.env.QUORATE_SERVER;
const NAME = `javascript-${randomUUID()}`;
const ROOT = `/${NAME}`;
const OPEN = `${ROOT}/open`;
const DENIED = `${ROOT}/restricted/denied`;
const ALL = ['read', 'write', 'create', 'delete', 'admin'];
const ANYONE = [{ scheme: 'world', id: 'anyone', perms: ALL }];
const STRANGER = [{ scheme: 'ip', id: '192.0.2.1', perms: ALL }];

/** The required arguments after the path or the name of the service. */
const ZNODES = {
  get: [], find: [], list: [], getAll: [], exists: [], stat: [], acl: [], children: [],
  set: ['8'], setAcl: [ANYONE], update: [() => '8'], create: [], delete: [],
};
const CALLS = {
  Quorate: { ...ZNODES, cache: [], watch: [], leader: [], group: [], lock: [], lead: [], service: [], register: [{ id: 'instance', port: 80 }] },
  Holding: ZNODES,
  Counter: { get: [], set: [8], add: [] },
  Queue: { put: ['8'], take: [], work: [() => {}], depth: [] },
};

/** The other fields of each operation of `transaction`. */
const OPERATIONS = {
  create: { data: '8', parents: true },
  set: { data: '8' },
  upsert: { data: '8', parents: true },
  delete: {},
  check: { version: 0 },
  get: {},
  add: { amount: 1 },
};

/** The other classes and methods, by the reason why the rules do not apply. */
const EXEMPT = {
  'returns an object whose own methods are called': ['queue', 'counter'],
  'is called with each of OPERATIONS': ['transaction'],
  'names no znode': ['onState', 'onCall', 'close', 'QuorateError', 'Znode'],
  "sends the application's own request": ['request'],
  'uses what a checked call has opened, under the same path': ['release', 'Cache', 'Watch', 'Item'],
};

/**
 * @param {Function} type
 * @returns {string[]} without getters
 */
function publicMethods({ prototype }) {
  const names = [];
  for (let each = prototype; each !== Object.prototype; each = Object.getPrototypeOf(each)) {
    const properties = Object.entries(Object.getOwnPropertyDescriptors(each));
    names.push(...properties.filter(([, { value }]) => typeof value === 'function').map(([name]) => name));
  }
  return names.filter((name) => name !== 'constructor' && !name.startsWith('_'));
}

/**
 * @param {() => unknown} call
 * @returns {Promise<string>} `ok`, the error's code, or `invalid` for an argument of a wrong type
 */
async function outcomeOf(call) {
  try {
    const result = await call();
    if (result instanceof library.Watch) {
      await result.ready;
      assert.equal(await Promise.race([result.next(), sleep(100)]), undefined);
    }
    await (result?.release ?? result?.close)?.call(result);
    return 'ok';
  } catch (e) {
    if (e instanceof library.QuorateError || e instanceof TypeError) {
      return e.code ?? 'invalid';
    }
    throw e;
  }
}

describe('public methods', { skip: !MEMBERS && 'needs a member: ./check http://localhost:8080', timeout: 300_000 }, () => {
  let q;
  let lock;

  before(async () => {
    q = await library.connect(MEMBERS);
    lock = await q.lock(`${ROOT}/lock`);
    await q.set(OPEN, '7');
    await q.create(`${ROOT}/restricted`, '', { acl: ANYONE });
    await q.create(DENIED, '7', { acl: STRANGER });
    await q.setAcl(`${ROOT}/restricted`, [{ scheme: 'world', id: 'anyone', perms: ['admin'] }], { recursive: false });
    await q.transaction({ if: [{ path: '/services', exists: false }], then: [{ create: '/services' }] });
    await q.create(`/services/${NAME}`, '', { acl: STRANGER });
  });

  after(async () => {
    try {
      await lock.release();
      await q.setAcl(`${ROOT}/restricted`, ANYONE);
      await q.delete(`/services/${NAME}`);
      await q.delete(ROOT, { recursive: true });
    } finally {
      await q.close();
    }
  });

  const invokers = {
    Quorate: (name, path, values) => q[name](name === 'getAll' ? [path] : path, ...values),
    Holding: (name, path, values) => lock[name](name === 'getAll' ? [path] : path, ...values),
    Counter: (name, path, values) => q.counter(path)[name](...values),
    Queue: (name, path, values) => q.queue(path)[name](...values),
    transaction: (name, path, [fields]) => q.transaction([{ [name]: path, ...fields }]),
  };
  const run = (owner, name, path, values) => outcomeOf(() => invokers[owner](name, path, values));
  const calls = [
    ...Object.entries(CALLS).flatMap(([owner, methods]) => Object.entries(methods).map(([name, values]) => ({ owner, name, values }))),
    ...Object.entries(OPERATIONS).map(([name, fields]) => ({ owner: 'transaction', name, values: [fields] })),
  ];
  const namesService = (name) => ['service', 'register'].includes(name);

  /** Asserts that a call with a missing or invalid argument fails, and leaves its znode unchanged. */
  async function assertRejected(call, description) {
    const stat = await q.stat(OPEN);
    assert.match(await outcomeOf(call), /^(invalid|BADARGUMENTS|INVALIDACL)$/, description);
    assert.deepEqual(await q.stat(OPEN), stat, description);
  }

  test('every public method has a case or a reason', () => {
    const exempt = Object.values(EXEMPT).flat();
    const types = [q.constructor, q.counter(OPEN).constructor, ...Object.values(library).filter((each) => each.prototype)];

    const uncovered = types
      .filter((type) => !exempt.includes(type.name))
      .flatMap((type) => publicMethods(type).filter((name) => !CALLS[type.name]?.[name] && !exempt.includes(name)));

    assert.deepEqual(uncovered, []);
  });

  test('a call without permission fails', async () => {
    for (const { owner, name, values } of calls) {
      assert.equal(await run(owner, name, namesService(name) ? NAME : DENIED, values), 'NOAUTH', `${owner}.${name}`);
    }
  });

  test('a malformed path is rejected', async () => {
    for (const { owner, name, values } of calls) {
      for (const path of [undefined, null, '', ...(namesService(name) ? [`${NAME}/`] : [NAME, `/${ROOT}`, `${OPEN}/`])]) {
        await assertRejected(() => invokers[owner](name, path, values), `${owner}.${name} of ${path}`);
      }
    }
    await assertRejected(() => q.create('', '', { sequential: true }));
    await assertRejected(() => q.watch(undefined, { snapshot: true }).next());
  });

  test('a missing value is rejected', async () => {
    for (const value of [undefined, null]) {
      for (const { owner, name } of calls.filter((call) => call.owner !== 'transaction' && call.values.length > 0)) {
        await assertRejected(() => invokers[owner](name, namesService(name) ? NAME : OPEN, [value]), `${owner}.${name} of ${value}`);
      }
      await assertRejected(() => q.update(OPEN, () => value));
      for (const name of ['set', 'upsert']) {
        await assertRejected(() => q.transaction([{ [name]: OPEN, data: value }]), `${name} of ${value}`);
        await assertRejected(() => q.transaction({ if: [{ path: OPEN, exists: false }], else: [{ [name]: OPEN, data: value }] }), name);
      }
    }
    await assertRejected(() => q.create(`${OPEN}/new`, null));
    await assertRejected(() => q.transaction([{ create: `${OPEN}/new`, data: null }]));
  });

  test('an invalid version does not make a write unconditional', async () => {
    for (const version of [null, NaN, false]) {
      await assertRejected(() => q.set(OPEN, '8', { version }), `set at ${version}`);
      await assertRejected(() => q.setAcl(OPEN, ANYONE, { version }), `setAcl at ${version}`);
      await assertRejected(() => q.delete(OPEN, { version }), `delete at ${version}`);
      await assertRejected(() => q.transaction([{ set: OPEN, data: '8', version }]), `transaction's set at ${version}`);
      await assertRejected(() => q.transaction([{ delete: OPEN, version }]), `transaction's delete at ${version}`);
    }
  });

  test('a write has the same result alone and in a transaction', async () => {
    const children = ['', '/leaf', '/new', '/new/below'];
    const effectOf = async (child, write) => {
      const folder = `${ROOT}/${randomUUID()}`;
      await q.set(`${folder}/leaf`, '7', { contentType: 'text/x-old' });
      const outcome = await outcomeOf(() => write(folder + child));
      const znodes = await q.getAll(children.map((each) => folder + each));
      return [outcome, ...Array.from(znodes.values(), ({ path, text, contentType }) => [path.slice(folder.length), text, contentType])];
    };
    const alone = {
      create: (path, data) => q.create(path, data),
      set: (path, data) => q.set(path, data),
      upsert: (path, data) => q.set(path, data),
      delete: (path) => q.delete(path),
      add: (path) => q.counter(path).add(1),
    };

    for (const [name, write] of Object.entries(alone)) {
      // A transaction's set never creates a znode; its upsert does.
      for (const child of name === 'set' ? children.slice(0, 2) : children) {
        for (const data of OPERATIONS[name].data ? ['8', '', new Uint8Array([56])] : [undefined]) {
          const inTransaction = await effectOf(child, (path) => q.transaction([{ [name]: path, ...OPERATIONS[name], data }]));

          assert.deepEqual(inTransaction, await effectOf(child, (path) => write(path, data)), `${name} of ${child}`);
        }
      }
    }
  });
});
