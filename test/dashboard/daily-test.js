// Daily work and administration. The tests share one secure cluster and one tab, and run in order.
// With DASHBOARD_PICTURES=1, each page is also saved in the lab's directory: on a desktop, dark and on a phone.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Driver } from './driver.js';
import { DESKTOP, PHONE, control, createToken, finish, lab, nextFrames, rows, submit, until, witan } from './lab.js';

const MARKUP = '<img src=x onerror=alert(1)><b>bold</b>';
const WORKER = '=1+1,"<b>x';
const PASSWORD = 'a password for the lab';
const DAY_MS = 86_400_000;

const ui = await Driver.open();
const { page, test } = ui;
const tokens = { admin: await createToken('boss', 'admin') };
const jobs = {};

/** @type {(path: string) => Promise<any>} */
const api = async (path) => (await page.request.get(`${lab.url}/v1/${path}`)).json();
/** @type {(list: string, name: string) => Promise<any>} */
const find = async (list, name) => (await api(list)).items.find((item) => item.name === name);
/** @type {(id: string) => Promise<unknown>} */
const ended = (id) => witan('job', 'wait', id).catch(() => {});

/** @type {(token: string, name: string) => Promise<void>} */
async function signIn(token, name) {
  await page.goto(`${lab.url}/#token=${token}`);
  await ui.see(name, '.account');
}

/** @type {(values: Record<string, string>) => Promise<void>} */
async function fill(values) {
  for (const [label, value] of Object.entries(values)) {
    if (['Role', 'Policy'].includes(label)) await ui.field(label).selectOption(value);
    else await ui.field(label).fill(value);
  }
}

/** @type {(button: string, values: Record<string, string>, confirmation: string) => Promise<void>} */
async function perform(button, values, confirmation) {
  await ui.click(button);
  await fill(values);
  await ui.confirm(confirmation);
}

/** @type {(label: string, text: string | RegExp) => Promise<void>} */
async function seeErrorAt(label, text) {
  await ui.see(text, `#${await ui.field(label).getAttribute('id')}-error`);
  await ui.focused(ui.field(label));
  assert.equal(await page.locator('[aria-invalid]').count(), 1);
}

/** @type {(name: string) => Promise<void>} Check the page as it is, and then dark on a phone. */
async function inspect(name) {
  const picture = (/** @type {string} */ variant) => process.env.DASHBOARD_PICTURES &&
    page.screenshot({ path: `${lab.base}/${variant}-${name}.png`, fullPage: true });
  assert.equal(await page.locator('main img, main b, dialog img, dialog b').count(), 0);
  await ui.checkAccessibility();
  await picture('desktop');
  await page.emulateMedia({ colorScheme: 'dark' });
  await picture('dark');
  await page.setViewportSize(PHONE);
  await ui.checkAccessibility(['color-contrast']);
  await picture('phone');
  await page.setViewportSize(DESKTOP);
  await page.emulateMedia({ colorScheme: 'light' });
}

/** @type {() => Promise<string>} Read the secret in the dialog, and close it. */
async function takeSecret() {
  const secret = await page.locator('dialog pre').textContent();
  await ui.confirm('Done');
  assert.ok(!(await page.content()).includes(secret));
  return secret;
}

await control('start', WORKER);
await test('an admin signs in', () => signIn(tokens.admin, 'boss'));
await api('load'); // workers start to measure

await test('a job file runs with its parameters, and errors are at their fields', async () => {
  const file = `[job]\nname = ${MARKUP}\nsecret = DB=db.txt\nshell = yes
run = echo \${word} \${count} $(cat $WITAN_SECRET_DB)
[parameter word]\nhelp = ${MARKUP}\n[parameter count]\ntype = number\ndefault = 3\n`;
  await ui.visit('/run');
  await ui.follow('A job file');
  await fill({ 'Job file': '[job]\nrnu = true' });
  await ui.click('Run job file');
  await seeErrorAt('Job file', /^Line 2: unknown key/);
  const choose = (/** @type {Buffer} */ buffer) =>
    ui.field('Choose a file').setInputFiles({ name: 'a.job', mimeType: 'text/plain', buffer });
  await choose(Buffer.from([0xff, 0xfe, 0x41]));
  await ui.see('not UTF-8', '#field-chooser-error');
  await choose(Buffer.from(file));
  await ui.see(MARKUP, '.field small');
  await ui.click('Run job file');
  await seeErrorAt('word (required)', /^This must be set \(.*\)$/);
  await fill({ 'word (required)': MARKUP, count: 'many' });
  await ui.click('Run job file');
  await seeErrorAt('count', 'must be a number');
  await inspect('job-file');
  await fill({ count: '' });
  await ui.click('Run job file');
  await seeErrorAt('Secret DB', 'needs this secret');
  await fill({ 'Secret DB': 'hidden' });
  await ui.click('Run job file');
  await ui.see(MARKUP, 'h1');
  await ui.refreshUntil('Succeeded');
  await ui.see(`${MARKUP} 3 hidden`, '.output');
}, /400/);

