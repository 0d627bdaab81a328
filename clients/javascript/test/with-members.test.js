// Integration tests against a real cluster. check.js passes the member addresses in QUORATE_SERVER.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import process from 'node:process';
import { test } from 'node:test';
import { connect } from '../index.js';
import { eventually } from './support/fake.js';

const MEMBERS = process.env.QUORATE_SERVER;

/** Defines a test with a unique path and two clients, `q` and `other`. `expire` closes the session of `q`. */
function withMembers(name, body) {
  test(name, { skip: !MEMBERS && 'needs a member: ./check http://localhost:8080' }, async (t) => {
    const path = `/javascript-${randomUUID()}`;
    const warnings = [];
    const gate = { opened: undefined };
    let token;
    const observed = async (url, init) => {
      await gate.opened;
      token = init.headers['Quorate-Session'] ?? token;
      return fetch(url, init);
    };
    const q = await connect(MEMBERS, { session: '8s', fetch: observed, logger: { warn: (message) => warnings.push(message) } });
    const other = await connect(MEMBERS);
    t.after(async () => {
      await q.close();
      await other.set(path, '');
      await other.delete(path, { recursive: true });
      await other.close();
    });
    const expire = () => other.request('DELETE', `/sessions/${q.session}`, { headers: { 'Quorate-Session': token } });
    const expireAndRecover = async () => {
      const last = await q.create(`${path}/last`, '', { ephemeral: true }); // Ephemerals are re-created in creation order.
      await expire();
      await eventually(() => other.exists(last));
    };
    await body({ q, other, path, warnings, gate, expire, expireAndRecover });
  });
}

withMembers('ephemerals are re-created with their last data and ACL', async ({ q, other, path, expireAndRecover }) => {
  const acl = [{ scheme: 'world', id: 'anyone', perms: ['read', 'write'] }];
  const states = [];
  q.onState((state) => states.push(state));
  await q.create(`${path}/plain`, 'one', { ephemeral: true, acl });
  await q.set(`${path}/plain`, new Uint8Array([255]));
  await q.transaction({ if: [{ path, exists: false }], else: [{ create: `${path}/else`, mode: 'ephemeral', data: 'x' }] });

  await expireAndRecover();

  assert.deepEqual((await other.get(`${path}/plain`)).data, new Uint8Array([255]));
  assert.deepEqual(await other.acl(`${path}/plain`), acl);
  assert.equal((await other.get(`${path}/else`)).text, 'x');
  assert.deepEqual(states, ['expired', 'connected']);
});

withMembers('a re-created sequential ephemeral stays addressable by its original path', async ({ q, other, path, expireAndRecover }) => {
  const first = await q.create(`${path}/servers/web-`, 'one', { ephemeral: true, sequential: true });

  await expireAndRecover();
  await q.set(first, 'two');

  assert.deepEqual(await other.children(`${path}/servers`), ['web-0000000001']);
  assert.equal((await other.get(`${path}/servers/web-0000000001`)).text, 'two');
  await q.delete(first);
  assert.deepEqual(await other.children(`${path}/servers`), []);
});

withMembers('deleted ephemerals are not re-created', async ({ q, other, path, expireAndRecover }) => {
  await Promise.all(['old/me', 'older', 'in-transaction', 'by-holder', 'kept'].map((name) => q.create(`${path}/${name}`, '', { ephemeral: true })));
  await q.delete(`${path}/old`, { recursive: true });
  await q.transaction([{ delete: `${path}/in-transaction` }]);
  const lock = await q.lock(`${path}/older-lock`);
  await lock.delete(`${path}/by-holder`);
  await lock.release();
  await assert.rejects(q.delete(`${path}/kept`, { version: 7 }), { code: 'BADVERSION' });

  await expireAndRecover();

  assert.deepEqual((await other.children(path)).filter((name) => name !== 'older-lock'), ['kept', 'last', 'older']);
});

withMembers('a set right after expiry creates no persistent znode', async ({ q, other, path, expire }) => {
  const created = await q.create(`${path}/me`, 'old', { ephemeral: true });
  await expire();

  await q.set(created, 'new');

  assert.equal((await other.get(created)).text, 'new');
  assert.equal((await other.stat(created)).ephemeralOwner, q.session);
});

withMembers('an ephemeral is re-created once its path is free', async ({ q, other, path, warnings, gate, expire }) => {
  const created = await q.create(`${path}/me`, 'mine', { ephemeral: true });
  await (gate.opened = expire().then(() => other.set(created, 'of another client')));
  await eventually(() => warnings.some((message) => message.includes('NODEEXISTS')));

  await other.delete(created);

  await eventually(async () => (await other.find(created))?.text === 'mine');
});

