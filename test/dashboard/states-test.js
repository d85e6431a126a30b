// Puts jobs, workers and the cluster into each of their states, and checks what the pages show and offer.
// A request that the cluster refuses fails the test, because Chromium logs it as an error.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { writeFileSync } from 'node:fs';
import { Driver } from './driver.js';
import { control, createToken, finish, lab, putService, rows, submit, until, witan } from './lab.js';

const ui = await Driver.open();
const { page, test } = ui;
const output = page.locator('.output');

/** @type {(name: string) => string} */
const gate = (name) => `until [ -e /run/gate-${name} ]; do sleep 0.2; done`;
/** @type {(name: string) => void} */
const openGate = (name) => writeFileSync(`/run/gate-${name}`, '');
/** @type {(path: string) => Promise<any>} */
const api = async (path) => (await page.request.get(`${lab.url}/v1/${path}`)).json();
/** @type {(path: string, data?: object) => Promise<any>} */
const post = async (path, data) =>
  (await page.request.post(`${lab.url}/v1/${path}`, { headers: { 'X-Witan-CSRF': '1' }, data })).json();
/** @type {(id: string, state: string) => Promise<string>} */
const reach = (id, state) => until(`${id} to be ${state}`, async () => (await api(`jobs/${id}`)).state === state && id);
/** @type {(text: string) => Promise<unknown>} */
const seeOutput = (text) => until(`the output ${text}`, async () => await output.textContent() === text);

/** @type {(name: string, role: string) => Promise<void>} */
async function signIn(name, role) {
  await page.goto(`${lab.url}/#token=${await createToken(name, role)}`);
  await ui.see(name, '.account');
}

/** @type {(expected: string[]) => Promise<unknown>} Wait until exactly these actions are enabled. */
function seeActions(expected) {
  const enabled = page.locator('main button:not(.quiet, [aria-disabled])').filter({ hasNotText: /^Download$/ });
  return until(`the actions ${expected}`, async () => {
    assert.deepEqual(await enabled.evaluateAll((all) => all.map((e) => e.ariaLabel ?? e.textContent)), expected);
    return true;
  });
}

/** @type {(name: string) => Promise<void>} Press a button, confirm if asked, and expect success. */
async function perform(name) {
  const isRequest = (/** @type {any} */ response) =>
    response.request().method() !== 'GET' || response.url().includes('/files?warnings');
  const responded = page.waitForResponse(isRequest);
  await ui.click(name);
  await Promise.race([responded, ui.role('dialog').waitFor().catch(() => {})]);
  if (await ui.role('dialog').count()) await page.locator('dialog .primary').click();
  assert.ok((await responded).ok(), name);
  await ui.role('dialog').waitFor({ state: 'detached' });
}

await signIn('root1', 'admin');

const SLEEP = 'exec sleep 600';
const STUBBORN = 'trap "" TERM; echo ready; sleep 600';
await putService('two', `[step one]\nrun = sleep 600\n[step two]\nrun = true\n`);
await putService('broken', '[step one]\nrun = false\n[step two]\nrun = true\n');
await putService('pair', '[step one]\nrun = sleep 600\n[step two]\nbeside = yes\nrun = sleep 600\n');
await putService('half', '[step one]\nrun = false\n[step two]\nbeside = yes\nrun = sleep 600\n');

/** @type {(script: string, ...flags: string[]) => Promise<string>} */
const job = (script, ...flags) => submit('state', script, ...flags);
/** @type {(name: string) => Promise<string>} */
const service = async (name) => (await post(`services/${name}/run`)).id;
/** @type {(id: string, from: string, action: string) => Promise<string>} */
async function act(id, from, action) {
  await witan('job', action, await reach(id, from));
  return id;
}
/** @type {(action: string) => Promise<string>} The job outlasts its SIGTERM. */
async function interrupted(action) {
  const { id } = await post('jobs', { command: ['sh', '-c', STUBBORN], kill_after_ms: 30_000 });
  await until('the trap', async () => (await witan('logs', id)).includes('ready'));
  return act(id, 'executing', action);
}
/** @type {(script: string, state: string, elementState: string) => Promise<string>} */
async function firstElement(script, state, elementState) {
  return reach(`${await reach(await job(script, '--array', '1-2'), state)}.1`, elementState);
}
const waiting = (/** @type {string[]} */ ...flags) => job('true', '--on', 'rack=none', ...flags);
const SKIPS = ['Skip step one', 'Skip step two'];

