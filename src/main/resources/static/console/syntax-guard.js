/** The syntax check of the editors of znodes and keys. */

import { button } from './dom.js';
import { faultIn } from './syntax.js';

/** Stops the saving of malformed JSON or YAML, until the user confirms that exact text. */
export class SyntaxGuard {
  /** @type {string | null} */
  #accepted = null;

  /**
   * @param {import('./code-editor.js').CodeEditor} area within the form that saves it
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
        area.closest('form').requestSubmit();
      }, { id: 'save-anyway', class: 'small' }));
    area.mark([fault]);
    area.goTo(line, column);
    return false;
  }
}
