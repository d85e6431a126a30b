// The form that runs a job file. The scheduler parses the file; this only finds the inputs that it needs.
import { h } from '../lib/dom.js';
import { FieldError } from '../lib/fields.js';
import { redraw, retain } from '../lib/render.js';
import { field, form, input, setFieldError, textarea } from './form.js';
import { startJob } from './job-actions.js';
/** @import { ApiError } from '../lib/api.js' */
/** @import { Values } from './form.js' */
/** @typedef {{parameters: Map<string, Map<string, string>>, secrets: Set<string>}} Inputs */

const FILE_BYTES_MAX = 1024 * 1024;
const EXAMPLE = '[job]\nrun = echo ${word}\n\n[parameter word]\ndefault = hello';

/** @type {(text: string) => Inputs} */
function findInputs(text) {
  /** @type {Inputs} */
  const inputs = { parameters: new Map(), secrets: new Set() };
  let keys = new Map();
  for (const line of text.split('\n').map((raw) => raw.trim())) {
    const parameter = /^\[\s*parameter\s+(\w+)\s*\]/.exec(line)?.[1];
    const [, key, value] = /^(\w+)\s*[=:]\s*(.*)$/.exec(line) ?? [];
    const secret = key === 'secret' && /^["']?(\w+)=/.exec(value)?.[1];
    if (line.startsWith('[')) keys = new Map();
    if (parameter) inputs.parameters.set(parameter, keys);
    if (secret) inputs.secrets.add(secret);
    if (key) keys.set(key, value);
  }
  return inputs;
}

/**
 * The API blames `file` for a parameter's value too, and advises the CLI's flag.
 * @type {(error: ApiError, inputs: Inputs) => Error}
 */
function locate(error, { parameters }) {
  const secret = error.field === 'secrets' && /needs the secret (\w+)/.exec(error.message)?.[1];
  if (secret) return new FieldError(`secret-${secret}`, 'The job file needs this secret');
  if (error.field !== 'file') return error;
  const [, name, problem] = /^(?:file: )?(\w+) (must be .*?)(?:: --set .*)?$/s.exec(error.message) ?? [];
  if (parameters.has(name)) return new FieldError(`parameter-${name}`, `This ${problem}`);
  return new FieldError('file', error.message.replace(/^file:(\d+):/, 'Line $1:').replace(/^file: /, ''));
}

/** @param {File} file */
async function readText(file) {
  if (file.size > FILE_BYTES_MAX) throw new Error('it is larger than 1 MiB');
  const bytes = await file.arrayBuffer();
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    throw new Error('it is not UTF-8 text');
  }
}

export function jobFileForm() {
  const state = retain('job file', () => ({ inputs: findInputs('') }));
  const editor = () => /** @type {HTMLTextAreaElement} */ (document.getElementById('field-file'));
  function edited() {
    state.inputs = findInputs(editor().value);
    redraw();
  }
  /** @param {{target: HTMLInputElement}} event */
  async function chosen({ target }) {
    const file = target.files?.[0];
    try {
      if (file) editor().value = await readText(file);
      setFieldError('chooser', '');
      setFieldError('file', '');
    } catch (error) {
      setFieldError('chooser', `Cannot read ${file?.name}: ${/** @type {Error} */ (error).message}`);
      target.value = '';
    }
    edited();
  }
  /** @param {Values} values */
  async function submit(values) {
    /** @type {(prefix: string) => Values} */
    const filled = (prefix) => Object.fromEntries(Object.entries(values)
      .filter(([name, value]) => name.startsWith(prefix) && value !== '')
      .map(([name, value]) => [name.slice(prefix.length), value]));
    await startJob(['jobs'], { file: values.file, parameters: filled('parameter-'), secrets: filled('secret-') })
      .catch((error) => { throw locate(error, state.inputs); });
  }
  const { parameters, secrets } = state.inputs;
  return form({ label: 'Run job file', submit },
    field('Choose a file', input('chooser', { type: 'file', onchange: chosen }), 'Or paste its text below'),
    field('Job file', textarea('file', { required: true, rows: 12, placeholder: EXAMPLE, oninput: edited })),
    parameters.size > 0 && h('div', { class: 'fields' }, [...parameters].map(([name, keys]) => field(
      keys.has('default') ? name : `${name} (required)`,
      input(`parameter-${name}`, { placeholder: keys.get('default') }),
      [keys.get('help'), keys.has('allowed') && `One of ${keys.get('allowed')}`].filter(Boolean).join('. ')))),
    [...secrets].map((name) => field(`Secret ${name}`, textarea(`secret-${name}`, { rows: 1 }),
      'Its contents. The scheduler cannot read the file that the job file names.')));
}
