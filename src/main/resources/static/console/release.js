/** The dialog that removes a client from a lock or a group, by deleting its lock node. */

import { curl } from './client.js';
import { asCommands, quorate } from './commands.js';
import { button, dialog, el, notice, onSubmit, put } from './dom.js';
import { target } from './paths.js';

/** @type {Record<string, string>} by error code */
const EXPLANATIONS = {
  NONODE: 'It has already been released.',
  BADVERSION: 'It has changed since this dialog opened, and was not released. Close the dialog and check again.',
};

/**
 * @param {import('./client.js').Client} client
 * @param {string} lockPath the path of the lock or group
 * @param {string} owner
 * @param {{path: string, stat: {version: number, mzxid: number | string}}} lockNode
 */
export function confirmRelease(client, lockPath, owner, { path, stat }) {
  const name = owner || 'An unnamed client';
  const headers = { 'If-Match': `"0x${BigInt(stat.mzxid).toString(16)}"` };
  dialog('Release', (/** @type {HTMLFormElement} */ form, /** @type {() => void} */ close) => {
    const problem = el('p', { class: 'problem', role: 'alert', hidden: true });
    put(form, [
      el('p', { id: 'release-effect' }, el('bdi', { class: 'strong' }, name), ' is removed from ', el('bdi', { class: 'mono strong' }, lockPath),
        ', and the next client takes its position.'),
      el('p', {}, 'The client itself keeps running: only a fencing token check stops its writes.'),
      problem,
      asCommands(() => [quorate('delete', path, `--version=${stat.version}`), curl(client, 'DELETE', target(path), { headers })]),
      el('div', { class: 'dialog-foot' }, button('Cancel', close, { autofocus: true }),
        el('button', { type: 'submit', class: 'danger', id: 'confirm-release' }, 'Release'))]);
    onSubmit(form, async () => {
      try {
        await client.write('DELETE', target(path), { headers });
        close();
        notice(`${name} was removed from ${lockPath}`, 'good');
      } catch (failure) {
        problem.hidden = false;
        problem.textContent = EXPLANATIONS[failure.code] ?? failure.message;
      }
    });
  });
}
