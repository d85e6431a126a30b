// The dashboard's end-to-end tests. They share one cluster and one tab, and run in order.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { Driver } from './driver.js';
import {
  DESKTOP, PHONE, control, createToken, finish, lab, nextFrames, putService, rows, submit, until, witan,
  witanWithInput,
} from './lab.js';

const PASSWORD = 'a password for the lab';
const MARKUP = '<img src=x onerror=alert(1)><b>bold</b>';

const ui = await Driver.open();
const { page, test } = ui;
const jobs = {};

// A job waits at a gate until the test opens it.
const gate = (name) => `until [ -e /run/gate-${name} ]; do sleep 0.1; done`;
const openGate = (name) => writeFileSync(`/run/gate-${name}`, '');
const output = page.locator('.output');
const selection = () => page.evaluate(() => getSelection().toString());
const currentJob = () => /jobs\/([\w-]+)/.exec(page.url())[1];

async function signIn(password) {
  await ui.field('User name').fill('ops');
  await ui.field('Password').fill(password);
  await page.keyboard.press('Enter');
}

await test('a password signs in and leads to the linked page', async () => {
  await until('a user', () =>
    witanWithInput(PASSWORD, 'user', 'add', 'ops', '--role', 'admin', '--password-stdin').then(() => true));
  await ui.visit('/jobs');
  await signIn('not the password');
  await ui.role('alert').waitFor();
  await ui.checkAccessibility();
  await signIn(PASSWORD);
  await ui.see('No jobs yet');
  assert.equal(await page.evaluate(() => document.cookie), '');
}, /401/);

await test('empty and missing things are explained', async () => {
  for (const [path, text] of [['/services', 'witan service put'], ['/calendar', 'witan calendar put'],
    ['/jobs/ffffffff', 'Not found'], ['/workers/nobody', 'Not found'], ['/%zz/%zz', 'Page not found']]) {
    await ui.visit(path);
    await ui.see(text);
  }
}, /404/);

await test('the form runs a command once, and markup stays text', async () => {
  await ui.visit('/');
  await ui.follow('Run a job');
  await ui.field('Command').fill('echo "$TEXT"; printf "\\033[31mproblem\\033[0m\\n" >&2');
  await ui.field('Name').fill(MARKUP);
  await page.getByText('More options').click();
  await ui.field('Environment').fill('TEXT');
  await ui.click('Run job');
  await ui.see('not of the form NAME=value');
  await ui.field('Environment').fill(`TEXT=${MARKUP}`);
  await page.route('**/v1/jobs', (route) => route.fetch().then(() => route.abort()), { times: 1 });
  await ui.click('Run job');
  await ui.see('does not respond');
  await ui.click('Run job');
  await ui.refreshUntil('Succeeded');
  await ui.see(MARKUP, 'h1');
  await ui.see(MARKUP, '.output');
  assert.equal(await page.locator('main img, main b').count(), 0);
  assert.equal((await rows('jobs', '--all')).length, 1);
  await ui.field('Stream').selectOption('stderr');
  await until('only stderr', async () => await output.textContent() === 'problem\n');
}, /ERR_FAILED/);

await test('output keeps the reader’s place, and a hidden tab pauses and resumes', async () => {
  await ui.visit(`/jobs/${await submit('chatty',
    `seq 200; ${gate('a')}; echo second; ${gate('b')}; echo third; ${gate('c')}; seq 300000`)}`);
  await ui.refreshUntil('Executing');
  await ui.see('200', '.output');
  await output.evaluate((element) => {
    const text = element.querySelector('.stdout').firstChild;
    getSelection().setBaseAndExtent(text, 0, text, 3);
    element.scrollTop = 40;
  });
  openGate('a');
  await ui.see('second', '.output');
  assert.equal(await output.evaluate((element) => element.scrollTop), 40);
  assert.equal(await selection(), '1\n2');

  await ui.setHidden(true);
  await until('all requests to end', () => ui.requests.size === 0);
  openGate('b');
  await assert.rejects(page.waitForRequest(/v1/, { timeout: 2200 }));
  await ui.setHidden(false);
  await ui.see('third', '.output');
  const numbers = Array.from({ length: 200 }, (_, index) => index + 1).join('\n');
  assert.equal(await output.textContent(), `${numbers}\nsecond\nthird\n`);
});