withMembers('the ACL of a folder needs a choice', async ({ q, path }) => {
  const readOnly = [{ scheme: 'world', id: 'anyone', perms: ['read', 'delete', 'admin'] }];
  await q.set(`${path}/a/b`, 'x');
  await assert.rejects(q.setAcl(`${path}/a`, readOnly), { code: 'WIDERACCESS' });
  await q.setAcl(`${path}/a`, readOnly, { recursive: false });
  await q.set(`${path}/a/b`, 'y');
  await q.setAcl(`${path}/a`, readOnly, { recursive: true });
  assert.deepEqual(await q.acl(`${path}/a/b`), readOnly);
});

withMembers('stat and ACL', async ({ q, path }) => {
  const readOnly = [{ scheme: 'world', id: 'anyone', perms: ['read', 'admin'] }];
  await q.set(`${path}/a`, 'blue');

  assert.equal(await q.setAcl(`${path}/a`, readOnly, { version: 0 }), 1);

  const { version, aversion, dataLength, ephemeralOwner } = await q.stat(`${path}/a`);
  assert.deepEqual([version, aversion, dataLength, ephemeralOwner], [0, 1, 4, undefined]);
  assert.deepEqual(await q.acl(`${path}/a`), readOnly);
  await assert.rejects(q.set(`${path}/a`, 'red'), { code: 'NOAUTH' });
  await assert.rejects(q.request('HEAD', '/znodes', { query: { path: `${path}/none` } }), { code: 'NONODE' });
});

withMembers('a cache of a transaction of 500 operations is complete, and follows changes', async ({ q, path }) => {
  await q.transaction(Array.from({ length: 500 }, (_, i) => ({ create: `${path}/${i}`, parents: true })));

  const cache = await q.cache(path);

  assert.equal(cache.size, 501);
  await q.set(`${path}/größe`, 'x');
  await q.delete(`${path}/7`);
  await eventually(() => !cache.find(`${path}/7`));
  assert.deepEqual(cache.children(path), await q.children(path));
  assert.deepEqual(cache.find(`${path}/8`), await q.get(`${path}/8`));
});

withMembers('a failing item does not stop its queue', async ({ q, path }) => {
  const [queue, stop, failed] = [q.queue(path), new AbortController(), new Set()];
  await queue.put('bad');
  await queue.put('good');
  const task = ({ text, attempt }) => {
    if (text === 'bad' && attempt < 6) {
      throw new Error(text);
    }
    stop.abort();
  };

  await queue.work(task, { signal: stop.signal, onError: ({ message }) => failed.add(message) });

  assert.deepEqual([...failed], ['bad']);
  assert.equal((await queue.take({ wait: '60s' })).text, 'bad');
});

withMembers('a worker can acknowledge its item in a transaction', async ({ q, path }) => {
  const [queue, stop, failures] = [q.queue(`${path}/mail`), new AbortController(), []];
  await queue.put('x');
  const task = (item) => q.transaction([{ create: `${path}/sent` }, item.ending]).then(() => stop.abort());

  await queue.work(task, { signal: stop.signal, onError: (e) => failures.push(e) });

  assert.deepEqual([failures, await q.exists(`${path}/sent`)], [[], true]);
});

/** For each transaction with an item's `ending`: whether a task that ignores its result gets the item again. */
const TRANSACTIONS = {
  'a false version condition': [true, (path, ending) => ({ if: [{ path, version: 7 }], then: [ending] })],
  'a false ETag condition': [true, (path, ending) => ({ if: [{ path, etag: '"0x1"' }], then: [{ ...ending }] })],
  BADVERSION: [true, (path, ending) => [{ set: path, data: '', version: 7 }, ending]],
  'a failed operation with a version': [true, (path, ending) => [{ set: `${path}/absent`, version: 3 }, ending]],
  'a failed check in an else branch': [true, (path, ending) => ({ if: [{ path, exists: false }], else: [{ check: `${path}/absent`, version: 3 }, ending] })],
  'a false exists condition before a version': [false, (path, ending) => ({ if: [{ path, exists: false }], then: [{ set: path, data: '', version: 0 }, ending] })],
  'a false exists condition': [false, (path, ending) => ({ if: [{ path, exists: false }], then: [ending] })],
  'a false presence condition': [true, (path, ending) => ({ if: [{ path: `${path}/absent`, exists: true }], then: [ending] })],
  'a false presence condition beside an absence condition': [true, (path, ending) => ({ if: [false, true].map((exists) => ({ path: `${path}/absent`, exists })), then: [ending] })],
  NONODE: [true, (path, ending) => [{ set: `${path}/absent` }, ending]],
  NODEEXISTS: [false, (path, ending) => ({ if: [{ path, version: 0 }], then: [{ create: path }, ending] })],
  'an else branch with the item': [false, (path, ending) => ({ if: [{ path, version: 7 }], else: [ending] })],
};

