// Tests of `onCall`.
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import process from 'node:process';
import { test } from 'node:test';
import { connect } from '../index.js';
import { examples } from './support/examples.js';
import { FakeMember } from './support/fake-member.js';
import { client, eventually, hang, json } from './support/fake.js';

const written = () => json(201, { path: '/a' }, { 'Quorate-Version': '0' });

/** @param {import('../index.js').Quorate} q */
function record(q) {
  const attempts = [];
  q.onCall((attempt) => (result) => attempts.push({ ...attempt, ...result }));
  return attempts;
}

test('each attempt is reported with its member and result', async (t) => {
  const responses = [() => Promise.reject(new Error('reset')), () => json(503, { code: 'CONNECTIONLOSS' }), written];
  const { q, requests } = await client((_, count) => responses[count - 1]());
  t.after(() => q.close());
  const attempts = record(q);

  await q.create('/a/b c', 'secret');

  assert.deepEqual(
    attempts.map(({ method, route, path, number, status, error }) => [method, route, path, number, status, error?.code ?? error?.message]),
    [
      ['POST', 'znodes', '/a/b c', 1, undefined, 'reset'],
      ['POST', 'znodes', '/a/b c', 2, 503, 'CONNECTIONLOSS'],
      ['POST', 'znodes', '/a/b c', 3, 201, undefined],
    ],
  );
  assert.deepEqual(attempts.map(({ member }) => member), requests.map(({ member }) => `http://${member}`));
  assert.ok(attempts.every(({ durationMs }) => durationMs >= 0));
});

test('an attempt shows no credentials and no value', async (t) => {
  const q = await connect('http://ann:secret@a', { fetch: async () => written(), check: false });
  t.after(() => q.close());
  const attempts = record(q);

  await q.set('/a', 'secret');

  assert.equal(attempts[0].member, 'http://a');
  assert.doesNotMatch(JSON.stringify(attempts), /secret|Basic/);
});

test('a cancelled attempt ends once', async (t) => {
  const { q, requests } = await client(hang);
  t.after(() => q.close());
  const attempts = record(q);
  const stop = new AbortController();
  const call = q.get('/a', { signal: stop.signal });
  await eventually(() => requests.length === 1);

  stop.abort();

  await assert.rejects(call, { name: 'AbortError' });
  assert.deepEqual(attempts.map(({ status, error }) => [status, error.name]), [[undefined, 'AbortError']]);
});

test("concurrent calls on one socket carry the headers of their callers' contexts", async (t) => {
  const member = await FakeMember.start(t, ({ respond }) => respond(200, { 'Quorate-Version': '0' }));
  const q = await member.client();
  const storage = new AsyncLocalStorage();
  q.onCall(({ setHeader }) => setHeader('X-Caller', storage.getStore()));

  await Promise.all(['a', 'b'].map((name) => storage.run(name, () => q.get(`/${name}`))));

  assert.deepEqual(member.received.map(({ envelope, target, headers }) => `${envelope} ${target.at(-1)} ${headers['x-caller']}`), ['call a a', 'call b b']);
});

test('a failing listener or a forbidden header does not affect the call', async (t) => {
  const warnings = [];
  const { q, requests } = await client(written, { auth: 'token', logger: { warn: (_, e) => warnings.push(e.message) } });
  t.after(() => q.close());
  for (const [name, value] of [['authorization', 'x'], ['Quorate-Holding', '/a@1'], ['If-Match', '*'], ['a b', 'x'], ['x', 'a\nIf-Match: *']]) {
    q.onCall(({ setHeader }) => setHeader(name, value));
  }
  q.onCall(() => () => assert.fail('in a callback'));
  q.onCall(async () => assert.fail('in a promise'));

  await q.set('/a', 'x');

  assert.deepEqual(Object.keys(requests[0].headers), ['Idempotency-Key', 'Authorization']);
  assert.equal(warnings.length, 7);
});

test("the README's listener continues the trace of the active span", async (t) => {
  const member = await FakeMember.start(t, ({ respond }) => respond(200, { 'Quorate-Version': '0' }, '{}'));
  const example = examples().find((each) => each.includes('@opentelemetry/api'));
  const traceId = '0af7651916cd43dd8448eb211c80319c';
  const parent = `trace.setSpanContext(context.active(), { traceId: '${traceId}', spanId: 'b7ad6b7169203331', traceFlags: 1 })`;
  const script = `import { NodeTracerProvider } from '@opentelemetry/sdk-trace-node';
    new NodeTracerProvider().register();
    ${example.replace('http://localhost:8080', member.address).replace(/await (q\.set.*);/, `await context.with(${parent}, () => $1);`)}`;

  const options = { cwd: new URL('..', import.meta.url), stdio: 'inherit' };
  const [status] = await once(spawn(process.execPath, ['--input-type=module', '-e', script], options), 'exit');

  assert.equal(status, 0);
  assert.match(member.received.at(-1).headers.traceparent, new RegExp(`^00-${traceId}-(?!b7ad6b7169203331)[0-9a-f]{16}-01$`));
});