await test('output is bounded, and the download is complete', async () => {
  openGate('c');
  await until('the stream to end', async () => await page.getByText('Streaming').count() === 0);
  assert.equal(await selection(), '1\n2');
  await ui.click('Jump to end');
  await until('the last line', () => output.evaluate((element) => element.textContent.endsWith('300000\n')));
  await ui.see('Earlier output is not shown');
  assert.ok((await output.textContent()).split('\n').length <= 2001);
  assert.ok(await output.evaluate((e) => e.scrollHeight - e.scrollTop - e.clientHeight < 8));
  const [download] = await Promise.all([page.waitForEvent('download'), ui.click('Download')]);
  assert.equal(readFileSync(await download.path(), 'utf8').trim().split('\n').length, 300_202);
});

await test('abort, retry, cancel and archive', async () => {
  await ui.visit(`/jobs/${await submit('sleeper', 'echo try $WITAN_ATTEMPT; sleep 600')}`);
  await ui.see('try 1', '.output');
  await ui.click('Abort');
  await ui.confirm('Abort job');
  await ui.refreshUntil('Aborted');
  await ui.click('Retry');
  await ui.refreshUntil('Executing');
  await ui.see(/try [2-9]/, '.output');
  await ui.click('Cancel');
  await ui.confirm('Cancel job');
  await ui.refreshUntil('Cancelled');
  await ui.click('Archive');
  await ui.confirm('Archive job');
  await ui.seeState('Archived');
});

async function runFromForm(fields, beforeSubmit) {
  await ui.visit('/run');
  await page.getByText('More options').click();
  for (const [label, text] of Object.entries(fields)) await ui.field(label).fill(text);
  await beforeSubmit?.();
  await ui.click('Run job');
}

await test('the form uploads files, and the results can be downloaded', async () => {
  const file = { name: `${'é'.repeat(60)}.bin`, mimeType: 'text/plain', buffer: Buffer.alloc(700_001) };
  await runFromForm({ Command: `cat - ${file.name} | wc -c >count`, 'Result files': 'count', 'Standard input': 'ab' },
    () => ui.field('Upload').setInputFiles(file));
  await ui.refreshUntil('Succeeded');
  const [download] = await Promise.all([page.waitForEvent('download'), ui.click('Download files')]);
  const archive = Buffer.concat(await (await download.createReadStream()).toArray());
  assert.equal(execFileSync('tar', ['-xO', 'count'], { input: archive, encoding: 'utf8' }), '700003\n');
  const results = async () => (await rows('job', 'show', currentJob()))[0].results;
  assert.doesNotMatch(await results(), /confirmed/);
  await ui.click('Delete files');
  await ui.click('Delete results');
  await until('the deletion', async () => await results() === 'deleted');
});

await test('an action shows the director’s warning', async () => {
  await ui.visit(`/jobs/${await submit('warned', 'false')}`);
  await ui.refreshUntil('Failed');
  const headers = { 'Witan-Warning': 'its checkpoint is given up' };
  await page.route('**/retry', (route) => route.fulfill({ status: 204, headers }), { times: 1 });
  await ui.click('Retry');
  await ui.see('its checkpoint is given up', '.toasts');
  await witan('job', 'archive', currentJob());
});

await test('the form runs selected lines', async () => {
  await runFromForm(
    { Command: 'echo "$WITAN_LINE"', Name: 'lines', Array: '1,3', 'Run for each line': `a\nb\n${MARKUP}` });
  await ui.refreshUntil('Succeeded');
  await ui.seeRows(2);
  await ui.see(MARKUP, 'tbody');
  await ui.follow('lines [3]');
  await ui.see(MARKUP, '.output');
});

await test('the form reserves resources, and the pages show them', async () => {
  await runFromForm(
    { Command: `echo "device $CUDA_VISIBLE_DEVICES"; ${gate('gpu')}`, GPUs: '1', 'Memory in GiB': '0.25' });
  await ui.refreshUntil('Executing');
  await ui.see('device 0', '.output');
  const job = currentJob();
  await ui.visit('/workers');
  await ui.see('gpu 1 / 2', 'tbody');
  await ui.see('256 MiB /', 'tbody');
  openGate('gpu');
  await ui.visit(`/jobs/${job}`);
  await ui.refreshUntil('Succeeded');
  await ui.see('gpu=1');
  await ui.see('Peak memory');
  await runFromForm({ Command: 'true', 'Memory in GiB': '100000' });
  await ui.see(/alone/, '.toasts');
});

