// Tests of the option `prefer`. They run concurrently, because a probe takes at least 5 s.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import net from 'node:net';
import process from 'node:process';
import { describe, test } from 'node:test';
import { promisify } from 'node:util';
import { connect } from '../index.js';
import { FakeMember } from './support/fake-member.js';
import { client, eventually, json } from './support/fake.js';

const [MEMBER] = process.env.QUORATE_SERVER?.split(',') ?? [];

const znode = () => new Response('', { headers: { 'Quorate-Version': '0', 'Quorate-Zxid': '0x1' } });

/** Gives the member another address, which can be taken down. `watches` has its open connections that carry a watch. */
async function startProxy(t) {
  const { hostname, port } = new URL(MEMBER);
  const [connections, watches] = [new Set(), new Set()];
  const proxy = { isUp: true, watches, disconnect: () => connections.forEach((each) => each.destroy()) };
  const server = net.createServer((front) => {
    if (!proxy.isUp) {
      front.destroy();
      return;
    }
    const back = net.connect(Number(port), hostname);
    connections.add(front);
    front.on('data', (data) => data.includes('GET /watch') && watches.add(front));
    for (const [from, to] of [[front, back], [back, front]]) {
      from.on('error', () => {}).on('close', () => to.destroy()).pipe(to);
    }
    front.on('close', () => watches.delete(front));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => {
    server.close();
    proxy.disconnect();
  });
  return Object.assign(proxy, { address: `http://127.0.0.1:${server.address().port}` });
}

describe('prefer', { concurrency: true }, () => {
  test('the client starts at a preferred member that is not in its list', async (t) => {
    const { q, requests } = await client(znode, { prefer: 'c/' });
    t.after(() => q.close());

    await q.get('/a');

    assert.equal(requests[0].member, 'c');
    await assert.rejects(connect('http://a', { prefer: 'b,c' }), /prefer must be one member address/);
  });

  test('only probes go to the failed member, until it responds itself', async (t) => {
    const failures = [json(503, { code: 'CONNECTIONLOSS' }), new Response(null, { status: 404 })];
    const denial = new Response(null, { status: 403, headers: { 'Quorate-Problem': 'NOAUTH' } });
    const { q, requests } = await client(({ method, member }) => (member === 'b' && failures.shift()) || (method === 'HEAD' ? denial : znode()), { prefer: 'http://b' });
    t.after(() => q.close());

    await eventually(() => q.get('/a').then(() => requests.at(-1).member === 'b' && requests.at(-1).method === 'GET'));

    assert.deepEqual(requests.filter(({ member }) => member === 'b').map(({ method }) => method), ['GET', 'HEAD', 'HEAD', 'GET']);
  });

  test('a probe in flight keeps no process alive', async (t) => {
    const other = await FakeMember.start(t, ({ respond }) => respond(200, { 'Quorate-Version': '0' }));
    const preferred = await FakeMember.start(t, ({ method, respond }) => (method === 'HEAD' ? child.stdin.end() : respond(503)));
    const script = `
      import { connect } from ${JSON.stringify(new URL('../index.js', import.meta.url))};
      const q = await connect('${other.address}', { prefer: '${preferred.address}', check: false });
      q.onCall(({ method }) => () => method === 'HEAD' && console.log('the probe has ended'));
      await q.get('/a');
      process.stdin.resume();`;

    const exited = promisify(execFile)(process.execPath, ['--input-type=module', '-e', script], { timeout: 120_000 });
    const { child } = exited;

    assert.equal((await exited).stdout, '');
  });

  for (const socket of [undefined, true, false]) {
    test(`a cache returns without a gap, with socket: ${socket}`, { skip: !MEMBER && 'needs a member: ./check http://localhost:8080' }, async (t) => {
      const [near, far] = [await startProxy(t), await startProxy(t)];
      const path = `/javascript-${randomUUID()}`;
      const q = await connect(far.address, { prefer: near.address, socket });
      const writer = await connect(MEMBER);
      t.after(() => Promise.all([q.close(), writer.delete(path).finally(() => writer.close())]));
      await writer.set(path, '');
      const cache = await q.cache(path);
      near.isUp = false;
      near.disconnect();
      await eventually(() => far.watches.size > 0 && cache.current);
      const [versions, states] = [[], []];
      cache.onChange(({ version }) => versions.push(version));
      cache.onCurrent((isCurrent) => states.push(isCurrent));

      near.isUp = true;
      await eventually(() => writer.set(path, '').then(() => near.watches.size > 0 && far.watches.size === 0));
      const last = await writer.set(path, '');
      await cache.sync();

      assert.deepEqual(versions, Array.from({ length: last }, (_, index) => index + 1));
      assert.deepEqual(states, []);
    });
  }
});
