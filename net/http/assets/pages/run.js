// The forms that run a command or a job file.
import { checkbox, field, form, input, select, textarea } from '../components/form.js';
import { startJob } from '../components/job-actions.js';
import { jobFileForm } from '../components/job-file-form.js';
import { card, cardBody, emptyState, loaded, pageHeader, tabs } from '../components/layout.js';
import { toast } from '../components/toast.js';
import { openapi } from '../lib/cluster.js';
import { h } from '../lib/dom.js';
import { FieldError, lines, parsePairs, words } from '../lib/fields.js';
import { attributeLabel } from '../lib/job.js';
import { mayRun } from '../lib/session.js';
import { upload, uploadFiles } from '../lib/upload.js';
/** @import { Values } from '../components/form.js' */
/** @import { Schema } from '../lib/cluster.js' */
/** @import { View } from '../lib/dom.js' */
/** @import { Route } from '../lib/router.js' */

/** @typedef {{path: string, view: View, parse: (text: string) => unknown}} Option `path` is as in `limits.processes` */

// runForm() lays these out itself, or offers another way to give them. Every other field of the API gets an option.
const NOT_OPTIONS = ['command', 'name', 'upload_id', 'download', 'constraints', 'resources', 'each_line', 'stdin_id',
  'each_row', 'each', 'steps', 'file', 'parameters', 'array.first', 'array.last', 'array.step'];

/** @type {[ending: string, label: string, scale: number][]} */
const UNITS = [
  ['timeout_ms', 'timeout in minutes', 60_000], ['_ms', ' in seconds', 1000],
  ['_bytes', ' in GiB', 1024 ** 3], ['_percent', ' cores', 100],
];

/** @type {(path: string, schema: Schema) => Omit<Option, 'path'>} */
function option(path, { type, format, description, enum: choices }) {
  const name = path.replace(/.*\./, '');
  const [ending, unit, scale] = UNITS.find(([text]) => name.endsWith(text)) ?? ['', '', 1];
  const label = attributeLabel(name.replace(ending, unit));
  const help = !unit && description.replaceAll('`', ''); // otherwise it speaks of the API's unit
  if (type === 'boolean') return { view: checkbox(description, { name: path }), parse: Boolean };
  if (type === 'array') return { view: field(label, textarea(path), `${help}. One per line`), parse: lines };
  if (type === 'object') {
    const view = field(label, textarea(path), `${help}. One NAME=value per line`);
    return { view, parse: (text) => parsePairs(path, text.split('\n'), 'line', 'NAME=value') };
  }
  if (type === 'integer') {
    const view = field(label, input(path, { type: 'number', min: 0, step: unit ? 'any' : 1 }), help);
    return { view, parse: (text) => Math.round(Number(text) * scale) };
  }
  if (format === 'date-time') {
    return { view: field(label, input(path, { type: 'datetime-local' }), help), parse: (text) => new Date(text) };
  }
  const control = choices ? select(path, ['', ...choices].map((choice) => [choice, choice || 'Default'])) : input(path);
  return { view: field(label, control, help), parse: (text) => text.trim() };
}

/** @type {(schemas: Record<string, Schema>, name: string, prefix?: string) => Option[]} */
function optionsOf(schemas, name, prefix = '') {
  return Object.entries(schemas[name].properties).flatMap(([key, schema]) => {
    const path = prefix + key;
    if (schema.$ref) return optionsOf(schemas, schema.$ref.replace(/.*\//, ''), `${path}.`);
    return NOT_OPTIONS.includes(path) ? [] : { path, ...option(path, schema) };
  });
}

/** @type {(fields: object) => Record<string, any>} Omit the fields that were left empty. */
const given = (fields) => Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== ''));

/** @type {(line: string) => {name: string, values: string[]}} */
function parseList(line) {
  const [[name, list]] = Object.entries(parsePairs('each', [line], 'line', 'NAME=A,B'));
  const values = list.split(',');
  if (values.includes('')) throw new FieldError('each', `The line “${line}” has an empty value`);
  return { name, values };
}

/** @type {(options: Option[], values: Values) => Promise<void>} */
async function submit(options, values) {
  const { files } = /** @type {HTMLInputElement} */ (document.getElementById('field-files'));
  const request = given({
    command: ['sh', '-c', values.command],
    name: values.name,
    constraints: values.constraints && words(values.constraints),
    each_line: values.each_line,
    each_row: values.each_row,
    each: values.each.trim() && lines(values.each).map(parseList),
    resources: given({ gpu: values.gpus, ...parsePairs('resources', words(values.resources), 'resource', 'NAME=N') }),
    download: words(values.download),
  });
  for (const { path, parse } of options.filter((each) => values[each.path]?.trim())) {
    const [outer, inner] = path.split('.');
    const value = parse(values[path]);
    request[outer] = inner ? { ...request[outer], [inner]: value } : value;
  }
  request.upload_id = await uploadFiles(Array.from(files ?? []), (percent) => toast('info', `Uploaded ${percent}%`));
  request.stdin_id = await upload(new Blob([values.stdin]));
  await startJob(['jobs'], given(request));
}

/** @param {{components: {schemas: Record<string, Schema>}}} api */
function runForm({ components }) {
  const options = optionsOf(components.schemas, 'JobRequest');
  return form({ label: 'Run job', submit: (values) => submit(options, values) },
    field('Command', textarea('command', { required: true, rows: 4 }),
      'Runs with sh -c, in a new directory with the uploaded files.'),
    h('div', { class: 'fields' },
      field('Name', input('name'), 'Optional'),
      field('Upload', input('files', { type: 'file', multiple: true }), 'Optional'),
      field('Result files', input('download'),
        'Such as out/ *.log. The job fails if it writes no match for one. Use ? for a space in a name'),
      field('Worker labels', input('constraints'), 'Optional, such as disk=ssd')),
    h('details', {}, h('summary', {}, 'More options'), h('div', { class: 'stack' },
      h('div', { class: 'fields' },
        field('GPUs', input('gpus', { type: 'number', min: 0 })),
        field('Other resources', input('resources'), 'Such as licence=1'),
        options.map(({ view }) => view)),
      field('Run for each line', textarea('each_line'), 'One run per line, which it finds in $WITAN_LINE'),
      field('Run for each row', textarea('each_row'),
        'A table with a header, such as cells pasted from a spreadsheet. A run finds its values in $COLUMN_name'),
      field('Run for each combination', textarea('each'), 'One NAME=A,B,C per line'),
      field('Standard input', textarea('stdin')))));
}

/** @param {Route} route */
export function runPage({ query }) {
  const fromFile = query.from === 'file';
  return [
    pageHeader('Run a job', {}),
    mayRun() && tabs('Source', 'from', { 'A command': '', 'A job file': 'file' }),
    h('div', { class: 'narrow', key: fromFile }, card({}, mayRun()
      ? cardBody(fromFile ? jobFileForm() : loaded(openapi(), runForm))
      : emptyState('Not permitted', 'Running a job needs the operator role.'))),
  ];
}