/** @type {[name: string, badge: string, create: () => Promise<string>, actions: string[]][]} */
const JOB_STATES = [
  ['pending', 'Pending', async () => job('true', '--after', await waiting()), ['Stop', 'Cancel']],
  ['scheduled', 'Scheduled', async () => job('false', '--retries', '1', '--backoff', '5m'), ['Stop', 'Cancel']],
  ['queued', 'Queued', waiting, ['Stop', 'Cancel']],
  ['stopped', 'Stopped', async () => act(await waiting(), 'queued', 'stop'), ['Resume', 'Cancel']],
  ['executing', 'Executing', () => service('two'), ['Stop', 'Requeue', 'Abort', 'Cancel', SKIPS[1]]],
  ['stopping', 'Stopping', async () => act(await service('two'), 'executing', 'stop'),
    ['Resume', 'Abort', 'Cancel', SKIPS[1]]],
  ['parallel steps', 'Executing', () => service('pair'), ['Stop', 'Abort', 'Cancel']],
  ['failing', 'Failing', () => service('half'), ['Abort', 'Cancel']],
  ['failed', 'Failed', () => service('broken'), ['Retry', 'Archive', ...SKIPS]],
  ['aborted', 'Aborted', async () => act(await job(SLEEP), 'executing', 'abort'), ['Retry', 'Archive']],
  ['kept', 'Succeeded', () => job('touch a', '--keep', '--download', 'a'),
    ['Download files', 'Delete files', 'Archive']],
  ['succeeded', 'Succeeded', () => job('true'), []],
  ['archived', 'Archived', async () => act(await job('false'), 'failed', 'archive'), []],
  ['cancelled before its start', 'Cancelled', async () => act(await waiting('--download', 'a'), 'queued', 'cancel'),
    ['Archive']],
  ['a running array', 'Executing', () => job(SLEEP, '--array', '1-2'), ['Stop', 'Cancel']],
  ['a stopped array', 'Stopped', async () => act(await waiting('--array', '1-2'), 'queued', 'stop'),
    ['Resume', 'Cancel']],
  ['a failed array', 'Failed', () => job('false', '--array', '1-2'), ['Retry', 'Archive']],
  ['a running element', 'Executing', () => firstElement(SLEEP, 'executing', 'executing'),
    ['Requeue', 'Abort', 'Cancel']],
  ['a failed element of a running array', 'Failed',
    () => firstElement(`[ $WITAN_INDEX = 2 ] && ${SLEEP}`, 'executing', 'failed'), ['Retry']],
  ['a failed element of an ended array', 'Failed', () => firstElement('false', 'failed', 'failed'), ['Retry']],
  ['aborting', 'Aborting', () => interrupted('abort'), ['Cancel']],
  ['cancelling', 'Cancelling', () => interrupted('cancel'), []],
];

await test('an expected start is marked if it is an estimate', async () => {
  const flags = ['--on', 'node=w1', '--exclusive', '--timeout', '1h'];
  const label = page.locator('dt', { hasText: 'Expected start' });
  await reach(await job(SLEEP, ...flags), 'executing');
  await ui.visit(`/jobs/${await job('true', ...flags)}`);
  await until('an exact start', async () => await label.textContent() === 'Expected start');
  await ui.visit(`/jobs/${await job('true', '--at', '2099-01-01T00:00:00Z')}`);
  await ui.see('Expected start (estimate)');
  await post('jobs/cancel?all=true');
});

for (const [name, badge, create, actions] of JOB_STATES) {
  await test(`${name}: each action that is offered works`, async () => {
    for (const action of actions.length > 0 ? actions : [null]) {
      await ui.visit(`/jobs/${await create()}`);
      await ui.refreshUntil(badge);
      await seeActions(actions);
      await ui.checkText();
      if (action) await perform(action);
      await post('jobs/cancel?all=true');
    }
  });
}

await test('a progress bar shows its last state, and terminal escapes are dropped', async () => {
  const script = `printf 'first\\r\\n1%%\\r20%%\\r\\033[3'; ${gate('bar')}
    printf '2m100%%\\033(B\\033[m\\r\\n\\033]8;;file:a\\033\\\\link\\033]8;;\\a\\n%3000s\\rlast\\n' x`;
  await ui.visit(`/jobs/${await reach(await job(script), 'executing')}`);
  await seeOutput('first\n20%');
  openGate('bar');
  await seeOutput('first\n100%\nlink\nlast\n');
});

await test('each attempt’s output can be read', async () => {
  const id = await job('echo try $WITAN_ATTEMPT; [ $WITAN_ATTEMPT = 2 ]', '--retries', '1', '--backoff', '1ms');
  await ui.visit(`/jobs/${await reach(id, 'done')}`);
  await seeOutput('Attempt 2try 2\n');
  await ui.field('Attempt').selectOption('Attempt 1');
  await seeOutput('try 1\n');
  const [download] = await Promise.all([page.waitForEvent('download'), ui.click('Download')]);
  assert.equal(readFileSync(await download.path(), 'utf8'), 'try 1\n');
});

