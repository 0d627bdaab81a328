/** The text editor for the values of znodes and keys: Ace, with highlighting, line numbers, indentation and marked errors. */

import { el } from './dom.js';

const ACE_URL = new URL('../webjars/ace-builds/', import.meta.url);
const MIN_LINES = 6;
const MAX_LINES = 24;
/** Highlighted languages besides JSON and YAML, which `languageOf` detects. */
const OTHER_LANGUAGES = /[./+](properties|xml|toml)$/i;
/** These open Ace's own dialogs, which have no use here. */
const UNUSED_COMMANDS = ['showSettingsMenu', 'openCommandPalette', 'openCommandPallete', 'modeSelect', 'gotoline'];

/** @type {Promise<object | null> | null} */
let loading = null;

/** Resolves to null while the member is unreachable; the next editor tries again. */
function loadAce() {
  const load = (element) => new Promise((resolve, reject) => document.head.append(Object.assign(element, { onload: resolve, onerror: reject })));
  loading ??= Promise.all([
    load(el('link', { rel: 'stylesheet', href: new URL('css/ace.css', ACE_URL) })),
    load(el('script', { src: new URL('src-min-noconflict/ace.js', ACE_URL) })),
  ]).then(() => {
    window.ace.config.set('useStrictCSP', true); // no inline style sheets
    window.ace.config.set('basePath', new URL('src-min-noconflict', ACE_URL).href);
    return window.ace;
  }, () => {
    loading = null;
    return null;
  });
  return loading;
}

/**
 * Has the `value`, `focus()`, `select()` and `input` event of a text area. It is one until Ace has loaded, so that no keystroke
 * is lost. It stays one on a touch screen, where only a native field has the system's selection handles.
 */
export class CodeEditor extends HTMLElement {
  #area = el('textarea', { 'aria-label': 'Value', spellcheck: 'false', autocapitalize: 'off' });
  #ace = null;
  #language = 'text';
  /** @type {{line?: number, message: string}[]} */
  #errors = [];
  /** True while an `input` event is queued, and while the value is being set. */
  #isQuiet = false;

  /** @param {string} id */
  constructor(id) {
    super();
    this.id = id;
    this.className = 'draft';
    this.append(this.#area);
    if (!matchMedia('(pointer: coarse)').matches) {
      loadAce().then((ace) => ace && this.#upgrade(ace));
    }
  }

  /** @return {string} with `\n` line ends */
  get value() {
    return this.#ace?.getValue() ?? this.#area.value;
  }

  set value(text) {
    this.#area.value = text;
    this.#area.rows = Math.min(MAX_LINES, Math.max(MIN_LINES, text.split('\n').length + 1));
    this.#area.setSelectionRange(0, 0);
    const wasQuiet = this.#isQuiet;
    this.#isQuiet = true;
    this.#ace?.session.setValue(this.#area.value);
    this.#isQuiet = wasQuiet;
    this.#configure();
  }

  /** @param {boolean} isReadOnly */
  set readOnly(isReadOnly) {
    this.#area.readOnly = isReadOnly;
    this.#ace?.setReadOnly(isReadOnly);
  }

  focus() {
    (this.#ace ?? this.#area).focus();
  }

  select() {
    this.#ace ? this.#ace.selectAll() : this.#area.select();
  }

  /**
   * @param {string | null | false} language the result of `languageOf`
   * @param {string[]} names the value's name and media type, whose suffixes identify other languages
   */
  highlight(language, ...names) {
    const detected = language || names.map((name) => name.split(';')[0].match(OTHER_LANGUAGES)?.[1].toLowerCase()).find(Boolean) || 'text';
    if (detected !== this.#language) {
      this.#language = detected;
      this.#configure();
    }
  }

  /**
   * Marks the lines of errors until the text changes.
   *
   * @param {{line?: number, message: string}[]} errors with 1-based lines
   */
  mark(errors) {
    this.#errors = errors.filter(({ line }) => line);
    if (!this.#ace) {
      return;
    }
    const { session } = this.#ace;
    Object.values(session.getMarkers()).filter(({ clazz }) => clazz === 'invalid-line').forEach(({ id }) => session.removeMarker(id));
    this.#errors.forEach(({ line }) => session.addMarker(new window.ace.Range(line - 1, 0, line - 1, Infinity), 'invalid-line', 'fullLine'));
    session.setAnnotations(this.#errors.map(({ line, message }) => ({ row: line - 1, type: 'error', text: message })));
  }

  /**
   * Focuses the editor and moves the cursor.
   *
   * @param {number} line 1-based
   * @param {number} column 1-based
   */
  goTo(line, column = 1) {
    this.focus();
    if (this.#ace) {
      this.#ace.gotoLine(line, column - 1, false);
    } else {
      const index = this.value.split('\n', line - 1).reduce((sum, text) => sum + text.length + 1, column - 1);
      this.#area.setSelectionRange(index, index);
    }
  }

  #upgrade(ace) {
    const { value, selectionStart, selectionEnd } = this.#area;
    const hadFocus = document.activeElement === this.#area;
    const container = el('div');
    this.replaceChildren(container, el('p', { class: 'quiet keyboard-hint' }, 'Tab indents. To leave the text, press Esc, then Tab.'));
    // Unlike ace.edit(), this registers no listener on the window, so a removed editor is garbage collected.
    const editor = new ace.Editor(new ace.VirtualRenderer(container, { cssClass: 'ace-console' }), ace.createEditSession(value), {
      minLines: MIN_LINES, maxLines: MAX_LINES, wrap: true, tabSize: 2, newLineMode: 'unix', useWorker: false, behavioursEnabled: false,
      readOnly: this.#area.readOnly, showPrintMargin: false, showFoldWidgets: false, highlightActiveLine: false, enableKeyboardAccessibility: true, textInputAriaLabel: 'Value',
    });
    editor.commands.removeCommands(UNUSED_COMMANDS);
    const [start, end] = [selectionStart, selectionEnd].map((index) => editor.session.doc.indexToPosition(index));
    editor.selection.setRange({ start, end });
    // Ace's hidden text area sends `input` for some changes only.
    container.addEventListener('input', (event) => event.stopPropagation());
    editor.on('change', () => this.#changed());
    this.#ace = editor;
    this.#configure();
    this.mark(this.#errors);
    if (hadFocus) {
      editor.focus();
    }
  }

  #configure() {
    this.#ace?.setOptions({ mode: `ace/mode/${this.#language}`, useSoftTabs: this.#language === 'yaml' || !/^\t/m.test(this.value) });
  }

  /** Sends one `input` event for an edit that consists of several changes. */
  #changed() {
    this.mark([]);
    if (!this.#isQuiet) {
      this.#isQuiet = true;
      queueMicrotask(() => {
        this.#isQuiet = false;
        this.dispatchEvent(new Event('input', { bubbles: true }));
      });
    }
  }
}

customElements.define('code-editor', CodeEditor);