await test('a job has a number, is requeued, and links to each attempt’s output', async () => {
  jobs.retried = await submit('retried', 'echo try $WITAN_ATTEMPT; [ $WITAN_ATTEMPT = 1 ] && exit 3; exec sleep 600',
    '--retries', '1', '--backoff', '1ms', '--on', 'rack=odd');
  await until('the retry', async () => (await witan('logs', jobs.retried)).includes('try 2'));
  const { number } = await api(`jobs/${jobs.retried}`);
  await ui.visit(`/jobs/n${number}`);
  await ui.see(`n${number}`, '.facts');
  await perform('Requeue', {}, 'Requeue job');
  await until('the third attempt', async () => {
    await ui.setHidden(false);
    assert.deepEqual(await page.locator('tbody .badge').allTextContents(), ['Running', 'Aborted', 'Failed']);
    return true;
  });
  await ui.see(WORKER, 'tbody');
  await ui.follow('Output of attempt 1');
  await until('its output', async () => await page.locator('.output').textContent() === 'try 1\n');
  await inspect('attempts');
});

await test('a calendar entry runs now, but does not overlap', async () => {
  await witan('calendar', 'put', 'yearly', '--cron', '@yearly', '--no-overlap', '--', 'sleep', '600');
  await ui.visit('/calendar');
  await inspect('calendar');
  await ui.click('Run now: yearly');
  await ui.see('Attempt', '.facts');
  await ui.visit('/calendar/yearly');
  await ui.click('Run now: yearly');
  await ui.see('has not ended', '.toasts');
}, /409/);

await test('a user is added with the keyboard, changed, linked and removed', async () => {
  await ui.visit('/users');
  await ui.role('button', 'Add a user').press('Enter');
  await ui.focused(ui.field('Name'));
  for (const text of [MARKUP, 'Operator', PASSWORD]) {
    await page.keyboard.type(text);
    await page.keyboard.press('Tab');
  }
  await page.keyboard.type('another password\n');
  await seeErrorAt('Repeat the password', 'differ');
  await page.keyboard.press('Control+A');
  await page.keyboard.type(`${PASSWORD}\n`);
  await seeErrorAt('Name', /name/);
  await inspect('user-dialog');
  await page.keyboard.press('Control+A');
  await page.keyboard.type('ann\n');
  await ui.see('operator', 'tbody');
  await ui.focused(ui.role('button', 'Add a user'));
  await perform('Role of ann', { Role: 'admin' }, 'Change role');
  await perform('Password of ann', { Password: 'a new password', 'Repeat the password': 'a new password' },
    'Set password');
  const { request } = await page.context().browser().newContext({ ignoreHTTPSErrors: true });
  const login = await request.post(`${lab.url}/v1/login`, { data: { user: 'ann', password: 'a new password' } });
  assert.equal((await login.json()).role, 'admin');
  await perform('Link ann', { Account: 'carol' }, 'Link account');
  await ui.see('carol', 'tbody');
  await inspect('users');
  await perform('Unlink ann', {}, 'Unlink account');
  await ui.click('Remove ann');
  await ui.role('dialog').press('Escape');
  assert.equal((await find('users', 'ann')).account, null);
  await ui.click('Remove ann');
  await ui.click('Remove user');
  await ui.see('witan job cancel --user login:ann');
  await ui.confirm('Done');
  await ui.see('No users found');
}, /400/);

await test('a token’s secret is shown once, and works until it is revoked', async () => {
  await ui.visit('/tokens');
  for (const [name, role] of [['Mar1', 'operator'], ['reader', 'viewer'], ['gone', 'viewer']]) {
    await ui.click('Create a token');
    await fill({ Name: name, Role: role, 'Lifetime in days': '2' });
    await ui.click('Create token');
    await ui.see('cannot be shown again');
    if (name === 'gone') await inspect('secret');
    tokens[name] = await takeSecret();
  }
  assert.ok(Math.abs(Date.parse((await find('tokens', 'gone')).expires_at) - Date.now() - 2 * DAY_MS) < 600_000);
  const post = (/** @type {string} */ name, /** @type {string} */ path, /** @type {object} */ data) =>
    page.request.post(`${lab.url}/v1/${path}`, { headers: { Authorization: `Bearer ${tokens[name]}` }, data });
  jobs.operator = (await (await post('Mar1', 'jobs', { command: ['sleep', '0.1'] })).json()).id;
  assert.equal((await post('gone', 'jobs', { command: ['true'] })).status(), 403);
  await inspect('tokens');
  await perform('Revoke gone', {}, 'Revoke token');
  assert.equal((await post('gone', 'jobs', { command: ['true'] })).status(), 401);
});

