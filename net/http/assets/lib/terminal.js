// Interprets the control characters in a job's output, as far as a log needs them.

/* eslint-disable no-control-regex */
// Control sequences such as colours, commands such as titles and links, and short escapes.
const ESCAPES = /\x1b(\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b\n]*(\x07|\x1b\\)|[ -/]+[0-~]|[0-Z\\^-~])/g;
const UNFINISHED_ESCAPE = /\x1b(\[[0-?]{0,64}|\][^\x07\x1b\n]{0,2048}\x1b?|[ -/]{0,2})$/;
const FIRST_COLUMN = /\x1b\[[01]?G/g;
/* eslint-enable no-control-regex */
const PIECES = /[\r\n]|[^\r\n]{1,256}/gu;

/** Decodes one stream, whose parts may end anywhere. */
export class TerminalDecoder {
  #unfinished = '';
  #returned = false;

  /**
   * Text after a carriage return replaces the current line, as a progress bar expects.
   * @param {string} part
   * @returns {Generator<{text: string, replacesLine: boolean}>}
   */
  *decode(part) {
    const all = this.#unfinished + part;
    const end = UNFINISHED_ESCAPE.exec(all)?.index ?? all.length;
    this.#unfinished = all.slice(end);
    for (const [text] of all.slice(0, end).replace(FIRST_COLUMN, '\r').replace(ESCAPES, '').matchAll(PIECES)) {
      if (text !== '\r') yield { text, replacesLine: this.#returned && text !== '\n' };
      this.#returned = text === '\r';
    }
  }
}
