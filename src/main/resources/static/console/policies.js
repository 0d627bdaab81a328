/** What the caller may do with a node and why, and the policy that holds there. */

import { asWord, entryFields, hashed, keepCurrent, lockoutChoice, readEntry } from './access.js';
import { curl } from './client.js';
import { asCommands, quorate } from './commands.js';
import { button, dialog, el, notice, onSubmit, put } from './dom.js';
import { withoutHash } from './identities.js';
import { isWithin, toHash } from './paths.js';
import { showNewWarnings, warningsOf } from './planned.js';
import { lookUp } from './rights.js';
import { WiderAccessChoice } from './wider-access.js';

const PERMS = ['read', 'write', 'create', 'delete', 'admin'];
const CONFLICT = 'Another client changed the policy after it was loaded. Nothing was changed. Close this dialog and review the current policy.';

/** What the caller may do at a path: `{perms, because}`. */
export function rightsAt(client, path) {
  return client.status(`policies?path=${encodeURIComponent(path)}&consistency=local`);
}

/**
 * Names the policies below `path` that still grant to an identity that its new policy omits.
 *
 * @typedef {{who: string, perms: string[]}} Grant
 * @param {{path: string, grants: Grant[]}[]} policies
 * @param {string} path
 * @param {Grant[]} before
 * @param {Grant[]} after
 * @param {boolean} hasHiddenBelow whether `policies` lacks some below `path`
 */
function warnOfGrantsBelow(policies, path, before, after, hasHiddenBelow) {
  // A hash is masked where the caller lacks the admin permission.
  const names = (grants) => grants.filter(({ perms }) => perms.length > 0).map(({ who }) => withoutHash(who));
  const below = policies.filter((policy) => policy.path !== path && isWithin(policy.path, path));
  for (const who of new Set(names(before).filter((name) => !names(after).includes(name)))) {
    const paths = below.filter(({ grants }) => names(grants).includes(who)).map((policy) => policy.path);
    if (paths.length > 0) {
      notice(`${who} keeps its grant at ${paths.join(', ')}. To revoke it there too: ${quorate('policy', path, '--recursive', '--revoke', who)}`, 'bad');
    }
    if (hasHiddenBelow) {
      notice(`${who} may keep a grant below ${path}, in a policy that you cannot see. Have an operator run: ${quorate('policy', path, '--recursive', '--revoke', who)}`, 'bad');
    }
  }
}

/**
 * Writes only if the policy is still the one that the user has seen.
 *
 * @param {import('./client.js').Client} client
 * @param {string} method
 * @param {string} resource
 * @param {{headers?: Record<string, string>, body?: string}} request
 * @param {{etag?: string} | null} seen null if the path had no policy; only its administrators get the ETag
 */
async function writeIfUnchanged(client, method, resource, { headers, body }, seen) {
  const condition = seen ? seen.etag && { 'If-Match': `"${seen.etag}"` } : { 'If-None-Match': '*' };
  try {
    return await client.write(method, resource, { headers: { ...headers, ...condition }, body });
  } catch (failure) {
    throw failure.code === 'BADVERSION' ? new Error(CONFLICT, { cause: failure }) : failure;
  }
}

