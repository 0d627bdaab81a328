import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import process from 'node:process';
import { test } from 'node:test';
import { promisify } from 'node:util';

test('a closed client lets the process exit although its member ignores the close frame', async (t) => {
  const server = createServer().listen(0, '127.0.0.1');
  t.after(() => server.close());
  server.on('upgrade', ({ headers }, socket) => {
    const accept = createHash('sha1').update(`${headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`).digest('base64');
    socket.on('error', () => {}).write(`HTTP/1.1 101 \r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n`);
    t.after(() => socket.destroy());
  });
  await once(server, 'listening');
  const script = `
    import { connect } from ${JSON.stringify(new URL('../index.js', import.meta.url))};
    const q = await connect('127.0.0.1:${server.address().port}', { socket: true, check: false });
    q.connection.addEventListener('state', () => q.connection.state === 'live' && q.close());
    await q.watch('/a').next();`;

  await promisify(execFile)(process.execPath, ['--input-type=module', '-e', script], { timeout: 120_000 }); // rejects if killed
});
