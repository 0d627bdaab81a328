/** Looks up another identity's effective permissions on a path, with the reasons. */

import { quorate } from './commands.js';
import { el } from './dom.js';

/** Returns `{element, refresh}`: the lookup form, which shows its result below the input, and a function that repeats the last lookup. */
export function lookUp(client, path) {
  const input = el('input', { type: 'text', id: 'who', placeholder: 'alice, or group:payments', 'aria-label': 'User or group', autocomplete: 'off',
    autocapitalize: 'off', spellcheck: 'false' });
  const result = el('div', { id: 'who-may', role: 'status' });
  const form = el('form', { class: 'look-up' }, el('div', {}, input, ' ', el('button', { type: 'submit', class: 'small' }, 'Check permissions')), result);
  let name = '';
  let requests = 0;
  const refresh = async () => {
    if (!name) {
      return;
    }
    const request = ++requests;
    const parts = await client.read(`policies?path=${encodeURIComponent(path)}&who=${encodeURIComponent(name)}`).then(({ document: { perms, because } }) => [
      el('p', { class: 'rights' }, el('bdi', {}, name), ` has ${perms.length ? perms.join(', ') : 'no'} permissions here:`),
      el('ul', { class: 'because' }, because.map((reason) => el('li', {}, reason))),
      el('code', { class: 'quiet' }, quorate('policy', path, '--who', name)),
    ], (failure) => [el('p', { class: 'problem' }, failure.message)]);
    // A status is read aloud each time that it is drawn.
    if (request === requests && parts.map((part) => part.textContent).join('') !== result.textContent) {
      result.replaceChildren(...parts);
    }
  };
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    if (!input.value.trim()) {
      input.focus();
      return;
    }
    name = input.value.trim();
    await refresh();
  });
  return { element: form, refresh };
}
