/** The syntax check of the editors of znodes and keys. */

import { button } from './dom.js';
import { faultIn } from './syntax.js';

/** Stops the saving of malformed JSON or YAML, until the user confirms that exact text. */
export class SyntaxGuard {
  /** @type {string | null} */
  #accepted = null;

  /**
   * @param {HTMLTextAreaElement} area within the form that saves it
   * @param {string | null | false} language
   * @param {(message: string, confirmButton: HTMLElement) => void} showError
   * @return {Promise<boolean>} whether the text may be saved
   */
  async check(area, language, showError) {
    const text = area.value;
    const fault = language && text !== this.#accepted ? await faultIn(text, language) : null;
    if (!fault) {
      return true;
    }
    const { line, column, message } = fault;
    showError(`Invalid ${language.toUpperCase()}: line ${line}, column ${column}: ${message}. Nothing was written. `,
      button('Save anyway', () => {
        this.#accepted = text;
        area.form.requestSubmit();
      }, { id: 'save-anyway', class: 'small' }));
    const at = text.split('\n').slice(0, line - 1).join('\n').length + (line > 1 ? 1 : 0) + column - 1;
    area.focus();
    area.setSelectionRange(at, at + 1);
    return false;
  }
}
