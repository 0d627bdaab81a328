import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../index.js';
import { HELD, SESSION, client, json, lockServer, hang, stoppedClock } from './support/fake.js';

test('a write with a lost response fails over with the same idempotency key', async () => {
  const { q, requests } = await client((_, count) => {
    if (count === 1) {
      throw new TypeError('fetch failed');
    }
    return json(200, {}, { 'Quorate-Version': '1' });
  });

  assert.equal(await q.set('/colour', 'blue'), 1);

  const [first, second] = requests;
  assert.notEqual(first.member, second.member);
  assert.equal(first.headers['Idempotency-Key'], second.headers['Idempotency-Key']);
});

test('spaces and plus signs in a path are percent-encoded', async () => {
  let search;
  const { q } = await client((request) => {
    search = request.search;
    return json(200, {}, { 'Quorate-Version': '1' });
  });

  await q.get('/a b+c');

  assert.equal(search, '?path=%2Fa%20b%2Bc');
});

test('comma-separated addresses with whitespace are parsed', async () => {
  const origins = new Set();
  const fetch = async (address) => {
    origins.add(new URL(address).origin);
    return json(503, {});
  };

  await assert.rejects(connect(' http://a:8080/, https://b,\nc:8080\n', { fetch, timeout: 300 }), { code: 'CONNECTIONLOSS' });
  assert.deepEqual([...origins].sort(), ['http://a:8080', 'http://c:8080', 'https://b']);
  await assert.rejects(connect(undefined), TypeError);
  await assert.rejects(connect('ftp://ann:secret@a'), { message: 'an address must be a URL such as http://localhost:8080, not a' });
});

test('credentials are stripped of trailing newlines and never appear in errors', async () => {
  const sent = async (options) => {
    const { q, requests } = await client(() => json(200, {}, { 'Quorate-Version': '1' }), options);
    await q.get('/colour');
    return requests[0].headers.Authorization;
  };

  assert.equal(await sent({ token: 'abc\r\n' }), 'Bearer abc');
  assert.equal(await sent({ user: 'ann', password: 'secret\n' }), 'Basic YW5uOnNlY3JldA==');
  await assert.rejects(sent({ token: 'abc def' }), (e) => e instanceof TypeError && !e.message.includes('abc'));
});

test('queue put rejects an object or missing data', async () => {
  const { q } = await client(() => json(201, {}));

  await assert.rejects(q.queue('/mail').put({ to: 'ann' }), TypeError);
  await assert.rejects(q.queue('/mail').put(), TypeError);
});

test('a write rejected for lack of a quorum has the outcome not-applied', async () => {
  const { q } = await client(() => json(503, { code: 'CONNECTIONLOSS', outcome: 'not-applied' }), { timeout: 300 });

  await assert.rejects(q.set('/colour', 'blue'), { outcome: 'not-applied' });
});

test('an unknown outcome is not overridden by later attempts', async () => {
  const { q } = await client((_, count) => json(count === 1 ? 504 : 503, {}), { timeout: 300 });

  await assert.rejects(q.set('/colour', 'blue'), { outcome: 'unknown', code: 'OPERATIONTIMEOUT' });
});

test('a lock is lost before the session timeout, measured from the last acknowledged request', async (t) => {
  const clock = stoppedClock(t);
  const begunMs = clock.nowMs;
  const { q } = await client((request, count) => {
    if (count === 1) {
      clock.nowMs += 5_000;
      throw new TypeError('fetch failed'); // The session was opened and its timeout is running; the retry returns the same session.
    }
    return request.method === 'POST' ? json(201, request.path === '/sessions' ? SESSION : HELD) : hang(request);
  });
  const lock = await q.lock('/report');

  clock.nowMs = begunMs + SESSION.timeoutMs * 0.89;
  assert.equal(lock.isHeld, true);
  clock.nowMs = begunMs + SESSION.timeoutMs * 0.91;
  assert.equal(lock.isHeld, false);

  assert.equal(lock.lost.aborted, true);
  await assert.rejects(lock.set('/result', 'late'), { code: 'FENCED' });
  await q.close();
});

test('locks are lost after a suspend that stops the monotonic clock', async (t) => {
  const { q } = await client(lockServer(() => json(200, { ephemerals: ['/report/place'] })));
  const lock = await q.lock('/report');
  const nowMs = Date.now();

  t.mock.method(Date, 'now', () => nowMs + 60_000);

  assert.equal(lock.isHeld, false);
  await q.close();
});

