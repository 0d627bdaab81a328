/** The error of a failed request. `code` gives the reason, and `outcome` whether a write may have been applied. */
export class QuorateError extends Error {
  /**
   * @param {string} code ZooKeeper's error code where one exists
   * @param {string} message
   * @param {{status?: number, outcome?: 'not-applied' | 'unknown', path?: string, zxid?: string, cluster?: string, problem?: object, cause?: unknown}} details
   */
  constructor(code, message, { status = 0, outcome = 'not-applied', path, zxid, cluster, problem = {}, cause } = {}) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'QuorateError';
    this.code = code;
    this.status = status;
    this.outcome = outcome;
    this.path = path;
    this.zxid = zxid;
    this.cluster = cluster;
    this.problem = problem;
  }
}

/** Converts an error response to a QuorateError. An error from a proxy gets the code `HTTP<status>`. */
export function errorOf(response) {
  const problem = problemOf(response);
  const isFromMember = typeof problem.code === 'string' && /^[A-Z]+$/.test(problem.code); // Gateways also send a `code` field.
  const detail = problem.detail ?? `the response has status ${response.status}: check that the address leads to a member`;
  return new QuorateError(isFromMember ? problem.code : `HTTP${response.status}`, detail, {
    status: response.status,
    outcome: problem.outcome ?? (response.status >= 500 ? 'unknown' : 'not-applied'),
    path: problem.path,
    zxid: response.headers.get('Quorate-Zxid') ?? undefined,
    cluster: response.headers.get('Quorate-Cluster') ?? undefined,
    problem,
  });
}

function problemOf(response) {
  try {
    return response.json() ?? {};
  } catch {
    const [, code, detail] = /^([A-Z]+)\W*(.*)/.exec(response.headers.get('Quorate-Problem') ?? '') ?? []; // HEAD responses have no body
    return code ? { code, detail } : {};
  }
}

/** @param {QuorateError} error */
export function isFromProxy(error) {
  return error.code === `HTTP${error.status}`;
}

/** @param {'not-applied' | 'unknown'} outcome */
export function closedError(outcome = 'not-applied') {
  return new QuorateError('CLOSED', `the client is closed${outcome === 'unknown' ? '; the write may have been applied' : ''}`, { outcome });
}

/** Converts the failure of a preparatory request, such as opening a session: the application's write was not sent. */
export function notSent(error) {
  if (error?.outcome !== 'unknown') {
    return error;
  }
  const code = error.code === 'OPERATIONTIMEOUT' ? 'CONNECTIONLOSS' : error.code;
  const message = error.message.replace(/(it|the write) may have been applied/, 'nothing was applied');
  return new QuorateError(code, message, { status: error.status, cause: error.cause });
}

/**
 * Converts a rejection that says nothing about an earlier attempt, which may have been applied.
 *
 * @param {QuorateError} error
 * @returns {QuorateError}
 */
export function withUnknownOutcome(error) {
  if (error.outcome === 'unknown') {
    return error;
  }
  const message = `${error.message.replace(/[;,.] nothing was (applied|changed)/gi, '')}; the write may have been applied`;
  return new QuorateError(error.code, message, { ...error, outcome: 'unknown', cause: error.cause });
}

/** A rejection handler that maps `NONODE` to undefined and rethrows every other error. */
export function ifAbsent(error) {
  if (error?.code !== 'NONODE') {
    throw error;
  }
}
