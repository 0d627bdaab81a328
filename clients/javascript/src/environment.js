// The CLI's environment variables, as clients/RULES.md specifies them. No error message contains a secret.
import { Buffer } from 'node:buffer';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { homedir } from 'node:os';
import { resolve } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { parseAddresses } from './address.js';
import { reloadingToken } from './reloading-token.js';
import { TlsFiles } from './tls-files.js';

const SERVER = 'QUORATE_SERVER';
const USER = 'QUORATE_USER';
const TOKENS = ['QUORATE_TOKEN', 'QUORATE_TOKEN_FILE', 'QUORATE_TOKEN_COMMAND'];
const TLS_FILES = ['QUORATE_TRUSTED', 'QUORATE_CERTIFICATE', 'QUORATE_KEY'];
const [TOKEN, TOKEN_FILE, TOKEN_COMMAND] = TOKENS;
const [, CERTIFICATE, KEY] = TLS_FILES;

const QUOTE_PAIRS = ['""', "''", '“”', '‘’'];
const MAX_TOKEN_BYTES = 64 << 10;
const COMMAND_TIMEOUT_SECONDS = 25;

/** @typedef {Record<string, string | undefined>} Environment */

/**
 * Returns the arguments of `connect`. Credentials or `tls` in the options replace the variables for them.
 *
 * @param {Environment} environment
 * @param {import('../index.js').Options} options
 * @returns {Promise<[string[], import('../index.js').Options]>}
 */
export async function connectArguments(environment, options) {
  const parsed = addressesOf(environment);
  const addresses = parsed.map(({ base }) => base);
  const tls = options.tls ?? tlsOf(environment, addresses);
  const hasCredentials = Boolean(options.auth || options.token) || options.user !== undefined;
  const auth = hasCredentials ? options.auth : await authOf(environment, parsed.findLast(({ login }) => login)?.login);
  return [addresses, { ...options, tls, auth }];
}

/** @param {Environment} environment */
function addressesOf(environment) {
  const servers = valueOf(environment, SERVER);
  if (servers === undefined) {
    throw new TypeError(`${SERVER} is not set: set it to the members' URLs, or source a client folder's env`);
  }
  try {
    return parseAddresses([servers]);
  } catch (cause) {
    throw new TypeError(`${SERVER}: ${cause.message}`, { cause });
  }
}

/**
 * @param {Environment} environment
 * @param {string[]} addresses
 * @returns {import('../index.js').Tls | undefined}
 */
function tlsOf(environment, addresses) {
  const names = TLS_FILES.filter((name) => environment[name] !== undefined);
  if (names.length === 0) {
    return undefined;
  }
  if (names.includes(CERTIFICATE) !== names.includes(KEY)) {
    throw new TypeError(`${CERTIFICATE} and ${KEY} must be set together`);
  }
  if (!addresses.every((address) => address.startsWith('https://'))) {
    throw new TypeError(`${SERVER} has a plaintext address: use https://, or unset ${names.join(', ')}`);
  }
  const [caFile, certFile, keyFile] = TLS_FILES.map((name) => pathOf(environment, name));
  const tls = { caFile, certFile, keyFile };
  try {
    const files = new TlsFiles(tls);
    files.validate(files.read());
  } catch (cause) {
    throw new TypeError(`${cause.message}; check ${names.join(', ')}`, { cause });
  }
  return tls;
}

/**
 * Reads a token's file, or runs its command.
 *
 * @param {Environment} environment
 * @param {string | undefined} addressLogin
 * @returns {Promise<import('../index.js').Auth | undefined>}
 */
