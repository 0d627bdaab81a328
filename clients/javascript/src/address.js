/**
 * Parses member addresses. Each string may be a comma-separated list with whitespace, as in an environment variable.
 *
 * @param {string[]} texts
 * @returns {{base: string, login: string}[]} each base URL without a trailing slash, and its embedded credentials
 */
export function parseAddresses(texts) {
  const parsed = texts.flatMap(split).map(parse);
  if (parsed.length === 0) {
    throw new TypeError('connect requires at least one member address, such as http://localhost:8080');
  }
  return parsed;
}

/**
 * Parses the addresses of a client, and adds the preferred one if it is missing.
 *
 * @param {string[]} texts
 * @param {string} [prefer]
 * @returns {{parsed: ReturnType<typeof parseAddresses>, preferredIndex?: number}}
 */
export function parseMembers(texts, prefer) {
  if (prefer === undefined) {
    return { parsed: parseAddresses(texts) };
  }
  if (split(prefer).length !== 1) {
    throw new TypeError('prefer must be one member address, such as http://localhost:8080');
  }
  const parsed = parseAddresses([...texts, prefer]);
  const { base, login } = parsed.at(-1);
  const preferredIndex = parsed.findIndex((address) => address.base === base);
  if (preferredIndex < parsed.length - 1) {
    parsed.pop();
    parsed[preferredIndex].login ||= login;
  }
  return { parsed, preferredIndex };
}

function split(text) {
  if (typeof text !== 'string') {
    throw new TypeError(`an address must be a string such as http://localhost:8080, not ${text}`);
  }
  return text
    .split(',')
    .map((address) => address.trim())
    .filter(Boolean);
}

function parse(address) {
  const text = /^[a-z]+:\/\//i.test(address) ? address : `http://${address}`;
  let url;
  try {
    url = new URL(text);
  } catch {
    // Rejected below.
  }
  if (!/^https?:$/.test(url?.protocol)) {
    throw new TypeError(`an address must be a URL such as http://localhost:8080, not ${address.replace(/.*@/s, '')}`); // omits the password
  }
  const login = url.username && `${decodeURIComponent(url.username)}:${decodeURIComponent(url.password)}`;
  return { base: url.origin + url.pathname.replace(/\/+$/, ''), login };
}
