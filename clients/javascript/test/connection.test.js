import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { afterEach, beforeEach, mock, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { connect } from '../index.js';
import { BrowserNetwork } from '../src/network.js';
import { NodeNetwork } from '../src/node-network.js';
import { eventually } from './support/fake.js';

const sockets = [];

mock.method(NodeNetwork.prototype, 'openSocket', BrowserNetwork.prototype.openSocket);

/** A fake WebSocket whose server side is driven by the test. */
class FakeSocket {
  readyState = 0;
  sent = [];

  constructor(address) {
    this.address = String(address);
    sockets.push(this);
  }

  send(text) {
    this.sent.push(JSON.parse(text));
  }

  close() {
    this.readyState = 3;
  }

  open() {
    this.readyState = 1;
    this.onopen();
  }

  break() {
    this.readyState = 3;
    this.onclose();
  }

  receive(frame) {
    this.onmessage({ data: JSON.stringify(frame) });
  }

  subscription(path) {
    return this.sent.findLast((frame) => frame.op === 'subscribe' && frame.path === path);
  }

  change(path, pos) {
    this.receive({ id: this.subscription(path).id, op: 'event', event: 'changed', path, pos });
  }
}

beforeEach(() => {
  sockets.length = 0;
  globalThis.WebSocket = FakeSocket;
});

afterEach(() => {
  delete globalThis.WebSocket;
});

function client(options) {
  return connect('http://a/below', 'http://b/below', { socket: true, check: false, transport: 'http', ...options });
}

async function nextSocket() {
  const count = sockets.length;
  while (sockets.length === count) {
    await new Promise((resolve) => {
      setTimeout(resolve, 10);
    });
  }
  return sockets.at(-1);
}

test('watches share a socket and resume on another member after their last event', async () => {
  const q = await client({ user: 'me', password: 'pw' });
  const states = [];
  q.connection.addEventListener('state', () => states.push(q.connection.state));
  const [lamps, doors] = [q.watch('/lamps', { since: '0x5' }), q.watch('/doors', { depth: 1, data: false })];
  const [first] = sockets;
  first.open();
  first.receive({ id: first.subscription('/doors').id, op: 'subscribed', zxid: '0x6' });
  await doors.ready;
  first.change('/lamps', '0x7.0');
  assert.equal((await lamps.next()).value.position, '0x7.0');

  first.break();
  const second = await nextSocket();
  second.open();

  assert.equal(sockets.length, 2);
  assert.notEqual(first.address, second.address);
  assert.match(first.address, /^ws:\/\/[ab]\/below\/watch\?socket=\w+$/);
  assert.equal(first.sent[0].op, 'authenticate');
  assert.deepEqual(first.subscription('/lamps').include, ['data']);
  assert.equal(second.subscription('/lamps').since, '0x7.0');
  assert.equal(second.subscription('/doors').since, '0x6');
  assert.equal(second.subscription('/doors').depth, '1');
  assert.deepEqual(states, ['connecting', 'live', 'lost', 'live']);
  await q.close();
  assert.equal((await lamps.next()).done, true);
});

test('a slow watch is paused and resumes without a gap', async () => {
  const q = await client();
  const watch = q.watch('/busy');
  const [socket] = sockets;
  socket.open();
  const { id } = socket.subscription('/busy');

  for (let i = 0; i < 1_200 && !socket.sent.some(({ op }) => op === 'unsubscribe'); i++) {
    socket.receive({ id, op: 'event', event: 'changed', path: '/busy', pos: `0x1.${i}` });
  }
  for (let i = 0; i < 1_000; i++) {
    assert.equal((await watch.next()).value.position, `0x1.${i}`);
  }
  const next = watch.next();
  await new Promise((resolve) => {
    setTimeout(resolve);
  });

  assert.notEqual(socket.subscription('/busy').id, id);
  assert.equal(socket.subscription('/busy').since, '0x1.999');
  socket.change('/busy', '0x2.0');
  assert.equal((await next).value.position, '0x2.0');
  await q.close();
});

test('a watch fails when its credentials are rejected', async () => {
  const q = await client({ token: 'expired' });
  const watch = q.watch('/guarded');
  const [socket] = sockets;
  socket.open();

  socket.receive({ op: 'error', status: 401, code: 'AUTHFAILED', detail: 'the bearer token is refused' });

  await assert.rejects(watch.next(), { code: 'AUTHFAILED', status: 401 });
  await assert.rejects(watch.ready, { code: 'AUTHFAILED' });
  await q.close();
});

test('a watch with an empty position resumes where it has started', async (t) => {
  const q = await client();
  t.after(() => q.close());
  const watch = q.watch('/lamps', { since: '' });
  const [first] = sockets;
  first.open();
  first.receive({ id: first.subscription('/lamps').id, op: 'subscribed', zxid: '0x6' });
  await watch.ready;

  first.break();
  const second = await nextSocket();
  second.open();

  assert.equal(second.subscription('/lamps').since, '0x6');
});

test('a watch fails with GONE when its position has left the history', async () => {
  const q = await client();
  const watch = q.watch('/old', { since: '0x1' });
  sockets[0].open();

  sockets[0].receive({ id: sockets[0].subscription('/old').id, op: 'gone', oldest: '0x9' });

  await assert.rejects(watch.next(), { code: 'GONE' });
  await q.close();
});

test('a socket whose token has expired is replaced by one with the current token', async () => {
  const tokens = ['old', 'new'];
  const q = await client({ auth: () => tokens.shift() });
  const watch = q.watch('/guarded', { since: '0x5' });
  const first = await nextSocket();
  first.open();
  first.receive({ op: 'authenticated' });

  first.receive({ id: first.subscription('/guarded').id, op: 'error', status: 401, code: 'AUTHFAILED' });
  const second = await nextSocket();
  second.open();
  second.change('/guarded', '0x6.0');

  assert.deepEqual([first.sent[0].authorization, second.sent[0].authorization], ['Bearer old', 'Bearer new']);
  assert.equal((await watch.next()).value.position, '0x6.0');
  await q.close();
});

test('a watch resumes with a new token, on a new socket if the token lacks an identity', async (t) => {
  let token = 'staff';
  const q = await client({ auth: () => token });
  t.after(() => q.close());
  const watch = q.watch('/guarded', { since: '0x5' });
  const first = await nextSocket();
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'], now: Date.now() });
  const rotate = async (next) => {
    token = next;
    t.mock.timers.tick(10_000);
    await setImmediate();
  };
  first.open();
  first.receive({ op: 'authenticated' });
  const { id } = first.subscription('/guarded');

  await rotate('payments');
  first.receive({ id, op: 'bookmark', pos: '0x5.1073741824' }); // within a snapshot
  first.receive({ id, op: 'bookmark', pos: '0x6' });
  first.receive({ id, op: 'event', event: 'changed', path: '/guarded', pos: '0x7.0' });

  assert.deepEqual(first.sent.slice(-3).map(({ op }) => op), ['authenticate', 'unsubscribe', 'subscribe']);
  assert.equal(first.subscription('/guarded').since, '0x6');

  await rotate('guest');
  t.mock.timers.reset();
  first.receive({ op: 'error', status: 403, code: 'NOAUTH' });
  const second = await nextSocket();
  second.open();
  second.change('/guarded', '0x8.0');

  assert.equal(second.sent[0].authorization, 'Bearer guest');
  assert.equal((await watch.next()).value.position, '0x8.0');
});

test('a reissued JWT with the same claims keeps the subscription', async (t) => {
  let jti = 0;
  const q = await client({ auth: () => `h.${Buffer.from(JSON.stringify({ sub: 'ann', jti: jti++ })).toString('base64url')}.s` });
  t.after(() => q.close());
  q.watch('/guarded', { since: '0x5' });
  const socket = await nextSocket();
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'], now: Date.now() });
  socket.open();
  socket.receive({ op: 'authenticated' });

  t.mock.timers.tick(10_000);
  await setImmediate();
  socket.receive({ id: socket.subscription('/guarded').id, op: 'bookmark', pos: '0x6' });
  t.mock.timers.reset();

  assert.equal(socket.sent.at(-1).op, 'authenticate');
});

test('a watch on a socket outlasts a failing auth function and a rejected token', async () => {
  const tokens = ['old', undefined, 'old', 'new'];
  const q = await client({ auth: () => tokens.shift() });
  const event = q.watch('/guarded', { since: '0x5' }).next();
  const first = await nextSocket();
  first.open();
  first.receive({ op: 'authenticated' });

  first.break();
  const second = await nextSocket();
  second.open();
  second.receive({ op: 'error', status: 401, code: 'AUTHFAILED' });
  const third = await nextSocket();
  third.open();
  third.change('/guarded', '0x6.0');

  assert.equal((await event).value.position, '0x6.0');
  await q.close();
});

test('a cache on a socket is complete at the bookmark after its snapshot', async () => {
  const q = await client();
  const opening = q.cache('/a');
  await eventually(() => sockets.length > 0);
  const [socket] = sockets;
  socket.open();
  const { id } = socket.subscription('/a');

  socket.receive({ id, op: 'event', event: 'created', path: '/a', pos: '0x5.1073741824', initial: true, data: 'x' });
  socket.receive({ id, op: 'bookmark', pos: '0x5' });

  assert.equal((await opening).find('/a').text, 'x');
  await q.close();
});

test('a cache reloads on another cluster, and is not current meanwhile', async () => {
  const q = await client();
  const load = (socket, clusterId) => {
    const { id } = socket.subscription('/t');
    socket.receive({ id, op: 'subscribed', zxid: '0x5', clusterId });
    socket.receive({ id, op: 'event', event: 'created', path: `/t/${clusterId}`, pos: '0x5.1', initial: true });
    socket.receive({ id, op: 'bookmark', pos: '0x5' });
  };
  const opening = q.cache('/t');
  sockets[0].open();
  load(sockets[0], 'first');
  const cache = await opening;

  sockets[0].break();
  await eventually(() => sockets.length === 2);
  sockets[1].open();
  load(sockets[1], 'second');
  await eventually(() => !sockets[1].subscription('/t').since);
  assert.deepEqual([cache.current, ...cache], [false, '/t/first']);
  load(sockets[1], 'second');

  await eventually(() => cache.current);
  assert.deepEqual([...cache], ['/t/second']);
  await q.close();
});

test('a lagging watch skips no event', async () => {
  const q = await client();
  q.watch('/t', { since: '0x5' });
  sockets[0].open();

  sockets[0].receive({ id: sockets[0].subscription('/t').id, op: 'lagging', sent: '0x5', resume: '0x9' });

  assert.equal(sockets[0].subscription('/t').since, '0x5');
  await q.close();
});

test('a cache without progress is not current', async (t) => {
  const q = await client();
  const opening = q.cache('/a');
  sockets[0].open();
  const { id } = sockets[0].subscription('/a');
  sockets[0].receive({ id, op: 'event', event: 'created', path: '/a', pos: '0x5.1', initial: true });
  sockets[0].receive({ id, op: 'bookmark', pos: '0x5' });
  const cache = await opening;
  t.after(() => q.close());
  assert.equal(cache.current, true);

  const laterMs = Date.now() + 25_000;
  t.mock.method(Date, 'now', () => laterMs);

  assert.equal(cache.current, false);
});

test('a subscription moves to another member after a 503, and is repeated after a 429', async (t) => {
  const q = await client();
  t.after(() => q.close());
  const watch = q.watch('/t', { snapshot: true });
  sockets[0].open();

  sockets[0].receive({ id: sockets[0].subscription('/t').id, op: 'error', status: 503, code: 'CONNECTIONLOSS' });
  await eventually(() => sockets.length === 2);
  sockets[1].open();
  const { id } = sockets[1].subscription('/t');
  sockets[1].receive({ id, op: 'error', status: 429, code: 'THROTTLEDOP' });
  await eventually(() => sockets[1].subscription('/t').id !== id);
  sockets[1].change('/t', '0x6.0');

  assert.notEqual(sockets[0].address, sockets[1].address);
  assert.equal((await watch.next()).value.position, '0x6.0');
});

for (const [state, frame] of [
  ['unavailable', { op: 'error', status: 503, code: 'CONNECTIONLOSS' }],
  ['stale', { op: 'bookmark', pos: '0x5', stale: true }],
]) {
  test(`a required socket to the only host name is replaced if its member is ${state}`, async (t) => {
    const q = await connect('http://a', { socket: true, check: false, transport: 'http' });
    t.after(() => q.close());
    const watch = q.watch('/t', { since: '0x5' });
    sockets[0].open();

    sockets[0].receive({ id: sockets[0].subscription('/t').id, ...frame });
    await eventually(() => sockets.length === 2);
    sockets[1].open();
    sockets[1].change('/t', '0x6');

    assert.equal((await watch.next()).value.position, '0x6');
  });
}

test('the failure of one watch does not fail the others', async (t) => {
  const q = await client();
  t.after(() => q.close());
  const [, other] = [q.watch('/old', { since: '0x1' }), q.watch('/other')];
  sockets[0].open();
  const { id } = sockets[0].subscription('/old');

  sockets[0].receive({ id, op: 'gone', oldest: '0x9' });
  sockets[0].receive({ id, op: 'error', status: 404, code: 'NOWATCHER' });
  sockets[0].change('/other', '0xa.0');

  assert.equal((await other.next()).value.position, '0xa.0');
});

test('the default socket closes with its last watch', async (t) => {
  const q = await client({ socket: undefined });
  t.after(() => q.close());
  const watch = q.watch('/t', { since: '0x5' });
  const event = watch.next();
  const socket = await nextSocket();
  socket.open();
  socket.receive({ id: socket.subscription('/t').id, op: 'subscribed', zxid: '0x5' });
  socket.change('/t', '0x6.0');
  assert.equal((await event).value.position, '0x6.0');

  await watch.close();

  assert.equal(socket.readyState, 3);
});