await test('a group is added, edited and removed', async () => {
  await ui.visit('/groups');
  await perform('Add a group', { Name: 'odd', Workers: `w1=7\n${WORKER}`, Policy: 'fixed-priority' }, 'Add group');
  await ui.see(WORKER, 'tbody');
  await ui.click('Add a group');
  await fill({ Name: 'odd' });
  await ui.click('Add group');
  await seeErrorAt('Name', 'exists already');
  await inspect('group-dialog');
  await ui.click('Close');
  await perform('Edit odd', { 'Most running jobs': '5' }, 'Save group');
  await ui.see('0 / 5', 'tbody');
  const { members, policy } = await api('groups/odd');
  assert.deepEqual([members, policy], [[{ name: 'w1', priority: 7 }, { name: WORKER, priority: 6 }], 'fixed-priority']);
  await inspect('groups');
  await perform('Edit odd', { Workers: '', 'Worker labels': 'rack=odd' }, 'Save group');
  await ui.see('rack=odd', 'tbody');
  await perform('Remove odd', {}, 'Remove group');
  assert.equal(await find('groups', 'odd'), undefined);
});

await test('limits are set, lifted and removed, and other fields keep their exact values', async () => {
  await witan('limit', 'set', 'default', '--max-timeout', '100001s');
  await ui.visit('/limits');
  await perform('Edit the defaults', { 'Running jobs': '10', 'CPU cores': '1.1', Resources: 'gpu=2' }, 'Save limits');
  await ui.click('Edit fair share');
  await ui.field('Use fair share').check();
  await fill({ 'Half-life in hours': '12' });
  await ui.confirm('Save fair share');
  await ui.see('12h 0m', '.facts');
  await ui.click('Set limits');
  await fill({ Owner: 'Mar1', 'Running jobs': 'unlimited', 'Memory in GiB': 'lots', 'Fair share weight': '3' });
  await ui.click('Save limits');
  await seeErrorAt('Memory in GiB', 'neither a number');
  await inspect('limit-dialog');
  await fill({ 'Memory in GiB': '1.5', Resources: 'gpu=unlimited licence=1' });
  await ui.confirm('Save limits');
  await ui.see('0 B / 1.5 GiB', 'tbody');
  const inForce = async () => {
    const row = await api('limits/Mar1');
    return [row.running, row.cpu_percent, row.memory_bytes, row.max_timeout_ms, row.resources, row.weight];
  };
  assert.deepEqual(await inForce(), [null, 110, 1.5 * 1024 ** 3, 100_001_000, { licence: 1 }, 3]);
  await inspect('limits');
  await perform('Edit Mar1', { 'Running jobs': '', Resources: '' }, 'Save limits');
  assert.deepEqual(await inForce(), [10, 110, 1.5 * 1024 ** 3, 100_001_000, { gpu: 2 }, 3]);
  await perform('Remove Mar1', {}, 'Remove limits');
  assert.deepEqual((await api('limits/Mar1')).own, []);
});

await test('usage agrees with the CLI, and its CSV keeps text as text', async () => {
  await ended(jobs.operator);
  for (const [by, name] of [['owner', 'Mar1'], ['worker', WORKER]]) {
    await ui.visit(`/usage?by=${by}`);
    await ui.see(name, '.bars');
    const [download] = await Promise.all([page.waitForEvent('download'), ui.click('Download CSV')]);
    const text = readFileSync(await download.path(), 'utf8');
    assert.ok(text.startsWith('\ufeff') && text.includes(`\r\n"'${name.replaceAll('"', '""')}",`), text);
    const cells = (/** @type {string} */ csv) => csv.trim().split('\r\n')
      .map((line) => line.split(',').map((cell) => (/^[\d.]+$/.test(cell) ? Number(cell).toFixed(4) : cell)));
    assert.deepEqual(cells(text), cells((await witan('usage', '--by', by, '-o', 'csv')).replace(/\r?\n/g, '\r\n')));
  }
  await inspect('usage-worker');
  await ui.field('Owner').fill('Mar1');
  await ui.seeRows(1);
  await ui.field('Period').selectOption('Choose dates');
  await ui.field('Last day').fill('2020-01-01');
  await ui.see('No usage in this period');
});

