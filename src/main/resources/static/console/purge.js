/** Purges the old values of a znode or an etcd key from the history. */

import { curl } from './client.js';
import { asCommands } from './commands.js';
import { button, el, notice } from './dom.js';
import { writeDialog } from './keys/editor.js';

/**
 * Returns the button that asks for confirmation and purges. Only operators may use it.
 *
 * @param {import('./client.js').Client} client
 * @param {string} query the parameter that names the znode or key
 * @param {string} name the path or key, for display
 * @param {() => void} onPurged
 * @return {HTMLButtonElement}
 */
export function purgeButton(client, query, name, onPurged) {
  const resource = `history?${query}`;
  return button('Purge…', () => writeDialog('Purge old values', [
    el('p', {}, el('bdi', { class: 'mono strong' }, name)),
    el('p', {}, `Removes the old values${query.startsWith('path=') ? ' of this znode and its descendants' : ''} from the history and the kept versions. This cannot be undone.`),
    el('p', {}, 'The shared history up to their last change is dropped too: other values can no longer be rolled back, and watches no longer resume, from before it. Kept versions of other values stay.'),
    el('p', { class: 'quiet' }, 'The current value stays, so replace a leaked value first. Existing backups and archives are not changed.'),
    asCommands(() => [curl(client, 'DELETE', resource)])],
  el('button', { type: 'submit', class: 'danger', id: 'purge-now' }, 'Purge'), async () => {
    const { document } = await client.write('DELETE', resource);
    if (document.erased === 0) {
      throw new Error('Nothing was erased: there are no old values. Replace the current value first.');
    }
    notice(`Purged the old values of ${name}`, 'good');
    onPurged();
  }), { id: 'purge', class: 'small danger' });
}
