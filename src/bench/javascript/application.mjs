// Calls Quorate's JavaScript library or etcd3, as the first argument says. Only `session` reads set an option.
// tools/lib/libraries.py defines the other arguments and the protocol.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { connect } from '../../../clients/javascript/index.js';

/** @typedef {(path: string) => Promise<unknown>} Call */

const VALUE = new Uint8Array(100);
const LISTED = Array.from({ length: 20_000 }, (_, n) => `/listed/${n}`);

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

/** @param {number} entries */
function requireComplete(entries) {
  if (entries !== LISTED.length) throw new Error(`incomplete listing: entries=${entries}`);
}

const [library, address, credentials, ...paths] = process.argv.slice(2);
const tls = { caFile: `${credentials}/authority.crt`, certFile: `${credentials}/client.crt`, keyFile: `${credentials}/client.key` };
const url = `${credentials ? 'https' : 'http'}://${address}`;

/** @typedef {{calls: Record<string, Call>, close: () => Promise<unknown>}} Client */

/** @returns {Promise<Client>} */
async function openQuorate() {
  const options = credentials ? { tls } : {};
  const q = await connect(url, options);
  const session = await connect(url, { ...options, reads: 'session' });
  for (const path of paths) {
    await q.set(path, VALUE);
  }
  return {
    calls: {
      session: (path) => session.get(path),
      linearizable: (path) => q.get(path),
      set: (path) => q.set(path, VALUE),
      lock: async (path) => (await q.lock(`${path}-lock`)).release(),
      list: async () => requireComplete((await q.list('/listed')).size),
      getAll: async () => requireComplete((await q.getAll(LISTED)).size),
    },
    close: () => Promise.all([q.close(), session.close()]),
  };
}

/** @returns {Client} */
function openEtcd3() {
  const { Etcd3 } = createRequire(import.meta.url)('etcd3');
  const pem = credentials
    ? { rootCertificate: readFileSync(tls.caFile), certChain: readFileSync(tls.certFile), privateKey: readFileSync(tls.keyFile) }
    : undefined;
  // Node.js does not accept an IP address as the TLS server name.
  const etcd = new Etcd3({ hosts: url.replace('127.0.0.1', 'localhost'), credentials: pem });
  const range = async () => requireComplete(Object.keys(await etcd.getAll().prefix('/listed/').buffers()).length);
  return { calls: { list: range, getAll: range }, close: async () => etcd.close() };
}

const { calls, close } = library === 'etcd3' ? openEtcd3() : await openQuorate();
for await (const line of createInterface({ input: process.stdin })) {
  const [name, concurrency, length] = line.split(' ');
  const startMs = performance.now();
  const loops = paths.slice(0, Number(concurrency)).map((path) => repeat(calls[name], path, startMs + Number(length) * 1000));
  const byLoop = await Promise.all(loops);
  const seconds = (performance.now() - startMs) / 1000;
  const latenciesMs = Float64Array.from(byLoop.flat()).sort();
  console.log(`${latenciesMs.length} ${seconds} ${latenciesMs[Math.floor(latenciesMs.length * 0.99)]}`);
}
await close();