/** Runs a worker for one item, and returns the number of items that are left. */
async function workOnce(q, path, task) {
  const stop = new AbortController();
  await q.set(path, '');
  await q.queue(`${path}/jobs`).put('x');
  const failures = [];
  await q.queue(`${path}/jobs`).work((item) => task(item).finally(() => stop.abort()), { signal: stop.signal, onError: (e) => failures.push(e) });
  assert.deepEqual(failures, []);
  const { ready, taken, delayed } = (await q.request('GET', `/queues${path}/jobs`)).json();
  assert.equal(taken, 0);
  return ready + delayed;
}

for (const [name, [isRedelivered, transactionOf]] of Object.entries(TRANSACTIONS)) {
  withMembers(`a worker ${isRedelivered ? 'returns' : 'acknowledges'} its item after ${name}`, async ({ q, other, path }) => {
    const left = await workOnce(q, path, (item) => other.transaction(transactionOf(path, item.ending)).catch(() => {}));

    assert.equal(left, isRedelivered ? 1 : 0);
  });
}

withMembers('a worker returns its item after a transaction with an unknown outcome', async ({ q, path }) => {
  const unreachable = await connect(MEMBERS, { check: false, fetch: async () => new Response('', { status: 504 }) });

  assert.equal(await workOnce(q, path, (item) => unreachable.transaction([item.ending], { timeout: 1 }).catch(() => {})), 1);
});

withMembers('a later transaction or done overrides a failed transaction', async ({ q, path }) => {
  const fail = (item) => q.transaction({ if: [{ path, version: 7 }], then: [item.ending] });

  assert.equal(await workOnce(q, path, (item) => fail(item).then(() => item.done())), 0);
  assert.equal(await workOnce(q, path, (item) => fail(item).then(() => q.transaction({ if: [{ path, exists: false }], then: [item.ending] }))), 0);
});

withMembers('a deposed leader takes no item, and learns of its loss from the rejection', async ({ q, other, path }) => {
  const leadership = await q.lead(`${path}/group`, { session: '1h' });
  await other.delete(`${path}/group/${(await other.children(`${path}/group`))[0]}`);
  await other.queue(`${path}/jobs`).put('x');

  await assert.rejects(leadership.queue(`${path}/jobs`).work(assert.fail), { code: 'FENCED' });

  assert.deepEqual([leadership.lost.aborted, await other.queue(`${path}/jobs`).depth()], [true, 1]);
});

withMembers('a rejection of another fencing token leaves a lock held', async ({ q, path }) => {
  const earlier = await q.lock(`${path}/lock`);
  await earlier.release();
  const lock = await q.lock(`${path}/lock`);
  await q.queue(`${path}/jobs`).put('x');
  const item = await lock.queue(`${path}/jobs`).take();
  await item.done();

  await assert.rejects(item.done(), { code: 'FENCED' });
  await lock.transaction({ if: [{ holding: lock.path, fence: `0x${earlier.fence.toString(16)}` }], then: [{ get: path }] }).catch(() => {});

  assert.equal(lock.isHeld, true);
});

withMembers("a release or close ends a lock's worker normally, and its take with an error", async ({ q, path }) => {
  for (const [code, end] of [['FENCED', (lock) => lock.release()], ['CLOSED', () => q.close()]]) {
    const lock = await q.lock(`${path}/lock`);
    const working = lock.queue(`${path}/jobs`).work(assert.fail);
    const taking = assert.rejects(lock.queue(`${path}/jobs`).take(), { code });

    await end(lock);

    await Promise.all([working, taking]);
  }
});

withMembers('close leaves a taken item leased, so that another client can acknowledge it', async ({ q, other, path }) => {
  await q.queue(path).put('x');
  const item = await q.queue(path).take({ lease: '1h' });

  await q.close();

  assert.equal(item.lost.aborted, false);
  assert.match(item.name, /^5-/);
  assert.equal(await other.queue(path).take({ wait: 0 }), undefined);
  await other.transaction([item.ending]);
});

