// Turns the text of form fields into the values of a request.

/** An error that its form shows at the field of that name. */
export class FieldError extends Error {
  /**
   * @param {string} field
   * @param {string} message
   */
  constructor(field, message) {
    super(message);
    this.field = field;
  }
}

/** @type {(field: string, items: string[], what: string, shape: string) => Record<string, string>} */
export function parsePairs(field, items, what, shape) {
  return Object.fromEntries(items.filter((item) => item.trim()).map((item) => {
    const [, name, value] = /^\s*([^=\s]+)=(.*)$/.exec(item) ?? [];
    if (!name) throw new FieldError(field, `The ${what} “${item}” is not of the form ${shape}`);
    return [name, value];
  }));
}

/** @param {string} text */
export const words = (text) => text.split(/[\s,]+/).filter(Boolean);
/** @param {string} text */
export const lines = (text) => text.split('\n').map((line) => line.trim()).filter(Boolean);
