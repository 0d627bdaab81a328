/** The dialog that adds or edits the rules of one subtree or key prefix. */

import { curl } from '../client.js';
import { asCommands } from '../commands.js';
import { button, dialog, el, notice, put } from '../dom.js';
import { draftNote, dropDraft, fieldsOf, keepFields } from '../drafts.js';
import { attempt } from '../keys/editor.js';
import { rejectOuterSpaces, tidy } from '../paths.js';
import { faultIn } from '../syntax.js';
import { reportOf } from './report.js';
import { bodyOf, nameOf, putRules, resourceOf } from './requests.js';

const FORMATS = [['', 'any'], ['json', 'JSON'], ['yaml', 'YAML'], ['properties', 'properties']];
const PLAIN_TEXT = { autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false' };

/**
 * @typedef {import('./requests.js').Rule} Rule
 * @typedef {import('./requests.js').Scope} Scope
 */

/**
 * @param {string} text
 * @param {HTMLElement} input
 */
function field(text, input) {
  return el('label', { class: 'field' }, el('span', {}, text), input);
}

/**
 * Returns the form fields of one rule.
 *
 * @param {Partial<Rule>} rule
 * @param {() => void} onRemoved
 * @return {HTMLElement & {read: () => Rule}}
 */
function ruleFields(rule, onRemoved) {
  const match = el('input', { type: 'text', name: 'match', value: rule.match, placeholder: 'everything, or a glob such as **/*.yml', ...PLAIN_TEXT });
  const format = el('select', { name: 'format' }, FORMATS.map(([value, text]) => el('option', { value, selected: value === (rule.format ?? '') }, text)));
  const keepVersions = el('input', { type: 'text', name: 'keepVersions', inputmode: 'numeric', pattern: '\\d*', title: 'A whole number', placeholder: '0', value: rule.keepVersions || '' });
  const maxBytes = el('input', { type: 'text', name: 'maxBytes', placeholder: 'no limit, or a size such as 100MB', value: rule.maxBytes ?? '', ...PLAIN_TEXT });
  const maxCount = el('input', { type: 'text', name: 'maxCount', inputmode: 'numeric', pattern: '\\d{0,16}', title: 'A whole number', placeholder: 'no limit', value: rule.maxCount ?? '' });
  const maxKeptBytes = el('input', { type: 'text', name: 'maxKeptBytes', placeholder: 'the size quota', value: rule.maxKeptBytes ?? '', ...PLAIN_TEXT });
  const team = el('input', { type: 'text', name: 'team', placeholder: 'none, or a public name such as shop', value: rule.team ?? '', ...PLAIN_TEXT });
  const schema = el('textarea', { name: 'schema', rows: rule.schema ? '10' : '3', value: rule.schema, ...PLAIN_TEXT });
  const secret = el('input', { type: 'checkbox', name: 'secret', checked: rule.secret });
  const element = el('div', { class: 'rule-fields', role: 'group', 'aria-label': 'Rule' },
    el('div', { class: 'rule-row' }, field('Match', match), field('Format', format), field('Kept versions', keepVersions)),
    el('div', { class: 'rule-row' }, field('Size quota', maxBytes), field('Count quota', maxCount), field('Kept size limit', maxKeptBytes)),
    el('div', { class: 'rule-row' }, field('Team, for metrics and alerts', team)),
    field('JSON Schema (optional)', schema),
    el('div', { class: 'rule-foot' },
      el('label', { class: 'check' }, secret, el('span', {}, 'Secret: mask the values in listings, diffs and queries')),
      button('Remove', () => {
        element.remove();
        onRemoved();
      }, { class: 'small', 'aria-label': 'Remove this rule' })));
  element.read = () => ({
    match: (match.value === rule.match ? match.value : match.value.trim()) || undefined,
    format: format.value || undefined,
    schema: schema.value.trim() || undefined,
    secret: secret.checked,
    keepVersions: Number(keepVersions.value),
    maxBytes: maxBytes.value.trim() || undefined,
    maxCount: maxCount.value === '' ? undefined : Number(maxCount.value),
    maxKeptBytes: maxKeptBytes.value.trim() || undefined,
    team: team.value.trim() || undefined,
  });
  return element;
}

/**
 * @param {import('../client.js').Client} client
 * @param {import('./requests.js').RuleSet | null} existing null to add rules to another scope
 * @param {(scope: Scope, report: import('./requests.js').Report) => void} onSaved
 */
export function editRules(client, existing, onSaved) {
  dialog(existing ? 'Edit rules' : 'Add rules', (form, close) => {
    const kind = el('select', { id: 'rule-kind' },
      client.access.znodePerms.includes('admin') && el('option', { value: 'path' }, 'Znode subtree'),
      client.access.keyPerms.includes('admin') && el('option', { value: 'prefix' }, 'etcd key prefix'));
    const name = el('input', { id: 'rule-scope', type: 'text', required: true, ...PLAIN_TEXT });
    const list = el('div', { class: 'rule-list' });
    const report = el('div', { id: 'rule-report', 'aria-live': 'polite' });
    const errorLine = el('p', { class: 'problem', role: 'alert', hidden: true });
    const saveButton = el('button', { type: 'submit', class: 'primary', id: 'rule-save' }, 'Save');
    const scope = () => existing ?? (kind.value === 'path' ? { path: tidy(name.value) } : { prefix: name.value });
    const rules = () => [...list.children].map((fields) => fields.read());
    const commands = asCommands(() => [curl(client, 'PUT', resourceOf(scope()),
      { headers: { 'Content-Type': 'application/json' }, body: new TextEncoder().encode(bodyOf(rules())) })], true);
    // A draft outlasts Esc and a link in the report, but not a change of the rules that it is based on.
    const draftName = `rules ${existing ? resourceOf(existing) : 'of a new scope'}`;
    const stored = fieldsOf(draftName);
    const draft = stored?.version === existing?.version ? stored : null;
    const finish = () => {
      dropDraft(draftName);
      close();
    };
    const onChange = () => {
      keepFields(draftName, { version: existing?.version, kind: kind.value, name: name.value, rules: rules() });
      report.replaceChildren();
      commands.refresh();
    };
    const wellFormedRules = async () => {
      if (!existing && kind.value === 'path') {
        rejectOuterSpaces(name.value);
      } else if (!existing && name.value !== name.value.trim()) {
        throw new Error('The prefix starts or ends with a space. Remove it, or use the command line if it is part of the prefix.');
      }
      if (list.children.length === 0) {
        throw new Error('Add at least one rule. To remove all rules, close this dialog and use Delete.');
      }
      for (const [i, { schema }] of rules().entries()) {
        const fault = await faultIn(schema ?? '', 'json');
        if (fault) {
          throw new Error(`The schema of rule ${i + 1} is not JSON: line ${fault.line}, column ${fault.column}: ${fault.message}.`);
        }
      }
      return rules();
    };
    const checkButton = button('Check existing values', () => form.reportValidity() && attempt(checkButton, errorLine, async () =>
      report.replaceChildren(reportOf(await putRules(client, scope(), await wellFormedRules(), { dryRun: true })))), { id: 'rule-check' });
    if (draft) {
      kind.value = draft.kind;
      name.value = draft.name;
    }
    list.append(...(draft?.rules ?? existing?.rules ?? [{}]).map((rule) => ruleFields(rule, onChange)));
    put(form, [
      existing ? el('p', {}, el('bdi', { class: 'mono strong' }, nameOf(existing)))
        : el('div', { class: 'rule-row scope' }, field('Applies to', kind), field('Path or prefix', name)),
      draft && draftNote('rule-draft'),
      list,
      el('p', {}, button('Add another rule', () => list.append(ruleFields({}, onChange)), { id: 'rule-more', class: 'small' })),
      report, errorLine, commands,
      el('div', { class: 'dialog-foot' }, checkButton, el('span', { class: 'grow' }), button('Cancel', finish), saveButton)]);
    form.addEventListener('input', onChange);
    report.addEventListener('click', (event) => event.target.closest('a') && close());
    form.addEventListener('submit', (event) => {
      event.preventDefault();
      attempt(saveButton, errorLine, async () => {
        const [target, desired] = [scope(), await wellFormedRules()];
        const existingValues = await putRules(client, target, desired);
        finish();
        notice(`Saved the rules of ${nameOf(target)}`, 'good');
        onSaved(target, existingValues);
      });
    });
  }).classList.add('wide');
}
