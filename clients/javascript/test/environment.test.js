// Connects with the CLI's variables, which are written here as NAME=value;NAME=value.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { test } from 'node:test';
import { fromEnvironment } from '../index.js';
import { reloadingToken } from '../src/reloading-token.js';
import { FakeMember } from './support/fake-member.js';

const UNUSABLE = {
  'TOKEN=secret': 'QUORATE_SERVER is not set',
  'SERVER=': 'QUORATE_SERVER is empty',
  'SERVER=ftp://ann:secret@localhost': 'QUORATE_SERVER: an address must be',
  'SERVER=localhost;USER=secret': 'name:password',
  'SERVER=localhost;USER=': 'QUORATE_USER is empty',
  'SERVER=localhost;TOKEN=a secret': 'QUORATE_TOKEN must be one token',
  'SERVER=localhost;TOKEN=secret;TOKEN_FILE=a': 'keep one of them',
  'SERVER=localhost;TOKEN_FILE=secret': 'check QUORATE_TOKEN_FILE',
  'SERVER=localhost;TOKEN_COMMAND=exit 3 #secret': 'QUORATE_TOKEN_COMMAND failed with exit status 3',
  'SERVER=localhost;TOKEN_COMMAND=echo a secret': 'must be one token',
  'SERVER=https://localhost;KEY=a': 'must be set together',
  'SERVER=https://localhost;TRUSTED=secret': 'check QUORATE_TRUSTED',
  'SERVER=https://localhost;TRUSTED=-----BEGIN secret': 'takes the name of a file',
  'SERVER=https://localhost,localhost;TRUSTED=a': 'QUORATE_SERVER has a plaintext address',
};

function open(variables, options) {
  for (const name of Object.keys(process.env).filter((each) => each.startsWith('QUORATE_'))) {
    delete process.env[name];
  }
  for (const [, name, value] of variables.matchAll(/(\w+)=([^;]*)/g)) {
    process.env[`QUORATE_${name}`] = value;
  }
  return fromEnvironment({ check: false, ...options });
}

/** Returns the `Authorization` header that a member receives. */
async function sent(t, variables, options) {
  const member = await FakeMember.start(t, (request) => request.respond(200));
  const quorate = await open(variables.replace('HOST', new URL(member.address).host), options);
  t.after(() => quorate.close());
  await quorate.request('GET', '/cluster');
  return member.received[0].headers.authorization;
}

test('an unusable variable is an error without secrets', async () => {
  for (const [variables, expected] of Object.entries(UNUSABLE)) {
    await assert.rejects(open(variables), ({ message }) => message.includes(expected) && !message.includes('secret'), variables);
  }
});

test('the user overrides the address, which overrides a token', async (t) => {
  assert.equal(await sent(t, 'SERVER=bob:b@HOST;USER=ann:a:b \r\n;TOKEN=t'), `Basic ${btoa('ann:a:b ')}`);
  assert.equal(await sent(t, 'SERVER=bob:b@HOST;TOKEN=t'), `Basic ${btoa('bob:b')}`);
  assert.equal(await sent(t, 'SERVER="HOST"\n;TOKEN=\ufeff \'t\'\n'), 'Bearer t');
});

test('the token comes from a file or a command', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-token-'));
  t.after(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'token'), '\ufefffiled\r\n', 'utf16le');

  assert.equal(await sent(t, `SERVER=HOST;TOKEN_FILE=${folder}/token`), 'Bearer filed');
  assert.equal(await sent(t, "SERVER=HOST;TOKEN_COMMAND='echo' 'printed'"), 'Bearer printed');
});

test('credentials in the options replace the variables', async (t) => {
  assert.equal(await sent(t, 'SERVER=HOST;TOKEN_COMMAND=exit 1', { token: 'own' }), 'Bearer own');
});

test('a JWT is reloaded before it expires, and outlasts a failed reload until then', async (t) => {
  const jwt = (exp) => `e30.${btoa(JSON.stringify({ exp }))}.c2ln`;
  const tokens = [jwt(300), jwt(600)];
  let nowMs = 0;
  t.mock.method(Date, 'now', () => nowMs);
  const token = await reloadingToken(async () => tokens.shift() ?? assert.fail('down'), { isCached: true });

  for (const [seconds, expected] of [[239, jwt(300)], [240, jwt(600)], [599, jwt(600)]]) {
    nowMs = seconds * 1000;
    assert.equal(await token(), expected);
  }
  nowMs = 600_000;
  await assert.rejects(token(), /down/);
});
