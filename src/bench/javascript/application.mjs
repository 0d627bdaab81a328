// Calls Quorate's JavaScript library; only `session` reads set an option. tools/lib/libraries.py defines the arguments and the protocol.
import process from 'node:process';
import { createInterface } from 'node:readline';
import { connect } from '../../../clients/javascript/index.js';

/** @typedef {(path: string) => Promise<unknown>} Call */

const VALUE = new Uint8Array(100);

/**
 * @param {Call} call
 * @param {string} path
 * @param {number} endMs
 * @returns {Promise<number[]>} the latency of each call, in milliseconds
 */
async function repeat(call, path, endMs) {
  const latenciesMs = [];
  let nowMs = performance.now();
  do {
    const startMs = nowMs;
    await call(path);
    nowMs = performance.now();
    latenciesMs.push(nowMs - startMs);
  } while (nowMs < endMs);
  return latenciesMs;
}

const [address, credentials, ...paths] = process.argv.slice(2);
const tls = { caFile: `${credentials}/authority.crt`, certFile: `${credentials}/client.crt`, keyFile: `${credentials}/client.key` };
const url = `${credentials ? 'https' : 'http'}://${address}`;
const options = credentials ? { tls } : {};
const q = await connect(url, options);
const session = await connect(url, { ...options, reads: 'session' });
for (const path of paths) {
  await q.set(path, VALUE);
}

/** @type {Record<string, Call>} */
const calls = {
  session: (path) => session.get(path),
  linearizable: (path) => q.get(path),
  set: (path) => q.set(path, VALUE),
  lock: async (path) => (await q.lock(`${path}-lock`)).release(),
};

for await (const line of createInterface({ input: process.stdin })) {
  const [name, concurrency, length] = line.split(' ');
  const startMs = performance.now();
  const loops = paths.slice(0, Number(concurrency)).map((path) => repeat(calls[name], path, startMs + Number(length) * 1000));
  const byLoop = await Promise.all(loops);
  const seconds = (performance.now() - startMs) / 1000;
  const latenciesMs = Float64Array.from(byLoop.flat()).sort();
  console.log(`${latenciesMs.length} ${seconds} ${latenciesMs[Math.floor(latenciesMs.length * 0.99)]}`);
}
await q.close();
await session.close();