withMembers('a lease that runs out is reported lost', async ({ q, path }) => {
  await q.queue(path).put('x');

  const item = await q.queue(path).take({ lease: 100 });

  await eventually(() => item.lost.aborted);
  assert.equal(item.lost.reason.code, 'FENCED');
});

withMembers('a worker reports a lease whose renewal is rejected', async ({ q, other, path, warnings }) => {
  const stop = new AbortController();
  await q.queue(path).put('x');
  const task = async (item) => {
    stop.abort();
    await other.request('POST', '/txn', { json: { then: [item.ending] } }).catch(() => {});
    await eventually(() => item.lost.aborted);
  };

  await q.queue(path).work(task, { lease: '3s', signal: stop.signal });

  assert.equal(warnings.filter((message) => message.startsWith('Lease lost')).length, 1);
});

withMembers("close cancels all waits, returns a worker's item and reports held locks as lost", async ({ q, other, path }) => {
  await other.lock(`${path}/lock`);
  await other.lead(`${path}/group`);
  await other.queue(`${path}/busy`).put('x');
  const held = await q.lock(`${path}/held`);
  const failing = Promise.allSettled([q.lock(`${path}/lock`), q.lead(`${path}/group`), q.queue(`${path}/empty`).take()]);
  const ending = Promise.all([q.watch(`${path}/quiet`).next(), q.queue(`${path}/empty`).work(() => {})]);
  await new Promise((begun) => q.queue(`${path}/busy`).work(() => (begun(), once(held.lost, 'abort')), { lease: '1h' }));
  await eventually(async () => (await other.children(`${path}/lock`)).length === 2);

  await q.close();

  assert.deepEqual((await failing).map(({ reason }) => reason.code), ['CLOSED', 'CLOSED', 'CLOSED']);
  assert.deepEqual(await ending, [{ done: true, value: undefined }, undefined]);
  assert.equal(held.lost.aborted, true);
  assert.equal((await other.children(`${path}/lock`)).length, 1);
  assert.equal(await other.queue(`${path}/busy`).depth(), 1);
});

withMembers('a delayed release does not free the next acquisition in its session', async ({ q, path }) => {
  const sent = [];
  const recording = await connect(MEMBERS, { session: '1h', fetch: (url, init) => (sent.push([url, init]), fetch(url, init)) });
  try {
    for (const acquire of [() => recording.lock(`${path}/lock`), () => recording.lead(`${path}/group`)]) {
      await (await acquire()).release();
      const [url, { method, headers }] = sent.at(-1);
      const next = await acquire();

      const response = await fetch(url, { method, headers });

      assert.equal((await response.json()).code, 'FENCED');
      assert.equal((await q.children(next.path)).length, 1);
    }
  } finally {
    await recording.close();
  }
});

withMembers('the process exits after close', async ({ path }) => {
  const program = `
    import { connect } from ${JSON.stringify(new URL('../index.js', import.meta.url))};
    const q = await connect(process.env.QUORATE_SERVER, { session: '1h' });
    await (await q.lock('${path}/released')).release();
    await q.lock('${path}/held');
    await q.create('${path}/me', '', { ephemeral: true });
    await q.cache('${path}');
    await q.close();`;

  const [status] = await once(spawn(process.execPath, ['--input-type=module', '-e', program], { stdio: 'inherit', timeout: 90_000 }), 'exit');

  assert.equal(status, 0);
});

withMembers('list, getAll and a cache return what get returns', async ({ q, other, path }) => {
  const values = { binary: [Uint8Array.of(0xff, 0)], empty: [''], json: ['{}', 'application/json'], 'ü +%': ['\ufeffü'] };
  for (const [name, [data, contentType]] of Object.entries(values)) {
    await q.set(`${path}/${name}`, data, { contentType });
  }
  const paths = Object.keys(values).map((name) => `${path}/${name}`);
  const expected = await Promise.all(paths.map((each) => other.get(each)));

  const cache = await other.cache(path);

  assert.deepEqual([...(await other.list(path)).values()], expected);
  assert.deepEqual([...(await other.getAll([...paths, `${path}/absent`])).values()], expected);
  assert.deepEqual(paths.map((each) => cache.find(each)), expected);
  assert.equal((await other.getAll([])).size, 0);
  await assert.rejects(other.list(`${path}/absent`), { code: 'NONODE' });
});

