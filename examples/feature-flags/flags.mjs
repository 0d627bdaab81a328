#!/usr/bin/env node
// Feature flags with a gradual rollout: /flags/NAME has the percentage of users for whom the flag is on.
// The arguments are the members' addresses. Commands come from standard input.
import { createHash } from 'node:crypto';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { QuorateError, connect } from 'quorate';

const q = await connect(process.argv.slice(2));
const cache = await q.cache('/flags');

/**
 * An absent or malformed flag is off.
 *
 * @param {import('quorate').Znode | undefined} znode
 */
function percentage(znode) {
  const text = znode?.text.trim() ?? '';
  return /^\d+$/.test(text) ? Number(text) : 0;
}

/**
 * Sends no request, so it also works during an outage. A user stays in as the rollout grows.
 *
 * @param {string} flag
 * @param {string} user
 */
function isOn(flag, user) {
  const digest = createHash('sha256').update(`${flag}/${user}`).digest();
  return digest.readUInt32BE() % 100 < percentage(cache.find(`/flags/${flag}`));
}

/**
 * Loses no concurrent change. Afterwards, `isOn` uses the new percentage.
 *
 * @param {string} flag
 * @param {number} points
 */
async function widen(flag, points) {
  await q.update(`/flags/${flag}`, (znode) => String(Math.min(100, percentage(znode) + points)));
  await cache.sync();
}

/**
 * Includes every change that any client has made before the call.
 *
 * @param {string} flag
 */
async function latest(flag) {
  await cache.sync();
  return percentage(cache.find(`/flags/${flag}`));
}

/** @param {string[]} words */
async function run([command, flag, argument = '']) {
  if (command === 'check' && argument) {
    return isOn(flag, argument) ? 'on' : 'off';
  }
  if (command === 'widen' && /^\d+$/.test(argument)) {
    await widen(flag, Number(argument));
    return 'ok';
  }
  if (command === 'show' && flag) {
    return `${await latest(flag)} %`;
  }
  return 'commands: check FLAG USER, widen FLAG POINTS, show FLAG';
}

for await (const line of createInterface({ input: process.stdin })) {
  try {
    console.log(await run(line.trim().split(/\s+/)));
  } catch (e) {
    if (!(e instanceof QuorateError)) {
      throw e;
    }
    console.log(`${e.code} (${e.outcome}): ${e.message}`);
  }
}
await q.close();
