// SecureClientsIT runs the conformance scenarios with the tls option.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { test } from 'node:test';
import { connect } from '../index.js';

const connectWith = (tls) => connect('https://127.0.0.1:1', { tls, check: false });

test('a file name in the tls option is rejected', async () => {
  await assert.rejects(connectWith({ ca: 'authority.crt' }), /tls\.ca .* the content of the file/);
});

test('a certificate without its key is rejected', async () => {
  await assert.rejects(connectWith({ cert: '-----BEGIN CERTIFICATE-----' }), /must be set together/);
});

test('certificates that a custom fetch would ignore are rejected', async () => {
  await assert.rejects(connect('https://127.0.0.1:1', { tls: {}, fetch, check: false }), /does not apply to the fetch option/);
});

test('a write whose connection closes during the handshake is retried and is not applied', async (t) => {
  let connections = 0;
  const server = createServer((socket) => {
    connections++;
    socket.once('data', () => socket.end());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const quorate = await connect(`https://127.0.0.1:${server.address().port}`, { check: false });
  t.after(() => quorate.close());

  await assert.rejects(quorate.request('PUT', '/znodes/a', { tries: 2 }), { code: 'CONNECTIONLOSS', outcome: 'not-applied' });
  assert.equal(connections, 2);
});