withMembers('concurrent updates lose nothing, and keep the content type', async ({ q, other, path }) => {
  await q.set(path, '0', { contentType: 'application/json' });

  const updated = await Promise.all(Array.from({ length: 10 }, (_, index) => (index % 2 ? q : other).update(path, ({ text }) => `${Number(text) + 1}`)));

  assert.deepEqual(updated.find(({ text }) => text === '10'), await q.get(path));
  assert.equal(updated[0].contentType, 'application/json');
});

withMembers('update notices a znode that was re-created with the same version', async ({ q, other, path }) => {
  await q.set(path, 'first');

  const updated = await q.update(path, async ({ text }) => {
    if (text === 'first') {
      await other.transaction([{ delete: path }, { create: path, data: 'second' }]);
    }
    return `${text}!`;
  });

  assert.equal(updated.text, 'second!');
});

withMembers('an ephemeral znode is re-created with its content type and its last update or upsert', async ({ q, other, path, expireAndRecover }) => {
  const sequential = await q.create(`${path}/s/n-`, 'a', { ephemeral: true, sequential: true, contentType: 'text/csv' });
  await q.create(`${path}/text`, 'a', { ephemeral: true });
  await q.create(`${path}/upserted`, 'a', { ephemeral: true });
  await q.update(sequential, ({ text }) => `${text}b`);
  await q.transaction([{ upsert: `${path}/upserted`, data: 'b', contentType: 'text/html' }]);

  await expireAndRecover();

  const znodes = [await q.update(sequential, ({ text }) => `${text}c`), await other.get(`${path}/text`), await other.get(`${path}/upserted`)];
  assert.deepEqual(znodes.map(({ text, contentType }) => `${text} ${contentType}`), ['abc text/csv', 'a text/plain;charset=UTF-8', 'b text/html']);
});

withMembers('update follows a sequential ephemeral that is re-created while its function runs', async ({ q, path, expire, expireAndRecover }) => {
  const first = await q.create(`${path}/s/n-`, 'a', { ephemeral: true, sequential: true });
  await expireAndRecover();
  const paths = [];

  const updated = await q.update(first, async (znode) => {
    if (paths.push(znode.path) === 1) {
      await expire();
    }
    return `${znode.text}b`;
  });

  assert.deepEqual([updated.text, updated.path, new Set(paths).size], ['ab', paths[1], 2]);
});

withMembers('an upsert does not replace an ephemeral znode with a persistent one', async ({ q, other, path, expire }) => {
  const [own, deleted] = [`${path}/own`, `${path}/deleted`];
  await q.create(own, 'a', { ephemeral: true });
  await q.create(deleted, 'a', { ephemeral: true });

  await q.transaction([{ delete: deleted }, { upsert: deleted, data: 'b' }]);
  await expire();
  await q.transaction([{ upsert: own, data: 'b', parents: true }]);

  assert.equal((await other.stat(own)).ephemeralOwner, q.session);
  assert.equal((await other.stat(deleted)).ephemeralOwner, undefined);
});

withMembers('sync shows earlier writes, over server-sent events and a WebSocket', async ({ q, other, path }) => {
  const caches = [await q.cache(`${path}/cached`), await other.cache(`${path}/cached`)];
  const states = [];
  caches.forEach((cache) => cache.onCurrent((isCurrent) => states.push(isCurrent)));

  for (let round = 0; round < 30; round++) {
    await other.set(`${path}/cached`, `${round}`);
    await other.set(`${path}/elsewhere`, ''); // Only a bookmark shows that the cache has passed this write.
    await Promise.all([...caches, ...caches].map((cache) => cache.sync()));

    assert.deepEqual(caches.map((cache) => cache.find(`${path}/cached`).text), [`${round}`, `${round}`]);
  }
  assert.deepEqual(states, []);
});

withMembers('a group follows its members and its leader', async ({ q, other, path }) => {
  const group = await q.group(`${path}/a +%ü`);
  const state = () => `${group.members.map(({ id }) => id)} ${group.leader?.id}`;
  assert.equal(state(), ' undefined');

  const first = await other.lead(`${path}/a +%ü`, { id: 'z', data: 'address' });
  const second = other.lead(`${path}/a +%ü`, { id: 'a' });
  await eventually(() => state() === 'z,a z');
  assert.deepEqual(group.leader, { id: 'z', data: 'address', fence: first.fence });

  await first.release();
  await eventually(() => state() === 'a a');
  await (await second).release();
  await eventually(() => state() === ' undefined');
});
