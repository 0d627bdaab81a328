/** The access list of a node: who may do what, and changing it. */

import { curl } from './client.js';
import { asCommands, quorate } from './commands.js';
import { button, dialog, el, notice, onSubmit, put } from './dom.js';
import { withoutHash } from './identities.js';
import { target } from './paths.js';
import { WiderAccessChoice } from './wider-access.js';

const PERMS = ['read', 'write', 'create', 'delete', 'admin'];
/** Each scheme in words, and what its id is like; those without the latter have none. */
const SCHEMES = {
  world: ['everyone'],
  auth: ['current user'],
  digest: ['user and password', 'user name'],
  ip: ['IP address or network', '10.0.0.0/8'],
  x509: ['client certificate', 'CN=billing'],
  jwt: ['JWT user', 'token subject'],
  group: ['JWT group', 'group name'],
  sasl: ['Kerberos user', 'user name'],
};

/** A table of entries. */
export function accessTable(acl) {
  return el('table', { class: 'acl' },
    el('tbody', {}, acl.map(({ scheme, id, perms }) =>
      el('tr', {},
        el('th', { scope: 'row', title: withoutHash(`${scheme}:${id}`) }, inWords(scheme, id)),
        el('td', {}, PERMS.map((perm) => {
          const has = perms.includes(perm);
          return el('span', { class: has ? 'perm' : 'perm off', 'aria-label': has ? perm : `no ${perm}` }, perm);
        }))))));
}

function inWords(scheme, id) {
  const [words] = SCHEMES[scheme] ?? [scheme];
  return scheme === 'world' ? ['everyone ', el('span', { class: 'scheme' }, 'world:anyone')]
    : [el('bdi', {}, scheme === 'digest' ? nameIn(id) : id), ' ', el('span', { class: 'scheme' }, words)];
}

/** The name in `name:hash`. */
function nameIn(id) {
  return id.slice(0, id.includes(':') ? id.indexOf(':') : undefined);
}

/**
 * Asks for a new list and sets it, if nobody has set another since this one was read.
 *
 * @param known `{acl, aversion}` as it was read
 * @param done called when it is set
 */
export function editAccess(client, path, known, done) {
  dialog('Edit ACL', (form, close) => {
    const entries = el('div', { class: 'entries' });
    const line = el('p', { class: 'problem', role: 'alert', hidden: true });
    const press = el('button', { type: 'submit', class: 'primary', id: 'access-set' }, 'Save');
    const lockout = lockoutChoice();
    const below = recursionChoice();
    const wider = new WiderAccessChoice(form, () => commands.refresh());
    const resource = () => wider.ifPermitted(target(path, { view: 'acl', version: known.aversion, ...lockout.options(), ...below.options() }));
    const request = () => ({
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify([...entries.children].map(readEntry)),
    });
    const commands = asCommands(() => {
      const { headers, body } = request();
      return [quorate('acl', path, lockout.word(), below.word(), wider.word(), ...[...entries.children].map(readEntry).map(asWord)),
        curl(client, 'PUT', resource(), { headers, body: new TextEncoder().encode(body) })];
    });
    keepCurrent(form, entries, commands);
    known.acl.forEach((entry) => entries.append(entryFields(client, entry)));
    put(form, [
      el('p', { class: 'quiet' }, 'Path: ', el('bdi', { class: 'mono' }, path)),
      entries,
      button('Add entry', () => entries.append(entryFields(client, { scheme: 'auth', id: '', perms: PERMS })), { id: 'access-add' }),
      el('p', { class: 'quiet' }, 'Create and delete apply to child znodes. If you remove your own admin permission, you cannot edit this ACL again.'),
      line, lockout.element, below.element, wider.element, commands,
      el('div', { class: 'dialog-foot' }, button('Cancel', close), press)]);
    commands.refresh();
    onSubmit(form, async () => {
      press.disabled = true;
      try {
        await hashed(entries);
        await client.write('PUT', resource(), request());
        close();
        notice(`Updated the ACL of ${path}`, 'good');
        done();
      } catch (failure) {
        lockout.offer(failure);
        below.offer(failure);
        line.hidden = false;
        line.textContent = failure.code === 'BADVERSION'
          ? 'Another client changed the ACL after it was loaded. Nothing was changed. Close this dialog and review the current ACL.'
          : wider.offer(failure);
      } finally {
        press.disabled = false;
      }
    });
  });
}

/** Whether the znodes below change too. It appears when a removed client would keep access to them. */
function recursionChoice() {
  const select = el('select', { id: 'recursive' },
    el('option', { value: '' }, 'Choose…'),
    el('option', { value: 'true' }, 'Restrict them too'),
    el('option', { value: 'false' }, 'Leave them as they are'));
  const element = el('label', { class: 'check', hidden: true }, el('span', {}, 'Znodes below'), select);
  return {
    element,
    offer: (failure) => { element.hidden &&= failure.code !== 'WIDERACCESS' || Boolean(failure.problem?.gains); },
    options: () => (select.value ? { recursive: select.value } : {}),
    word: () => ({ true: '--recursive', false: '--no-recursive' })[select.value],
  };
}

