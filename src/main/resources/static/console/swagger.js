/** Adds single sign-on to Swagger UI, which loads this module if sign-in is configured. */

import { button, el } from './dom.js';
import { dropAllDrafts } from './drafts.js';
import * as sso from './sso.js';

const status = el('span', { id: 'sso-status', role: 'status' });
const signIn = button('Sign in with SSO', () => sso.fetchSettings().then(sso.begin).catch(({ message }) => show(`Sign-in failed: ${message}.`)),
  { id: 'sso', class: 'btn' });
const signOut = button('Sign out', async () => {
  dropAllDrafts();
  show((await sso.signOut()) ?? 'Signed out.');
}, { id: 'sign-out', class: 'btn' });
export const element = el('div', { class: 'sign-in' });

/**
 * @param {string} text
 * @param {{isSignedIn?: boolean}} state
 */
function show(text, { isSignedIn } = {}) {
  status.textContent = text;
  element.replaceChildren(status, ...(isSignedIn ? [] : [signIn]), ...(sso.currentUser() ? [signOut] : []));
}

/** Adds the signed-in user's token to a request of Swagger UI. */
export async function authorize(request) {
  const isForMember = new URL(request.url, location.href).href.startsWith(new URL('..', import.meta.url).href);
  const hasOwnCredentials = new Headers(request.headers).has('Authorization');
  if (!sso.currentUser() || !isForMember || request.loadSpec || hasOwnCredentials) {
    return request;
  }
  try {
    return { ...request, headers: { ...request.headers, Authorization: `Bearer ${await sso.accessToken()}` } };
  } catch (failure) {
    show(failure.message);
    throw failure;
  }
}

// A page that comes back from the browser's cache has lost its lock on the refresh token.
addEventListener('pageshow', (event) => event.persisted && location.reload());

if (sso.currentUser()) {
  sso.fetchIdentities().then((identities) => show(sso.describeUser(sso.currentUser(), identities), { isSignedIn: true }), ({ message }) => show(message));
} else {
  show('');
}