await test('jobs of one kind are counted, cancelled and retried together', async () => {
  await submit('first', 'sleep 600', '--kind', 'deployment');
  await runFromForm({ Command: 'sleep 600', Kind: 'deployment' });
  await ui.refreshUntil('Executing');
  const other = await submit('other', gate('other'));
  await submit('second-try', '[ $WITAN_ATTEMPT -gt 1 ]', '--kind', 'control');
  await ui.visit('/workers');
  await ui.see(/deployment=[12]/, 'tbody');
  await ui.visit('/jobs?state=running');
  await ui.field('Kind').fill('deployment');
  await ui.seeRows(2);
  await ui.click('Cancel all matching');
  await ui.confirm('Cancel 2 jobs');
  await ui.see('Cancelled 2 jobs');
  openGate('other');
  await witan('job', 'wait', other);
  await ui.visit('/jobs?state=failed&kind=control');
  await ui.click('Retry all matching');
  await ui.confirm('Retry 1 job');
  await ui.see('Retried 1 job');
});

await test('a waiting job shows why, and can be stopped and resumed', async () => {
  jobs.waiting = await submit('needs-gpu', 'true', '--on', 'gpu=a100');
  await ui.visit(`/jobs/${jobs.waiting}`);
  await ui.see('gpu', '[aria-label="Why is it waiting?"]');
  await ui.click('Stop');
  await ui.seeState('Stopped');
  await ui.click('Resume');
  await ui.seeState('Queued');
});

await test('a service runs from its form, and a failed step can be skipped', async () => {
  await putService('release', `[parameter remove]\nhelp = ${MARKUP}
    [parameter channel]\nallowed = stable, beta\ndefault = beta
    [step build]\nrun = echo built \${remove} \${channel}
    [step check]\nrun = false
    [step publish]\nrun = echo published\n`);
  await ui.visit('/services');
  await ui.follow('Run release');
  await ui.see(MARKUP, 'form');
  await ui.field('channel').selectOption('stable');
  await ui.field('remove (required)').fill('1.');
  await Promise.all([page.waitForResponse(/services\/release/), ui.setHidden(false)]);
  await nextFrames(page);
  await page.keyboard.type('4\n');
  await ui.refreshUntil('Failed');
  jobs.steps = currentJob();
  await ui.click('Skip step check');
  await ui.confirm('Skip step');
  await ui.see('Skipped', 'table');
  await ui.refreshUntil('Succeeded');
  await ui.see('published', '.output');
  await ui.field('Step').selectOption('build');
  await until('only one step', async () => (await output.textContent()).endsWith('built 1.4 stable\n'));
});

await test('an array shows its progress and its elements', async () => {
  jobs.array = await submit('parts', 'echo part $WITAN_INDEX; [ $WITAN_INDEX != 3 ]', '--array', '1-5');
  await ui.visit(`/jobs/${jobs.array}`);
  await ui.refreshUntil('Failed');
  await ui.see('4 succeeded');
  await ui.seeRows(5);
  await ui.follow('Failed');
  await ui.seeRows(1);
  await ui.follow(/^parts.*3/);
  await ui.see('part 3', '.output');
});

await test('the job list updates around a selection, and pages and filters by URL', async () => {
  await ui.visit('/jobs');
  const link = ui.role('link', 'needs-gpu');
  await link.selectText();
  await link.focus();
  for (let i = 1; i <= 30; i++) await submit(`bulk-${i}`, 'true');
  await ui.see('bulk-30');
  await ui.focused(link);
  assert.equal(await selection(), 'needs-gpu');

  await page.keyboard.type('/bulk');
  await ui.seeRows(25);
  await ui.follow('Next');
  await ui.seeRows(5);
  await page.reload();
  await ui.seeRows(5);
  assert.equal(await ui.field('Search by name or ID').inputValue(), 'bulk');
  await ui.follow('Previous');
  await ui.seeRows(25);
  await ui.follow('Failed');
  await ui.follow('Clear the filters');
  await ui.field('Search by name or ID').fill(jobs.waiting.slice(0, 8));
  await ui.seeRows(1);
  await ui.visit('/jobs?user=ops&hours=1');
  await ui.seeRows(7);
  await ui.see(MARKUP, 'table');
});