/** A check box for giving away the right to administer. It appears when a request was refused for that. */
export function lockoutChoice() {
  const box = el('input', { type: 'checkbox', id: 'allow-lockout' });
  const element = el('label', { class: 'check', hidden: true }, box, el('span', {}, 'Allow lockout: give up admin permission permanently'));
  return {
    element,
    offer: (failure) => { element.hidden &&= failure.code !== 'LOCKOUT'; },
    options: () => (box.checked ? { 'allow-lockout': true } : {}),
    word: () => box.checked && '--allow-lockout',
  };
}

/** Has `commands` follow what is typed, added and removed. */
export function keepCurrent(form, entries, commands) {
  form.addEventListener('input', commands.refresh);
  new MutationObserver(commands.refresh).observe(entries, { childList: true });
}

/** An entry as the command line takes it: `ip:10.0.0.0/8:read,create`. */
export function asWord({ scheme, id, perms }) {
  return `${scheme}:${id}:${perms.length === PERMS.length ? 'all' : perms.join(',')}`;
}

/** The fields of one entry. A password is hashed by the member as soon as it is typed. */
export function entryFields(client, { scheme, id, perms }) {
  const names = SCHEMES[scheme] ? Object.keys(SCHEMES) : [scheme, ...Object.keys(SCHEMES)];
  const isDigest = () => choice.value === 'digest';
  const who = el('input', { type: 'text', class: 'entry-id', value: scheme === 'digest' ? nameIn(id) : id, autocomplete: 'off', autocapitalize: 'off',
    spellcheck: 'false', 'aria-label': 'Identity' });
  const password = el('input', { type: 'password', class: 'entry-password', autocomplete: 'new-password', 'aria-label': 'Password' });
  const choice = el('select', { class: 'entry-scheme', 'aria-label': 'Scheme' },
    names.map((name) => el('option', { value: name, selected: name === scheme }, SCHEMES[name]?.[0] ?? name)));
  const adapt = () => {
    const example = SCHEMES[choice.value] ? SCHEMES[choice.value][1] : '';
    who.placeholder = example ?? '';
    who.hidden = example === undefined;
    password.hidden = !isDigest();
    password.placeholder = entry.dataset.digest ? 'new password (optional)' : 'password';
    if (who.hidden) {
      who.value = '';
    }
  };
  let known = '';
  /** Has what is typed hashed, unless it is already. */
  const hash = async () => {
    const [user, secret] = [nameOfEntry(entry), password.value];
    const typed = `${user}:${secret}`;
    if (isDigest() && user && secret && known !== typed) {
      const digest = await client.digest(user, secret);
      if (typed === `${nameOfEntry(entry)}:${password.value}`) {
        known = typed;
        entry.dataset.digest = digest;
        entry.dispatchEvent(new Event('input', { bubbles: true }));
      }
    }
  };
  const entry = el('fieldset', { class: 'entry', data: { name: who.value, ...(scheme === 'digest' && { digest: id }) } },
    el('div', { class: 'entry-who' }, choice, who, password),
    el('div', { class: 'entry-perms' }, PERMS.map((perm) =>
      el('label', { class: 'check' }, el('input', { type: 'checkbox', value: perm, checked: perms.includes(perm) }), el('span', {}, perm))),
    button('Remove', () => entry.remove(), { class: 'small' })));
  choice.addEventListener('change', adapt);
  // For the commands; who sets the list hears of a failure then.
  [who, password].forEach((field) => field.addEventListener('change', () => hash().catch(() => {})));
  entry.hash = hash;
  adapt();
  return entry;
}

/** Waits until the passwords of all entries are hashed; a name without one is refused. */
export async function hashed(entries) {
  for (const entry of entries.children) {
    await entry.hash();
    const { scheme, id } = readEntry(entry);
    if (scheme === 'digest' && id.endsWith(`:${NO_HASH}`)) {
      throw new Error(`${nameIn(id) || 'A digest entry'} requires a user name and a password.`);
    }
  }
}

/** Stands in commands until there is a hash. */
const NO_HASH = 'HASH';

/** Trims a typed name, but not a stored one, which would then be another identity. */
function nameOfEntry(entry) {
  const { value } = entry.querySelector('.entry-id');
  return value === entry.dataset.name ? value : value.trim();
}

/** What the fields of an entry say. */
export function readEntry(entry) {
  const scheme = entry.querySelector('.entry-scheme').value;
  const name = nameOfEntry(entry);
  const { digest } = entry.dataset;
  const id = scheme === 'world' ? 'anyone' : scheme !== 'digest' || name.includes(':') ? name
    // A hash is of the name, too.
    : digest && nameIn(digest) === name ? digest : `${name}:${NO_HASH}`;
  const perms = [...entry.querySelectorAll('input[type=checkbox]')].filter((box) => box.checked).map((box) => box.value);
  return { scheme, id, perms };
}