test('writes of a lock holder carry the fencing token', async () => {
  const { q, requests } = await client(lockServer(() => json(200, {}, { 'Quorate-Version': '0' })));

  await (await q.lock('/report')).set('/result', 'page 1');

  assert.equal(requests.at(-1).headers['Quorate-Holding'], '/report@0x2a');
  await q.close();
});

test('a watch resumes after its last event when its member fails', async () => {
  const event = (pos) => `event: changed\nid: ${pos}\ndata: {"event":"changed","path":"/a","pos":"${pos}"}\n\n`;
  const { q, requests } = await client((request) => {
    const since = request.query.get('since');
    return request.path === '/watch'
      ? new Response(since === '0x5' ? event('0x6.0') : event('0x7.0'))
      : json(200, {}, { 'Quorate-Zxid': '0x5' });
  });
  const seen = [];

  for await (const { position } of q.watch('/a')) {
    if (seen.push(position) === 2) {
      break;
    }
  }

  assert.deepEqual(seen, ['0x6.0', '0x7.0']);
  assert.equal(requests.at(-1).query.get('since'), '0x6.0');
  assert.notEqual(requests.at(-1).member, requests.at(-2).member);
});

test('a watch starts on a znode without read permission', async () => {
  const { q } = await client(({ path }) => json(path === '/watch' ? 200 : 403, { code: 'NOAUTH' }, { 'Quorate-Zxid': '0x5' }));
  const watch = q.watch('/tenants');

  await watch.ready;

  assert.equal(watch.position, '0x5');
});

test('a watch with a wrong password is rejected', async () => {
  const { q } = await client(() => json(401, { code: 'AUTHFAILED' }));

  await assert.rejects(q.watch('/a').ready, { code: 'AUTHFAILED' });
});

test('a lock waiter keeps waiting through an outage', async () => {
  let rejections = 0;
  const { q } = await client(
    (request) => {
      if (request.path === '/locks' && rejections < 4) {
        rejections++;
        return json(503, {});
      }
      return lockServer(() => json(200, { ephemerals: ['/report/place'] }))(request);
    },
    { timeout: 1 },
  );

  assert.equal((await q.lock('/report')).fence, 42);

  await q.close();
});

test('a raw request is retried unless tries limits it', async () => {
  const { q, requests } = await client((_, count) => (count < 3 ? json(503, { detail: 'no majority' }) : json(200, { members: [] })));

  await assert.rejects(q.request('GET', '/cluster', { tries: 1 }), { status: 503 });
  const response = await q.request('GET', '/cluster');

  assert.deepEqual(response.json(), { members: [] });
  assert.equal(requests.length, 3);
});

test('an error carries the zxid of the rejection', async () => {
  const { q } = await client(() => json(404, { code: 'NONODE' }, { 'Quorate-Zxid': '0x2a' }));

  await assert.rejects(q.request('GET', '/znodes?path=/absent'), { code: 'NONODE', zxid: '0x2a' });
});

test('a write whose result is too large for an idempotency key is resent without one', async () => {
  const { q, requests } = await client((request) =>
    request.headers['Idempotency-Key'] ? json(413, { resultTooLarge: true }, { 'Quorate-Zxid': '0x1' }) : json(200, { copied: 7 }),
  );

  assert.equal((await q.request('POST', '/copy')).json().copied, 7);
  assert.equal(requests.length, 2);
});

test('same-origin requests use Quorate-Status to keep errors out of the browser log', async (t) => {
  globalThis.document = new EventTarget();
  globalThis.location = { origin: 'http://a' };
  t.after(() => {
    delete globalThis.document;
    delete globalThis.location;
  });
  const sent = [];
  const fetch = async (_, { headers }) => {
    sent.push(headers['Quorate-Status']);
    return new Response('{"code":"NONODE"}', { status: 200, headers: headers['Quorate-Status'] && { 'Quorate-Status': '404' } });
  };

  const sameOrigin = await connect('http://a', { fetch, check: false });
  await connect('http://b', { fetch });

  assert.equal(await sameOrigin.find('/absent'), undefined);
  assert.deepEqual(sent, [undefined, '200']);
});
