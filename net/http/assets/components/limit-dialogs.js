// The dialogs that change an owner's limits, and fair share.
import { apiUrl, get, readItems, send } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { FieldError, parsePairs, words } from '../lib/fields.js';
import { confirmAction } from './dialog.js';
import { checkbox, field, input } from './form.js';
/** @import { LimitName, Limits } from '../lib/cluster.js' */
/** @import { Values } from './form.js' */

const UNLIMITED = 'unlimited';
const ACCOUNT = 'account:';
const GIB = 1024 ** 3;
const HOUR_MS = 3_600_000;

/** @type {[name: LimitName, label: string, unit: number][]} */
const FIELDS = [
  ['running', 'Running jobs', 1],
  ['queued', 'Queued jobs', 1],
  ['cpu_percent', 'CPU cores', 100],
  ['memory_bytes', 'Memory in GiB', GIB],
  ['priority', 'Highest priority', 1],
  ['stored_files_bytes', 'Stored files in GiB', GIB],
  ['default_memory_bytes', 'Default memory in GiB', GIB],
  ['default_timeout_ms', 'Default timeout in minutes', 60_000],
  ['max_timeout_ms', 'Longest timeout in minutes', 60_000],
  ['weight', 'Fair share weight', 1],
];
const SETTINGS = [...FIELDS.map(([name]) => name), 'fair_share', 'half_life_ms'];

/** @type {(value: number?, unit?: number) => string} */
const toText = (value, unit = 1) => (value === null ? UNLIMITED : String(Number((value / unit).toPrecision(9))));

/** @type {(row: Limits) => string} */
function ownResources({ own, resources }) {
  const counts = new Map(Object.entries(resources ?? {}));
  return own.filter((name) => !SETTINGS.includes(name))
    .map((name) => `${name}=${toText(counts.get(name) ?? null)}`).join(' ');
}

/** @type {(row?: Limits) => Values} The text of the fields. Limits that come from the defaults are empty. */
function ownValues(row) {
  return Object.fromEntries([
    ...FIELDS.map(([name, , unit]) => [name, row?.own.includes(name) ? toText(row[name], unit) : '']),
    ['resources', row ? ownResources(row) : ''],
  ]);
}

/**
 * The request has only the fields that were edited, so that rounding cannot change the others.
 * @type {(before: Values, after: Values) => object}
 */
function changes(before, after) {
  const lists = { unset: /** @type {string[]} */ ([]), unlimited: /** @type {string[]} */ ([]) };
  /** @type {(fieldName: string, name: string, text: string, unit: number) => [string, number][]} */
  function parse(fieldName, name, text, unit) {
    if (text === '' || text === UNLIMITED) {
      lists[text || 'unset'].push(name);
      return [];
    }
    if (!(unit === 1 ? /^\d+$/ : /^\d*\.?\d+$/).test(text)) {
      throw new FieldError(fieldName, `“${text}” is neither a ${unit === 1 ? 'whole ' : ''}number nor “${UNLIMITED}”`);
    }
    return [[name, Math.ceil(Number((Number(text) * unit).toPrecision(15)))]];
  }
  const numbers = FIELDS.filter(([name]) => after[name].trim() !== before[name])
    .flatMap(([name, , unit]) => parse(name, name, after[name].trim(), unit));
  const [old, wanted] = [before, after].map(({ resources }) =>
    new Map(Object.entries(parsePairs('resources', words(resources), 'resource', 'NAME=N'))));
  const resources = [...new Set([...old.keys(), ...wanted.keys()])].filter((name) => old.get(name) !== wanted.get(name))
    .flatMap((name) => parse('resources', name, wanted.get(name) ?? '', 1));
  return { ...Object.fromEntries(numbers), resources: Object.fromEntries(resources), ...lists };
}

/** The logins, their accounts, and the accounts that have jobs, recent use or limits. */
async function knownNames() {
  const names = new Set(['root']);
  for (const list of ['users', 'tokens']) {
    for await (const { name, account } of readItems([list])) names.add(name).add(account ?? name);
  }
  for await (const { key } of readItems(['limits'])) {
    if (key.startsWith(ACCOUNT)) names.add(key.slice(ACCOUNT.length));
  }
  return [...names];
}

/**
 * The director takes any name that is no login for a Unix account, so a typo would limit nobody.
 * @type {(name: string) => Promise<string>}
 */
async function ownerKey(name) {
  const { key } = await get(apiUrl(['limits', name])).catch((error) => {
    throw error.temporary ? error : new FieldError('owner', error.message);
  });
  if (key !== ACCOUNT + name) return key;
  const names = await knownNames();
  if (names.includes(name)) return key;
  const similar = names.find((known) => known.toLowerCase() === name.toLowerCase());
  const advice = similar ? `Did you mean “${similar}”?` : 'Check the spelling.';
  throw new FieldError('owner',
    `The cluster knows no owner “${name}”. ${advice} For a Unix account that has no jobs yet, write “${key}”.`);
}

/** @type {(defaults: Limits, row?: Limits) => void} Without `row`, the dialog asks for the owner. */
export function editLimits(defaults, row) {
  const isDefault = row?.key === defaults.key;
  const before = ownValues(row);
  /** @type {(name: LimitName, unit: number) => string} */
  const inherited = (name, unit) => (isDefault ? toText(name === 'weight' ? 1 : null) : toText(defaults[name], unit));
  confirmAction({
    title: row ? `Limits of ${isDefault ? 'every owner, by default' : row.owner}` : 'Set an owner’s limits',
    text: `${isDefault ? 'An empty field is no limit.' : `An empty field takes the default; “${UNLIMITED}” lifts it.`
    } Running jobs are not stopped.`,
    fields: [
      !row && field('Owner', input('owner', { required: true }), 'A user, token, Unix account or uid'),
      h('div', { class: 'fields' },
        FIELDS.map(([name, label, unit]) =>
          field(label, input(name, { value: before[name], placeholder: inherited(name, unit) }))),
        field('Resources', input('resources', { value: before.resources }), 'Such as gpu=2 licence=1')),
    ],
    label: 'Save limits',
    async submit(values) {
      const body = changes(before, values);
      const key = row?.key ?? await ownerKey(values.owner.trim());
      await send('PATCH', ['limits', key], body);
    },
  });
}

/** @param {Limits} defaults */
export function editFairShare({ key, fair_share: enabled, half_life_ms: halfLifeMs }) {
  const before = halfLifeMs ? toText(halfLifeMs, HOUR_MS) : '';
  confirmAction({
    title: 'Fair share',
    text: 'The owner with the least recent use for their weight goes first. Turning it off discards the recent use.',
    fields: [
      checkbox('Use fair share', { name: 'enabled', checked: enabled }),
      field('Half-life in hours', input('half_life_ms', { type: 'number', min: 0, step: 'any', value: before }),
        'After this time, past use counts half. Empty leaves it as it is.'),
    ],
    label: 'Save fair share',
    submit: ({ enabled: on, half_life_ms: hours }) => send('PATCH', ['limits', key], {
      fair_share: Boolean(on),
      half_life_ms: hours && hours !== before ? Math.round(Number(hours) * HOUR_MS) : undefined,
    }),
  });
}
