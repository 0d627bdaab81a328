// Tests of the option `reads`. clients/scenarios covers partitioned members and caches.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../index.js';
import { client, json, lockServer } from './support/fake.js';

/**
 * Serves a znode whose data is the request's minimum zxid.
 *
 * @param {{zxid: string}} cluster
 */
function serve(cluster) {
  return ({ query, headers }) => {
    const minZxid = query.get('consistency') === 'session' ? headers['Quorate-Min-Zxid'] : undefined;
    return minZxid && BigInt(minZxid) > BigInt(cluster.zxid)
      ? json(503, { code: 'NOQUORUM' }, { 'Retry-After': '60' })
      : new Response(minZxid ?? 'linearizable', { headers: { 'Quorate-Zxid': cluster.zxid, 'Quorate-Version': '0' } });
  };
}

test('a session read includes a write whose response was lost', async (t) => {
  const member = serve({ zxid: '0x7000000000000001' });
  const { q } = await client((request, count) => (count === 1 ? Promise.reject(new Error('reset')) : member(request)), { reads: 'session' });
  t.after(() => q.close());

  await q.set('/a', 'x');

  assert.equal((await q.get('/a')).text, '0x7000000000000001');
});

test('session reads continue in a cluster with a lower zxid', async (t) => {
  const cluster = { zxid: '0x20' };
  const { q } = await client(serve(cluster), { reads: 'session' });
  t.after(() => q.close());
  await q.set('/a', 'x');

  cluster.zxid = '0x3';

  assert.equal((await q.get('/a')).text, 'linearizable');
  assert.equal((await q.get('/a')).text, '0x3');
});

test('a read through a lock is linearizable', async (t) => {
  const { q } = await client(lockServer(serve({ zxid: '0x20' })), { reads: 'session' });
  t.after(() => q.close());

  const lock = await q.lock('/l');

  assert.equal((await lock.get('/a')).text, 'linearizable');
});

test('an unknown level is rejected', async () => {
  await assert.rejects(connect('http://a', { reads: 'stale', check: false }), /reads must be "linearizable", "session" or "local", not "stale"/);
});