async function authOf(environment, addressLogin) {
  const names = TOKENS.filter((name) => environment[name] !== undefined);
  if (names.length > 1) {
    throw new TypeError(`${names.join(' and ')} are set; keep one of them`);
  }
  const [token] = names.map((name) => valueOf(environment, name));
  const login = valueOf(environment, USER) ?? addressLogin;
  if (login) {
    const colon = login.indexOf(':');
    if (colon < 1) {
      throw new TypeError(`${USER}, or the user in ${SERVER}, must have the format name:password`);
    }
    return { user: login.slice(0, colon), password: login.slice(colon + 1) };
  }
  if (names.includes(TOKEN_FILE)) {
    const file = pathOf(environment, TOKEN_FILE);
    return reloadingToken(() => tokenOfFile(file), { isCached: false });
  }
  if (names.includes(TOKEN_COMMAND)) {
    return reloadingToken(() => tokenOfCommand(token), { isCached: true });
  }
  return token && requireToken(TOKEN, token);
}

/** @param {string} file */
async function tokenOfFile(file) {
  // The error is not kept as the cause, because it has the name, which may be a token.
  const content = await buffer(createReadStream(file, { end: MAX_TOKEN_BYTES })).catch(({ code }) => {
    throw new TypeError(`${code}; check ${TOKEN_FILE}, which takes a file's name`);
  });
  return parseToken(`the content of ${TOKEN_FILE}`, content);
}

/** @param {string} command */
async function tokenOfCommand(command) {
  const child = spawn(command, { shell: true, stdio: ['ignore', 'pipe', 'inherit'] });
  const signal = AbortSignal.timeout(COMMAND_TIMEOUT_SECONDS * 1000);
  let output = Buffer.alloc(0);
  child.stdout.on('data', (chunk) => {
    output = Buffer.concat([output, chunk]).subarray(0, MAX_TOKEN_BYTES + 1);
  });
  // The error of spawn is not kept as the cause, because it has the command, which may contain a secret.
  const [status, killedBy] = await once(child, 'close', { signal }).catch(({ code }) => {
    child.kill('SIGKILL');
    child.stdout.destroy();
    throw new TypeError(`${TOKEN_COMMAND} ${signal.aborted ? `did not finish within ${COMMAND_TIMEOUT_SECONDS} s` : `cannot be run: ${code}`}`);
  });
  if (status !== 0) {
    throw new TypeError(`${TOKEN_COMMAND} failed with exit status ${status ?? killedBy}`);
  }
  return parseToken(`the output of ${TOKEN_COMMAND}`, output);
}

/**
 * @param {string} source
 * @param {Uint8Array} content
 */
function parseToken(source, content) {
  const encoding = { 0xfe: 'utf-16be', 0xff: 'utf-16le' }[content[0]] ?? 'utf-8';
  const text = content.length > MAX_TOKEN_BYTES ? '' : new TextDecoder(encoding).decode(content);
  return requireToken(source, unquote(strip(text)));
}

/**
 * @param {string} source
 * @param {string} text
 */
function requireToken(source, text) {
  if (!/^[!-~]+$/.test(text)) {
    throw new TypeError(`${source} must be one token of at most 64 KB, without spaces or other text`);
  }
  return text;
}

/**
 * @param {Environment} environment
 * @param {string} name
 */
function pathOf(environment, name) {
  const file = valueOf(environment, name);
  return file && (file.startsWith('~/') ? resolve(homedir(), file.slice(2)) : resolve(file));
}

/**
 * Removes what secret stores and `docker run --env-file` leave around a value.
 *
 * @param {Environment} environment
 * @param {string} name
 * @returns {string | undefined}
 */
function valueOf(environment, name) {
  const line = environment[name]?.replace(/^\ufeff|[\r\n]+$/g, '');
  if (line === undefined) {
    return undefined;
  }
  const stripped = name === USER ? line : strip(line); // A password may end with a space.
  const text = name === TOKEN_COMMAND ? stripped : unquote(stripped);
  if (text === '') {
    throw new TypeError(`${name} is empty: set a value or remove it`);
  }
  if (/\p{Cc}/u.test(text)) {
    throw new TypeError(`${name} contains a line break or another control character`);
  }
  return text;
}

/** @param {string} text */
function strip(text) {
  return text.replace(/^[\s\p{Cf}]+|[\s\p{Cf}]+$/gu, '');
}

/** @param {string} text */
function unquote(text) {
  return text.length > 1 && QUOTE_PAIRS.includes(text[0] + text.at(-1)) ? text.slice(1, -1) : text;
}