await test('the chart has a point for each day, with simulated history', async () => {
  const { items: [today] } = await api('usage?by=day');
  const dayBefore = (/** @type {number} */ age) => new Date(Date.parse(today.day) - age * DAY_MS).toJSON().slice(0, 10);
  const earlier = [9, 8, 5, 4, 3, 1].map((age) => ({ ...today, day: dayBefore(age), run_ms: age * 36_000_000 }));
  await page.route(/v1\/usage/, (route) => route.fulfill({ json: { items: [...earlier, today], next_cursor: null } }));
  await ui.visit('/usage');
  await ui.seeRows(7);
  for (const [age, hours] of [[1, 10], [2, 0], [3, 30]]) {
    await page.locator('.chart').press('ArrowLeft');
    await ui.see(dayBefore(age), '.legend');
    assert.equal(await page.locator('.legend strong').textContent(), String(hours));
  }
  await inspect('usage-day');
  await page.unroute(/v1\/usage/);
});

await test('workers show their measured CPU and memory', async () => {
  await until('a measurement', async () => (await api('load')).items.every((row) => row.cpu_percent !== null));
  await ui.visit('/workers');
  await until('four figures', async () => await page.locator('tbody').getByText(/^\d+% in use$/).count() === 4);
  await inspect('workers');
  await ui.follow(WORKER);
  await until('two figures', async () => await page.locator('.facts').getByText(/^\d+% in use$/).count() === 2);
  await inspect('worker');
});

await test('an invite is created and revoked, and a node is revoked', async () => {
  await ui.visit('/invites');
  await ui.click('Create an invite');
  await fill({ Machines: '3', 'Certified labels': `tier=${MARKUP.replaceAll(' ', '')}` });
  await ui.click('Create invite');
  await seeErrorAt('Certified labels', /label/);
  await inspect('invite-dialog');
  await fill({ 'Certified labels': 'tier=gold' });
  await ui.click('Create invite');
  await control('join', 'invited', await takeSecret());
  await until('the invite’s use', async () => (await rows('members')).some(({ name }) => name === 'invited'));
  await ui.setHidden(false);
  await ui.see('1 of 3', 'tbody');
  await inspect('invites');
  const { id } = (await api('invites')).items.find((invite) => invite.certified_labels.tier === 'gold');
  await perform(`Revoke ${id}`, {}, 'Revoke invite');
  assert.ok((await api('invites')).items.every((invite) => invite.id !== id));
  await ui.follow('Revoke a node');
  await ui.click('Revoke s1');
  await ui.click('Revoke node');
  await ui.see('director', 'dialog [role="alert"]');
  await ui.click('Close');
  await inspect('nodes');
  await perform('Revoke invited', {}, 'Revoke node');
  assert.match(await witan('keys'), /revoked/i);
}, /400|409/);

for (const [name, role] of [['reader', 'viewer'], ['Mar1', 'operator']]) {
  await test(`the ${role} sees no administration, and no request is refused`, async () => {
    await signIn(tokens[name], name);
    assert.equal(await page.getByText('Administration').count(), 0);
    for (const path of ['/users', '/tokens', '/invites', '/groups', '/limits', '/workers']) {
      await ui.visit(path);
      await (/users|tokens|invites/.test(path) ? ui.see('Not permitted') : page.locator('tbody').waitFor());
      assert.deepEqual(await page.locator('main button').allTextContents(), []);
    }
    await ui.visit('/usage?by=owner');
    await ui.see('boss', '.bars');
    await ui.visit(`/jobs/${jobs.retried}`);
    await ui.see('Aborted', 'tbody');
    assert.equal(await page.getByRole('link', { name: 'Output of' }).count(), 0);
    await ui.visit('/calendar');
    const enabled = await ui.role('button', 'Run now: yearly').evaluateAll((all) => all.map((e) => !e.ariaDisabled));
    assert.deepEqual(enabled, role === 'viewer' ? [] : [false]);
  });
}

await test('a linked login manages the jobs of its account', async () => {
  const other = await createToken('twin', 'operator');
  for (const login of ['Mar1', 'twin']) await witan('user', 'link', login, 'dave');
  await signIn(other, 'twin');
  await ui.visit(`/jobs/${jobs.operator}`);
  await ui.role('link', 'Output of attempt 1').waitFor();
  await nextFrames(page);
  assert.equal(await page.getByText('The output is private').count(), 0);
});

await finish();