await test('a worker is drained and enabled with the keyboard alone', async () => {
  async function tabTo(locator) {
    await until('Tab to reach the control', async () => {
      await page.keyboard.press('Tab');
      return locator.evaluate((element) => element === document.activeElement);
    });
    await page.keyboard.press('Enter');
  }
  await ui.role('link', 'Overview').focus();
  await tabTo(ui.role('link', 'Workers'));
  await ui.focused(page.locator('main'));
  await tabTo(ui.role('button', 'Drain w2'));
  await ui.role('dialog').waitFor();
  await ui.checkAccessibility();
  await page.keyboard.press('Escape');
  await ui.focused(ui.role('button', 'Drain w2'));
  assert.doesNotMatch(await witan('workers'), /drain/);
  await page.keyboard.press('Enter');
  await ui.focused(ui.field('Deadline in minutes'));
  await page.keyboard.type('10\n');
  await ui.focused(ui.role('button', 'Enable w2'));
  assert.match(await witan('workers'), /drain/);
  await page.keyboard.press('Enter');
  await ui.see('Ready (2)');
  await ui.follow('w2');
  await ui.see('bulk-', 'table');
  await ui.visit('/audit?user=ops');
  await ui.see('drain', 'table');
});

await test('calendar entries are paused, resumed and removed', async () => {
  for (const name of ['yearly', 'old']) await witan('calendar', 'put', name, '--cron', '@yearly', '--', 'true');
  await ui.visit('/calendar');
  await ui.click('Pause yearly');
  await ui.click('Resume yearly');
  await ui.role('button', 'Pause yearly').waitFor();
  await ui.click('Remove old');
  await ui.confirm('Remove entry');
  await ui.seeRows(1);
});

await test('members show joins and failures, and a dead worker with a result is removed only by force', async () => {
  await control('add', 'w3', {});
  await until('w3 to register', async () => (await rows('workers')).length === 3);
  const saver = await submit('saver', 'date >f', '--on', 'node=w3', '--download', 'f');
  await witan('job', 'wait', saver);
  await ui.visit('/workers/w3');
  await ui.click('Disable');
  await ui.seeState('Disabled');
  await control('kill', 'w3');
  await ui.visit('/members');
  await ui.see('w3 joined');
  await ui.seeRows(6);
  await ui.follow('Schedulers');
  await ui.seeRows(3);
  await ui.see('w3 failed');
  await ui.visit('/workers?state=failing');
  await ui.follow('w3');
  await ui.click('Remove');
  await ui.click('Remove worker');
  await ui.see(saver, 'dialog');
  assert.equal((await rows('workers')).length, 3);
  await ui.field('Remove it even if it has the only copy of job results').check();
  await ui.confirm('Remove worker');
  await ui.see('All (2)');
}, /40[49]/);

await test('2,000 simulated workers are searched and paged', async () => {
  const [template] = (await (await page.request.get(`${lab.url}/v1/workers`)).json()).items;
  await page.route(/v1\/workers\?/, (route) => {
    const start = Number(new URL(route.request().url()).searchParams.get('cursor'));
    const items = Array.from({ length: 1000 },
      (_, i) => ({ ...template, id: `id${start + i}`, name: `node${start + i}` }));
    return route.fulfill({ json: { items, next_cursor: start ? null : '1000' } });
  });
  await ui.setHidden(false);
  await ui.follow('Next');
  await ui.see('26–50 of 2,000');
  await ui.seeRows(25);
  await ui.field('Search by name, address or version').fill('node1999');
  await ui.seeRows(1);
  await page.unrouteAll({ behavior: 'wait' });
});

await test('every page is accessible, also on a phone in the dark theme', async () => {
  for (const path of ['/', '/jobs?user=ops', ...Object.values(jobs).map((id) => `/jobs/${id}`), '/run',
    '/services', '/services/release', '/calendar', '/calendar/yearly', '/workers', '/workers/w1', '/members',
    '/director', '/audit']) {
    await page.setViewportSize(DESKTOP);
    await page.emulateMedia({ colorScheme: 'light' });
    await ui.visit(path);
    await ui.checkAccessibility();
    await page.setViewportSize(PHONE);
    await page.emulateMedia({ colorScheme: 'dark' });
    await ui.checkAccessibility(['color-contrast', 'button-name', 'scrollable-region-focusable']);
  }
  await ui.click('Menu');
  await ui.click('Use the light theme');
  await ui.follow('Overview');
  await ui.see('Queue depth');
  await page.setViewportSize(DESKTOP);
});

