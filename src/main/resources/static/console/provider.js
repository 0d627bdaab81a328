/** The requests to the OpenID Connect provider: authorization code with PKCE (RFC 7636), refresh, and revocation (RFC 7009). */

const TIMEOUT_MS = 10_000;
const MAX_REFRESH_MARGIN_MS = 60_000;
/** Assumed if the provider sends no `expires_in`. */
const DEFAULT_LIFETIME_SECONDS = 60;

/**
 * @typedef {{issuer: string, clientId: string, scopes: string[]}} Settings the response of `GET /login`
 * @typedef {{accessToken: string, refreshToken?: string, refreshAtMs: number, expiresAtMs: number}} Tokens
 * @typedef {{state: string, verifier: string, redirectUri: string}} Attempt
 */

/** An error of these methods has `isRejection` if a retry cannot succeed, and never contains a token. */
export class Provider {
  #settings;

  /** @param {Settings} settings */
  constructor(settings) {
    this.#settings = settings;
  }

  /** @returns {Promise<{url: URL, attempt: Attempt}>} the provider's sign-in page, and the secrets for `redeem` */
  async authorize(redirectUri) {
    const { clientId, scopes } = this.#settings;
    const attempt = { state: randomSecret(), verifier: randomSecret(), redirectUri };
    const metadata = await this.#discover();
    const url = endpoint(metadata, 'authorization_endpoint');
    // Entra ID needs no prompt, and with one rejects users who rely on an administrator's consent.
    const isEntraId = 'cloud_instance_name' in metadata;
    Object.entries({
      response_type: 'code',
      client_id: clientId,
      redirect_uri: redirectUri,
      scope: scopes.join(' '),
      state: attempt.state,
      code_challenge: base64url(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(attempt.verifier))),
      code_challenge_method: 'S256',
      ...(scopes.includes('offline_access') && !isEntraId && { prompt: 'consent' }), // OpenID Connect Core §11
    }).forEach(([name, value]) => url.searchParams.set(name, value));
    return { url, attempt };
  }

  /**
   * @param {URLSearchParams} parameters of the provider's redirect
   * @param {Attempt} attempt
   * @returns {Promise<Tokens>}
   */
  async redeem(parameters, { state, verifier, redirectUri }) {
    if (parameters.get('state') !== state) {
      throw new Error('the redirect from the provider has a wrong state; sign in again');
    }
    if (parameters.has('error')) {
      throw errorOf(Object.fromEntries(parameters));
    }
    const metadata = await this.#discover();
    // RFC 9207 §2.4
    if ((parameters.has('iss') || metadata.authorization_response_iss_parameter_supported) && parameters.get('iss') !== metadata.issuer) {
      throw new Error('the redirect from the provider has a wrong issuer; sign in again');
    }
    const grant = { grant_type: 'authorization_code', code: parameters.get('code'), redirect_uri: redirectUri, code_verifier: verifier };
    return tokensOf(await this.#post(metadata, 'token_endpoint', grant));
  }

  /** @returns {Promise<Tokens>} */
  async refresh(refreshToken) {
    const metadata = await this.#discover();
    const grant = { grant_type: 'refresh_token', refresh_token: refreshToken };
    // Entra ID needs the scope. A provider that granted only a part of it rejects it (RFC 6749 §6).
    const response = await this.#post(metadata, 'token_endpoint', { ...grant, scope: this.#settings.scopes.join(' ') })
      .catch((failure) => (failure.oauthError === 'invalid_scope' ? this.#post(metadata, 'token_endpoint', grant) : Promise.reject(failure)));
    return tokensOf({ ...response, refresh_token: response.refresh_token ?? refreshToken });
  }

  /** @returns {Promise<void>} */
  async revoke(refreshToken) {
    await this.#post(await this.#discover(), 'revocation_endpoint', { token: refreshToken, token_type_hint: 'refresh_token' });
  }

  async #discover() {
    const { issuer } = this.#settings;
    const metadata = await send(new URL(`${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`));
    if (metadata.issuer !== issuer) {
      throw new Error(`the provider's issuer is ${metadata.issuer}, not ${issuer}; correct the members' issuer-uri`);
    }
    return metadata;
  }

  #post(metadata, name, form) {
    const url = endpoint(metadata, name);
    const remedy = url.origin === new URL(metadata.issuer).origin ? '' : '; check that quorate.login.provider-origins lists it';
    return send(url, { method: 'POST', body: new URLSearchParams({ client_id: this.#settings.clientId, ...form }) }, remedy);
  }
}

/** Accepts http:// only on localhost, as a member and the CLI do. */
function endpoint(metadata, name) {
  const url = URL.canParse(metadata[name]) ? new URL(metadata[name]) : null;
  if (url?.protocol !== 'https:' && !(url?.protocol === 'http:' && ['localhost', '127.0.0.1'].includes(url.hostname))) {
    throw new Error(`the provider has no https:// ${name}`);
  }
  return url;
}

/** @returns {Promise<object>} the JSON response; empty if there is none */
async function send(url, request, remedy = '') {
  const options = { headers: { Accept: 'application/json' }, credentials: 'omit', redirect: 'error', signal: AbortSignal.timeout(TIMEOUT_MS) };
  const response = await fetch(url, { ...options, ...request }).catch((cause) => {
    throw new Error(`the provider at ${url.origin} cannot be reached, or does not allow this origin (CORS)${remedy}`, { cause });
  });
  const body = (await response.json().catch(() => null)) ?? {};
  if (!response.ok) {
    throw errorOf(body, response.status);
  }
  return body;
}

function errorOf({ error, error_description: description }, status) {
  const message = `the provider responded with ${error ?? `status ${status}`}${description ? ` (${description})` : ''}`;
  return Object.assign(new Error(message), { oauthError: error, isRejection: Boolean(error) && [400, 401, 403].includes(status) });
}

function randomSecret() {
  return base64url(crypto.getRandomValues(new Uint8Array(32)));
}

function base64url(bytes) {
  return btoa(String.fromCharCode(...new Uint8Array(bytes))).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/** The ID token is discarded: the member derives the user from the access token. */
function tokensOf({ access_token: accessToken, refresh_token: refreshToken, token_type: type, expires_in: lifetime }) {
  if (typeof accessToken !== 'string' || !/^bearer$/i.test(type)) {
    throw new Error('the provider issued no bearer token');
  }
  const seconds = lifetime > 0 ? Number(lifetime) : DEFAULT_LIFETIME_SECONDS;
  const expiresAtMs = Date.now() + seconds * 1000;
  const marginMs = refreshToken ? Math.min(MAX_REFRESH_MARGIN_MS, (seconds * 1000) / 3) : 0;
  return { accessToken, refreshToken, expiresAtMs, refreshAtMs: expiresAtMs - marginMs };
}
