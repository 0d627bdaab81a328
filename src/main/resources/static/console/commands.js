/** What the page does, written for a shell: by curl, and by the program's own command line. */

import { quoted } from './client.js';
import { button, copy, el } from './dom.js';

/** A word as a shell reads it. */
function asWord(given) {
  const text = String(given);
  return /^[\w@%+=:,./-]+$/.test(text) ? text : quoted(text);
}

/** `quorate set /a 'two words'` */
export function quorate(...words) {
  return ['quorate', ...words.filter((word) => word !== undefined && word !== null && word !== false)].map(asWord).join(' ');
}

/**
 * Like {@link quorate}, for operands that the user has typed: one that begins with a hyphen follows `--`, and a value `-`, which
 * names standard input, is piped.
 *
 * @param {string} command
 * @param {(string | undefined)[]} operands
 * @param {(string | false | null | undefined)[]} [options]
 * @return {string}
 */
export function withOperands(command, operands, options = []) {
  if (operands.at(-1) === '-') {
    return `printf %s - | ${quorate(command, ...operands, ...options)}`;
  }
  return operands.some((operand) => operand?.startsWith('-'))
    ? quorate(command, ...options, '--', ...operands) : quorate(command, ...operands, ...options);
}

/**
 * The commands for what a form is about to do, which change with what is typed.
 *
 * @param commands returns lines
 * @param isLazy whether they are made only while they can be seen: where a value may be large
 * @return an element with a function `refresh`
 */
export function asCommands(commands, isLazy = false) {
  const lines = el('div', { class: 'command-lines' });
  const element = el('details', { class: 'as-curl' }, el('summary', {}, 'Equivalent commands'), lines);
  element.refresh = () => (isLazy && !element.open) || lines.replaceChildren(...commands().map((line) =>
    el('div', { class: 'command-line' },
      el('code', { class: 'preview', tabindex: '0' }, line),
      button('Copy', () => copy(line), { class: 'small', 'aria-label': `Copy ${line.split(' ')[0]}` }))));
  element.addEventListener('toggle', element.refresh);
  element.refresh();
  return element;
}