await test('a half-filled form survives the end of the session', async () => {
  await ui.visit('/run');
  await ui.field('Command').fill('echo unfinished');
  await page.evaluate(() => fetch('v1/logout', { method: 'POST', headers: { 'X-Witan-CSRF': '1' } }));
  await ui.setHidden(false);
  await ui.see('Your session has ended');
  assert.equal(await ui.field('Command').isVisible(), false);
  await signIn(PASSWORD);
  await ui.see('Run a job');
  assert.equal(await ui.field('Command').inputValue(), 'echo unfinished');
}, /401/);

await test('a link or a token signs in, and roles limit the actions', async () => {
  await page.goto(`${lab.url}/#token=${await createToken('viewer1', 'viewer')}`);
  await ui.see('viewer1', '.account');
  assert.doesNotMatch(page.url(), /token/);
  await ui.role('button', 'Use the dark theme').waitFor();
  assert.equal(await ui.role('link', 'Audit').count(), 0);
  for (const path of ['/', '/run', `/jobs/${jobs.waiting}`, '/services/release', '/calendar', '/workers',
    '/director', '/audit']) {
    await ui.visit(path);
    assert.deepEqual(await page.locator('main .button:not(.quiet)').allTextContents(), []);
  }
  await ui.click('Sign out');
  await ui.click('Use a token');
  await ui.field('Token').fill(await createToken('ci', 'operator'));
  await ui.click('Sign in');
  await ui.see('operator', '.account');
  await ui.visit(`/jobs/${jobs.waiting}`);
  await ui.see('The output is private');
  assert.equal(await ui.role('button', 'Cancel').count(), 0);
  await ui.visit('/run');
  await ui.field('Command').fill('echo mine; sleep 600');
  await ui.click('Run job');
  await ui.see('mine', '.output');
  assert.ok(await ui.role('button', 'Cancel').isEnabled());
  await ui.click('Sign out');
  await signIn(PASSWORD);
  await ui.see('admin', '.account');
}, /401/);

await test('the charts keep their history across a switch-over', async () => {
  const target = (await rows('status'))[0].director === 's2' ? 's3' : 's2';
  await ui.visit('/director');
  await ui.see('witan join -');
  assert.ok(await ui.role('button', 'Confirm loss').isDisabled());
  await ui.click('Switch over');
  await ui.field('New director').selectOption({ label: target });
  await ui.confirm('Switch over');
  await ui.see(`${target} became director`);
  await ui.visit('/');
  await ui.role('img', /Throughput. Succeeded peaked at (3\d|4[0-6]). Failed peaked at [1-9]/).waitFor();
  await ui.role('img', /Queue depth. Queued peaked at [1-9]/).press('ArrowLeft');
  await ui.see(/\d\d:\d\d/, '.legend');
}, /503/);

await test('without a quorum the dashboard loads, and confirms the loss', async () => {
  await control('kill', 's2');
  await control('kill', 's3');
  await ui.visit('/members');
  await page.reload();
  await ui.see('Too few voters');
  await ui.see('s2 failed');
  await ui.see('s3 failed');
  // A lone survivor needs longer to declare the others dead in the schedulers' view.
  await until('both views to agree', async () =>
    (await rows('members', '--view', 'schedulers')).filter(({ state }) => state === 'dead').length === 2);
  await ui.follow('Show the schedulers');
  await ui.refreshUntil('Loss-unconfirmed');
  await ui.checkAccessibility();
  await ui.click('Confirm loss');
  await ui.field('s2').check();
  await ui.field('s3').check();
  await ui.click('Review');
  await ui.field('Type “lost” to confirm').fill('lost');
  await ui.confirm('Confirm loss');
  await ui.see(/^2\.\d+$/, '.facts');
  await ui.visit('/jobs');
  await ui.see('bulk-30');
}, /503/);

await test('data is marked stale while its scheduler is down', async () => {
  await ui.visit('/workers');
  await control('kill', 's1');
  await ui.see('Stale: last updated');
  await ui.see('Stale', '.topbar');
  await ui.seeRows(2);
  await control('start', 's1');
  await ui.see('Live', '.topbar');
  assert.equal(await page.locator('.stale').count(), 0);
}, /ERR_|503/);

await finish();
