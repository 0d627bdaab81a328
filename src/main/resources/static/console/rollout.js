/** Synchronizes a subtree with a local folder, like `quorate plan` and `quorate apply`. */

import { asCommands, quorate } from './commands.js';
import { button, dialog, el, notice, put } from './dom.js';
import { asZnodes, droppedFiles, isHidden, selectedFiles } from './directory.js';
import { hasRecipeState, isInUse, pathsInUse } from './in-use.js';
import { lineage, nameOf, parentOf, rejectOuterSpaces, tidy, toHash } from './paths.js';
import { MAX_SHOWN, planOf, warningLines } from './planned.js';
import { currentSubtree, FOLDER_TYPE, reconcile, requireReadable } from './reconcile.js';
import { before, errorMessage, goBack, valueAt } from './restore.js';
import { MASKED, secretPaths } from './secrets.js';
import { commit, dryRun, guarded } from './transaction.js';
import { bytesOf } from './value.js';
import { WiderAccessChoice } from './wider-access.js';

/** Limit on the total size of changed values. No cluster accepts a larger transaction. */
const MAX_CHANGED_BYTES = 64 << 20;
const MAX_IGNORED_NAMES = 5;

/** Opens the dialog that selects a folder, shows the plan, and applies it in one transaction. */
export function rollOut(client, root) {
  dialog('Apply folder', (form, close) => {
    const to = el('input', { id: 'roll-to', type: 'text', value: root, autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false' });
    const folder = el('input', { id: 'roll-folder', type: 'file', webkitdirectory: true, 'aria-label': 'Folder' });
    const isDeleting = el('input', { id: 'roll-delete', type: 'checkbox' });
    const plan = el('div', { id: 'roll-plan', 'aria-live': 'polite' });
    const errorLine = el('p', { class: 'problem', role: 'alert', hidden: true });
    const submitButton = el('button', { type: 'submit', class: 'primary', id: 'roll-now', disabled: true }, 'Apply');
    const wider = new WiderAccessChoice(form, () => {
      errorLine.hidden = true;
      commands.refresh();
      updatePlan();
    });
    let found = null;
    let changes = [];
    let transaction = null;
    let requests = 0;
    const showError = (failure) => {
      errorLine.hidden = false;
      errorLine.textContent = errorMessage({ message: wider.offer(failure), outcome: failure.outcome });
    };
    /** Compares the folder with the current subtree. */
    const updatePlan = async () => {
      const request = ++requests;
      submitButton.disabled = true;
      if (found === null) {
        return;
      }
      plan.replaceChildren(el('p', { class: 'quiet' }, 'Comparing…'));
      try {
        rejectOuterSpaces(to.value);
        const compared = await compare(client, wider.checked('txn'), found, tidy(to.value), isDeleting.checked);
        if (request === requests) {
          ({ changes, transaction } = compared);
          plan.replaceChildren(...planSummary(compared));
          submitButton.disabled = changes.length === 0 || compared.rejection !== null;
          if (compared.rejection) {
            showError(compared.rejection);
          }
        }
      } catch (failure) {
        if (request === requests) {
          plan.replaceChildren();
          showError(failure);
        }
      }
    };
    const useFiles = async (files) => {
      errorLine.hidden = true;
      wider.withdraw();
      try {
        found = await files;
        await updatePlan();
      } catch (failure) {
        showError(failure);
      }
    };
    const commands = asCommands(() => ['plan', 'apply'].map((command) => quorate(command, 'FOLDER', tidy(to.value), isDeleting.checked && '--delete', wider.word())));
    folder.addEventListener('change', () => folder.files.length > 0 && useFiles(selectedFiles(folder)));
    const dropZone = el('div', { class: 'drop', on: {
      dragover: (event) => {
        event.preventDefault();
        dropZone.classList.add('over');
      },
      dragleave: () => dropZone.classList.remove('over'),
      drop: (event) => {
        event.preventDefault();
        dropZone.classList.remove('over');
        folder.value = '';
        useFiles(droppedFiles(event.dataTransfer));
      },
    } }, el('label', { for: 'roll-folder' }, 'Choose a folder, or drop it here'), folder);
    let debounceTimer = 0;
    to.addEventListener('input', () => {
      requests++;
      errorLine.hidden = true;
      submitButton.disabled = true;
      commands.refresh();
      clearTimeout(debounceTimer);
      debounceTimer = setTimeout(updatePlan, 300);
    });
    isDeleting.addEventListener('change', () => {
      errorLine.hidden = true;
      commands.refresh();
      updatePlan();
    });
    put(form, [
      el('p', { class: 'quiet' }, 'Each file becomes a znode with the same bytes. You can review the plan before applying it.'),
      dropZone,
      el('label', { class: 'field' }, el('span', {}, 'Target path'), to),
      el('label', { class: 'check' }, isDeleting, el('span', {}, 'Delete znodes that have no matching file, and the values of folders')),
      plan, errorLine, wider.element, commands,
      el('div', { class: 'dialog-foot' }, button('Cancel', close), submitButton)]);
    form.addEventListener('submit', async (event) => {
      event.preventDefault();
      if (submitButton.disabled) {
        return;
      }
      submitButton.disabled = true;
      errorLine.hidden = true;
      try {
        const zxid = await commit(client, wider.checked('txn'), transaction);
        close();
        showApplied(client, tidy(to.value), zxid, changes);
      } catch (failure) {
        showError(failure);
        await updatePlan();
      }
    });
  }).classList.add('wide');
}

/**
 * Computes the plan, `{changes, transaction, ignored, warnings, rejection}`. Each change has the `change`, `path` and `values` that
 * {@link planOf} takes, its `operation`, the `bytes` to write, and `current`, the znode that it expects to find.
 */
async function compare(client, route, found, root, isDeleting) {
  const existing = await currentSubtree(client, root);
  const { files, skipped, ignored, hidden } = asZnodes(found, root, existing.keys());
  const parents = new Set([root, ...[...files.keys()].map(parentOf)]);
  const folderType = (path) => (files.get(path) === null && !parents.has(path) ? FOLDER_TYPE : undefined);
  const changes = [];
  const warnings = hidden.length === 0 ? [] : [`Skipped hidden files: ${hidden.join(', ')}. “quorate apply --hidden” includes them, except .git*.`];
  let size = 0;
  for (const [path, file] of files) {
    const current = existing.get(path);
    const bytes = await bytesIn(file, path);
    // An empty file, which pull writes for a barrier's znode, does not clear a recipe's state.
    const keepsValue = !file || (bytes.length === 0 && current && hasRecipeState(current));
    const contentType = folderType(path);
    const operation = contentType && current && looksLikeEmptyFile(current) ? { set: path, contentType, data: '' }
      : await reconcile(client, { path, bytes: keepsValue ? null : bytes, contentType, inheritsAcl: true }, current, warnings);
    if (!operation) {
      continue;
    }
    size += bytes.length;
    if (size > MAX_CHANGED_BYTES) {
      throw new Error('The changes exceed 64 MB, which is too large for one transaction. Apply the subfolders one at a time.');
    }
    changes.push({ change: current ? 'set' : 'create', path, values: [current ? bytesOf(current) : null, bytes], bytes, current, operation });
  }
  if (isDeleting) {
    changes.push(...deletions({ files, skipped, folderType }, existing, root, warnings));
  }
  await maskSecrets(client, changes.slice(0, MAX_SHOWN));
  const operations = changes.map(({ operation }) => operation);
  return { changes, transaction: guarded(operations, existing), ignored, warnings, rejection: await dryRun(client, route, operations) };
}

function looksLikeEmptyFile(node) {
  return node.stat?.dataLength === 0 && !node.sequence && !isInUse(node) && node.contentType !== FOLDER_TYPE;
}

/** Puts the values of the changes to secret znodes, existing or new, behind a Reveal button. */
async function maskSecrets(client, changes) {
  const secret = await secretPaths(client, changes.filter(({ bytes, current }) => bytes?.length > 0 || current?.secret).map(({ path }) => path));
  for (const change of changes.filter(({ path }) => secret.has(path))) {
    const { path, bytes = null, current } = change;
    change.values = async (reveal) => (reveal ? [current ? await valueAt(client, path, undefined, true) : null, bytes] : [MASKED, MASKED]);
  }
}

async function bytesIn(file, path) {
  if (!file) {
    return new Uint8Array();
  }
  if (file.size > MAX_CHANGED_BYTES) {
    throw new Error(`The file for ${path} is too large for a znode: ${file.size.toLocaleString('en')} bytes.`);
  }
  try {
    return new Uint8Array(await file.arrayBuffer());
  } catch {
    throw new Error(`The file for ${path} is unreadable or changed after it was selected. Choose the folder again.`);
  }
}

/**
 * Returns the changes that empty the files that have become folders, and delete the znodes that have no file, children first.
 * `/zookeeper` is kept because every client needs it, and hidden znodes because no file could have written them.
 */
function deletions({ files, skipped, folderType }, existing, root, warnings) {
  const nodes = [...existing.values()];
  const inUse = pathsInUse(nodes);
  const formerFiles = nodes.filter((node) => node.path !== root && files.get(node.path) === null && node.stat?.dataLength > 0 && !isInUse(node));
  const withoutFile = nodes.filter(({ path }) => !files.has(path) && !lineage(path).some((ancestor) => skipped.has(ancestor)));
  const hidden = new Set(withoutFile.map(({ path }) => path).filter((path) => isHidden(nameOf(path))));
  const ancestorsOfHidden = new Set([...hidden].flatMap((path) => lineage(path)));
  const unmatched = withoutFile.filter(({ path }) => !ancestorsOfHidden.has(path) && !lineage(path).some((ancestor) => hidden.has(ancestor)));
  if (hidden.size > 0) {
    warnings.push(`Deleting keeps hidden znodes: ${[...hidden].join(', ')}.`);
  }
  const others = unmatched.filter(({ path }) => !inUse.has(path) && !/^\/zookeeper(\/|$)/.test(path));
  if (others.length + formerFiles.length > 0 && ![...files.values()].some(Boolean)) {
    // Guards against an unmounted volume or a failed checkout.
    throw new Error(`The folder has no files, so every znode below ${root} would be deleted. If that is intended, delete them in the tree instead.`);
  }
  unmatched.filter(({ path }) => inUse.has(path) && files.has(parentOf(path))).forEach(({ path }) =>
    warnings.push(`The queues, locks, barriers and ephemeral znodes at or below ${path} are kept. To remove them, delete it in the tree.`));
  const bytes = new Uint8Array();
  return [
    ...formerFiles.map((current) => (
      { change: 'set', path: current.path, values: [bytesOf(current), bytes], bytes, current,
        operation: { set: current.path, contentType: folderType(current.path), data: '' } })),
    ...others.reverse().map((current) => (
      { change: 'delete', path: current.path, values: [bytesOf(requireReadable(current)), null], current, operation: { delete: current.path } }))];
}

function planSummary({ changes, ignored, warnings }) {
  const count = (kind) => changes.filter(({ change }) => change === kind).length;
  return [
    el('p', { class: 'strong' }, changes.length === 0 ? 'No changes.'
      : `${count('create')} to create, ${count('set')} to change, ${count('delete')} to delete`),
    changes.length > 0 && planOf(changes, ['Current', 'File']),
    ...warningLines(warnings),
    count('delete') > 0 && el('p', { class: 'quiet' }, 'Browsers omit symbolic links and, unless the folder is dropped, empty folders. Their znodes are deleted too.'),
    ignored.length > 0 && el('p', { class: 'quiet', id: 'roll-left-out' },
      `${ignored.length} ${ignored.length === 1 ? 'editor or system file' : 'editor or system files'} ignored: ${
        ignored.slice(0, MAX_IGNORED_NAMES).join(', ')}${ignored.length > MAX_IGNORED_NAMES ? ' …' : ''}`),
  ].filter(Boolean);
}

/** Shows the result and offers a rollback. */
function showApplied(client, root, zxid, changes) {
  const previousZxid = before(zxid);
  notice(`Applied the folder to ${root}`, 'good');
  location.hash = toHash(root);
  dialog('Folder applied', (form, close) => put(form, [
    el('p', {}, `${changes.length.toLocaleString('en')} ${changes.length === 1 ? 'change' : 'changes'} applied to `, el('bdi', { class: 'mono strong' }, root),
      ' in one transaction, zxid ', el('code', {}, zxid), '.'),
    el('p', { class: 'quiet' }, 'A rollback restores only these znodes. To roll back later, save the command below.'),
    asCommands(() => [quorate('restore', root, '--at', previousZxid, '--changed-in', zxid)]),
    el('div', { class: 'dialog-foot' },
      // The first change of a cluster has no earlier state to restore.
      previousZxid !== '0x0' && button('Roll back…', () => {
        close();
        goBack(client, root, previousZxid, zxid);
      }, { id: 'roll-back' }),
      button('Close', close, { class: 'primary', autofocus: true }))]));
}