/** The card of one node. */
export class PolicyCard {
  #client;
  #path;
  #changed;
  #lookUp;
  #body = el('div', { class: 'pad' });
  #button = button('Policy', () => this.#edit(), { id: 'policy', class: 'small', hidden: true });
  element = el('section', { class: 'card', id: 'policy-card', 'aria-label': 'Permissions' },
    el('div', { class: 'card-head' },
      el('h2', {}, 'Permissions'),
      this.#button),
    this.#body);

  /** @param changed called when another policy holds */
  constructor(client, path, changed) {
    this.#client = client;
    this.#path = path;
    this.#changed = changed;
    this.#lookUp = lookUp(client, path);
    this.element.append(this.#lookUp.element);
  }

  /** Repeats the last check of another identity's permissions. */
  refreshLookUp() {
    return this.#lookUp.refresh();
  }

  /** @param rights what {@link rightsAt} gives, or what it threw */
  refresh(rights) {
    const { perms, because, message } = rights;
    this.#button.hidden = !perms?.includes('admin');
    if (perms) {
      this.#body.replaceChildren(
        el('p', { class: 'rights' }, `${this.#client.name ?? 'The anonymous user'} has ${perms.length ? perms.join(', ') : 'no'} permissions here:`),
        el('ul', { class: 'because' }, because.map((reason) => el('li', {}, reason))));
    } else {
      this.#body.replaceChildren(el('p', { class: 'quiet' }, message));
    }
  }

  async #edit() {
    let policies;
    try {
      ({ policies } = await this.#client.status('policies'));
    } catch (failure) {
      notice(failure.message, 'bad');
      return;
    }
    const path = this.#path;
    const above = policies.filter((policy) => isWithin(path, policy.path)).sort((a, b) => b.path.length - a.path.length)[0];
    const here = above?.path === path ? above : null;
    const resource = `policies?path=${encodeURIComponent(path)}`;
    dialog('Edit policy', (form, close) => {
      const entries = el('div', { class: 'entries' });
      const line = el('p', { class: 'problem', role: 'alert', hidden: true });
      const gains = el('div', { id: 'policy-warnings', 'aria-live': 'polite' });
      const lockout = lockoutChoice();
      const wider = new WiderAccessChoice(form, () => commands.refresh());
      const toSet = () => wider.ifPermitted(lockout.options()['allow-lockout'] ? `${resource}&allow-lockout=true` : resource);
      const request = () => ({
        headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify({ grants: [...entries.children].map(readEntry).map(({ scheme, id, perms }) => ({ who: `${scheme}:${id}`, perms })) }),
      });
      const attempt = async (method, wanted, given, done) => {
        try {
          if (method === 'PUT') {
            await hashed(entries);
          }
          const warnings = warningsOf((await writeIfUnchanged(this.#client, method, `${wanted}&dryRun=true`, given(), here)).headers);
          if (showNewWarnings(gains, warnings)) {
            line.hidden = true;
            return;
          }
          // Checked first, because the caller may give up its own admin permission.
          const { hiddenPoliciesBelow = false } = await rightsAt(this.#client, path);
          await writeIfUnchanged(this.#client, method, wanted, given(), here);
          close();
          notice(done, 'good');
          if (method === 'PUT') {
            warnOfGrantsBelow(policies, path, grants, JSON.parse(given().body).grants, hiddenPoliciesBelow);
          }
          this.#changed();
        } catch (failure) {
          lockout.offer(failure);
          line.hidden = false;
          line.textContent = wider.offer(failure);
        }
      };
      const commands = asCommands(() => {
        const { headers, body } = request();
        return [quorate('policy', path, lockout.word(), wider.word(), ...[...entries.children].map(readEntry).map(asWord)),
          curl(this.#client, 'PUT', toSet(), { headers, body: new TextEncoder().encode(body) })];
      });
      keepCurrent(form, entries, commands);
      const grants = above?.grants ?? [{ who: 'world:anyone', perms: PERMS }];
      grants.forEach(({ who, perms }) => {
        const colon = who.indexOf(':');
        entries.append(entryFields(this.#client, { scheme: who.slice(0, colon), id: who.slice(colon + 1), perms }));
      });
      put(form, [
        el('p', { class: 'quiet' }, 'Applies to ', el('bdi', { class: 'mono' }, path), ' and its subtree, regardless of the ACLs that clients set. A request must be allowed by both the policy and the ACL.'),
        above && !here && el('p', { class: 'quiet' }, 'Currently inherited from ', el('a', { href: toHash(above.path), on: { click: close } }, above.path), '.'),
        entries,
        button('Add entry', () => entries.append(entryFields(this.#client, { scheme: 'group', id: '', perms: PERMS })), { id: 'policy-add' }),
        gains, line, lockout.element, wider.element, commands,
        el('div', { class: 'dialog-foot' },
          here && button('Remove', () => attempt('DELETE', wider.ifPermitted(resource), () => ({}), `Removed the policy of ${path}`), { id: 'policy-remove', class: 'danger' }),
          button('Cancel', close),
          el('button', { type: 'submit', class: 'primary', id: 'policy-set' }, 'Save'))]);
      onSubmit(form, () => attempt('PUT', toSet(), request, `Updated the policy of ${path}`));
    });
  }
}