await test('the calendar shows the result of the last run', async () => {
  await witan('calendar', 'put', 'often', '--cron', '* * * * * *', '--', 'false');
  await until('a run', async () => (await api('calendar/often')).last_job);
  await witan('calendar', 'pause', 'often');
  for (const path of ['/calendar', '/calendar/often']) {
    await ui.visit(path);
    await ui.see('Failed', 'main');
  }
  await ui.follow('Failed');
  await ui.seeState('Failed');
});

await test('an operator’s bulk action selects only that operator’s jobs', async () => {
  const other = await waiting();
  await signIn('operator1', 'operator');
  await post('jobs', { command: ['true'], constraints: ['rack=none'] });
  await ui.visit('/jobs?state=waiting');
  await perform('Cancel all matching');
  await ui.see(/^Cancelled 1 job$/);
  await ui.visit('/jobs?state=waiting&user=0');
  await seeActions([]);
  await reach(other, 'queued');
  await signIn('root2', 'admin');
});

let stranded = '';

await test('a worker shows its running jobs and its reservations', async () => {
  await control('add', 'big', { memory: '16G', labels: 'size=big' });
  stranded = await reach(await submit('long', SLEEP, '--on', 'size=big', '--memory', '4G'), 'executing');
  await witan('job', 'wait', await submit('short', 'true', '--on', 'size=big', '--array', '1-30'));
  await ui.visit('/workers/big');
  await ui.see('long', '[aria-label="Running jobs"]');
  await ui.see('short [30]', '[aria-label="Ended jobs"]');
  const filled = await page.locator('.usage', { hasText: '4 GiB / 16 GiB' }).locator('svg').evaluate((svg) =>
    svg.firstChild.getBoundingClientRect().width / svg.getBoundingClientRect().width);
  assert.equal(Math.round(100 * filled), 25);
});

await test('a drain warns of unfetched results', async () => {
  await witan('job', 'wait', await job('touch a', '--on', 'size=big', '--download', 'a'));
  await perform('Drain big');
  await ui.see('the only copy of 1 job result:', '.toasts');
  await perform('Enable big');
  await ui.refreshUntil('Connected');
});

await test('a worker offers the actions that fit its state', async () => {
  for (const [action, badge, actions] of [
    ['Drain big', 'Draining', ['Enable big', 'Disable']], ['Enable big', 'Connected', ['Drain big', 'Disable']],
    ['Disable', 'Disabled', ['Enable big']], ['Enable big', 'Connected', ['Drain big', 'Disable']],
  ]) {
    await perform(action);
    await ui.refreshUntil(badge);
    await seeActions(actions);
  }
  await control('kill', 'big');
  await ui.refreshUntil('Disconnected');
  await seeActions(['Drain big', 'Disable']);
  await perform('Drain big');
  await ui.visit(`/jobs/${stranded}`);
  await ui.refreshUntil('Unknown');
  await seeActions(['Cancel']);
  await perform('Cancel');
});

await test('a stopped worker is not failing, and its lost output is explained', async () => {
  await control('add', 'spare', { labels: 'size=spare' });
  const id = await job('echo a; false', '--on', 'size=spare', '--retries', '1', '--backoff', '1ms');
  await reach(id, 'failed');
  await control('stop', 'spare');
  await ui.visit('/workers?state=maintenance');
  await ui.follow('spare');
  await ui.seeState('Stopped');
  await perform('Remove');
  await ui.visit(`/jobs/${id}?attempt=1`);
  await ui.see('Output missing: ', '.output');
}, /404/);

const PAGES = ['/', '/jobs', `/jobs/${stranded}`, '/run', '/services', '/services/two', '/calendar',
  '/calendar/often', '/workers', '/workers/w1', '/members', '/audit', '/activity', '/director'];

/** @type {(problem: string) => Promise<void>} Ends on the director's page. */
async function seeOnEveryPage(problem) {
  for (const path of PAGES) {
    await page.goto(`${lab.url}/#${path}`);
    await ui.see(problem, '[role="alert"]');
    await ui.checkText();
  }
}

await test('a switch-over ends the pause for a stopped director', async () => {
  if ((await rows('status'))[0].director === 's1') await until('a standby', () => witan('director', 'switch-over'));
  const { director } = await until('another director', async () =>
    (await rows('status')).find((status) => status.director && status.director !== 's1'));
  await control('stop', director);
  await ui.visit('/director');
  await ui.refreshUntil('Held');
  await seeOnEveryPage('Scheduling is paused');
  await ui.see('witan director switch-over', '[role="alert"] code');
  await seeActions(['Switch over']);
  await perform('Switch over');
  await ui.refreshUntil(/coupled|over/i);
  await reach(await job('true'), 'done');
}, /503/);

await test('a scheduler that does not respond suggests a reload', async () => {
  await control('kill', 's1');
  await seeOnEveryPage('reload this page');
}, /ERR_|503/);

await finish();
