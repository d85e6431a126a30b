// The forms that run a command or a job file.
import { checkbox, field, form, input, textarea } from '../components/form.js';
import { startJob } from '../components/job-actions.js';
import { jobFileForm } from '../components/job-file-form.js';
import { card, cardBody, emptyState, pageHeader, tabs } from '../components/layout.js';
import { toast } from '../components/toast.js';
import { h } from '../lib/dom.js';
import { parsePairs, words } from '../lib/fields.js';
import { mayRun } from '../lib/session.js';
import { upload, uploadFiles } from '../lib/upload.js';
/** @import { Values } from '../components/form.js' */
/** @import { Route } from '../lib/router.js' */

/** @type {(text: string, unit?: number) => number | string} */
const scaled = (text, unit = 1) => text && Math.round(Number(text) * unit);

/**
 * Omit the fields that were left empty. An object without fields counts as empty itself.
 * @param {object} fields
 */
function given(fields) {
  const entries = Object.entries(fields).filter(([, value]) => value !== '');
  return entries.length > 0 ? Object.fromEntries(entries) : '';
}

/** @param {Values} values */
async function submit(values) {
  const { files } = /** @type {HTMLInputElement} */ (document.getElementById('field-files'));
  await startJob(['jobs'], {
    command: ['sh', '-c', values.command],
    ...given({
      name: values.name,
      kind: values.kind.trim(),
      group: values.group,
      directory: values.directory,
      constraints: values.labels && words(values.labels),
      env: given(parsePairs('env', values.env.split('\n'), 'environment line', 'NAME=value')),
      array: given({ indexes: values.array.trim() }),
      each_line: values.lines,
      limits: given({ cpu_percent: scaled(values.cpu, 100), memory_bytes: scaled(values.memory, 1024 ** 3) }),
      resources: given({
        gpu: values.gpus,
        ...parsePairs('resources', words(values.resources), 'resource', 'NAME=N'),
      }),
      timeout_ms: scaled(values.minutes, 60_000),
      retries: scaled(values.retries),
      priority: scaled(values.priority),
      keep: 'keep' in values,
      download: values.download && words(values.download),
      upload_id: await uploadFiles(Array.from(files ?? []), (percent) => toast('info', `Uploaded ${percent}%`)),
      stdin_id: await upload(new Blob([values.stdin])),
    }) || {},
  });
}

function runForm() {
  return form({ label: 'Run job', submit },
    field('Command', textarea('command', { required: true, rows: 4 }),
      'Runs with sh -c, in a new directory with the uploaded files.'),
    h('div', { class: 'fields' },
      field('Name', input('name'), 'Optional'),
      field('Upload', input('files', { type: 'file', multiple: true }), 'Optional'),
      field('Result files', input('download'), 'Optional, such as out/ *.log'),
      field('Worker labels', input('labels'), 'Optional, such as disk=ssd')),
    h('details', {}, h('summary', {}, 'More options'), h('div', { class: 'stack' },
      h('div', { class: 'fields' },
        field('CPU cores', input('cpu', { type: 'number', min: 0.01, step: 0.01 })),
        field('Memory in GiB', input('memory', { type: 'number', min: 0.001, step: 'any' })),
        field('GPUs', input('gpus', { type: 'number', min: 0 })),
        field('Other resources', input('resources'), 'Such as licence=1'),
        field('Kind', input('kind'), 'Such as deployment or control'),
        field('Timeout in minutes', input('minutes', { type: 'number', min: 1 })),
        field('Retries', input('retries', { type: 'number', min: 0 })),
        field('Priority', input('priority', { type: 'number', min: 0 })),
        field('Group', input('group')),
        field('Directory', input('directory'), 'By default, a new empty one'),
        field('Array', input('array'), 'Values of $WITAN_INDEX, as 1-100 or 1,3,5')),
      field('Run for each line', textarea('lines'), 'One run per line, which it finds in $WITAN_LINE'),
      field('Standard input', textarea('stdin')),
      field('Environment', textarea('env'), 'One NAME=value per line'),
      checkbox('Do not archive automatically', { name: 'keep' }))));
}

/** @param {Route} route */
export function runPage({ query }) {
  const fromFile = query.from === 'file';
  return [
    pageHeader('Run a job', {}),
    mayRun() && tabs('Source', 'from', { 'A command': '', 'A job file': 'file' }),
    h('div', { class: 'narrow', key: fromFile }, card({}, mayRun()
      ? cardBody(fromFile ? jobFileForm() : runForm())
      : emptyState('Not permitted', 'Running a job needs the operator role.'))),
  ];
}
