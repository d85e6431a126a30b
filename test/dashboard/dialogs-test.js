// Dialogs and downloads do what they say. With DASHBOARD_PICTURES=1, each is saved in the lab's directory.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { Driver } from './driver.js';
import { control, createToken, finish, lab, putService, rows, submit, until, witan, witanWithInput } from './lab.js';

const PASSWORD = 'a password for the lab';
const ui = await Driver.open();
const { page, test } = ui;

const post = async (path, data) =>
  (await page.request.post(`${lab.url}/v1/${path}`, { headers: { 'X-Witan-CSRF': '1' }, data })).json();
const show = async (id) => (await page.request.get(`${lab.url}/v1/jobs/${id}`)).json();
const reach = (id, state) => until(`${id} to be ${state}`, async () => (await show(id)).state === state && id);
const queue = async (name) => (await post('jobs', { name, command: ['true'], constraints: ['rack=none'] })).id;
const gate = (name) => `until [ -e ${lab.base}/${name} ]; do sleep 0.1; done`;
const openGate = (name) => writeFileSync(`${lab.base}/${name}`, '');
const names = (archive) => execFileSync('tar', ['-t'], { input: archive, encoding: 'utf8' }).trim().split('\n');
const picture = (name) => process.env.DASHBOARD_PICTURES && page.screenshot({ path: `${lab.base}/${name}.png` });

let downloadCount = 0;
page.on('download', () => downloadCount++);
let dryRunCount = 0;
page.on('request', (request) => request.url().includes('dry_run') && dryRunCount++);

/** The names in the archive that `action` downloads, from a URL that contains `query`. */
async function downloadedNames(action, query = '') {
  const started = page.waitForEvent('download', (download) => download.url().includes(query));
  const [download] = await Promise.all([started, action()]);
  return names(Buffer.concat(await (await download.createReadStream()).toArray()));
}

/** *Download files* must name the loss and save nothing, until the user asks for the rest. */
async function downloadDespite(loss) {
  const before = downloadCount;
  await ui.click('Download files');
  await ui.see(loss, 'dialog');
  assert.equal(downloadCount, before);
  await picture('incomplete');
  return downloadedNames(() => ui.confirm('Download the rest'));
}

await page.goto(`${lab.url}/#token=${await createToken('boss', 'admin')}`);
await ui.see('boss', '.account');

await test('a bulk dialog counts the jobs, and cancels only those', async () => {
  const other = await queue('xyz');
  const text = other.slice(-6); // chosen to occur in the other job's id
  const shown = [await submit(`x${text}`, 'true', '--on', 'rack=none')];
  while (shown.length < 7) shown.push(await queue(`x${text}-${shown.length}`));
  await ui.visit(`/jobs?state=waiting&q=${text}`);
  await ui.seeRows(7);
  await ui.click('Cancel all matching');
  await ui.see('Cancel 7 waiting jobs?', 'dialog');
  await ui.see('Owned by boss and root.', 'dialog');
  await ui.see('and 2 more', 'dialog');
  await ui.checkAccessibility();
  await picture('cancel');
  const later = await queue(`x${text}-later`);
  await ui.confirm('Cancel 7 jobs');
  await ui.see(/^Cancelled 7 jobs$/);
  assert.deepEqual((await rows('jobs')).map(({ id }) => id).sort(), [later, other].sort());
});

await test('an interrupted bulk action says how far it got, and continues from there', async () => {
  await ui.visit('/jobs?state=waiting');
  await ui.click('Cancel all matching');
  let requests = 0;
  await page.route('**/cancel', (route) => (++requests === 2 ? route.abort() : route.continue()));
  await ui.click('Cancel 2 jobs');
  await ui.see('Cancelled 1 of 2 jobs, and then stopped', 'dialog');
  await ui.confirm('Cancel 2 jobs');
  await ui.see(/^Cancelled 2 jobs$/);
  await page.unroute('**/cancel');
  assert.equal(requests, 3);
}, /ERR_FAILED/);

await test('a job that succeeds while the dialog is open stays so', async () => {
  const kept = await reach(await submit('kept', gate('kept'), '--keep'), 'executing');
  await ui.visit('/jobs?state=running');
  await ui.click('Cancel all matching');
  await ui.see('Cancel 1 running job?', 'dialog');
  openGate('kept');
  await reach(kept, 'executed');
  await ui.confirm('Cancel 1 job');
  await ui.see('Cancelled 0 jobs; 1 job had already ended');
  assert.equal((await show(kept)).state, 'executed');
});

await test('a running array with failures is under Failed, and they can be retried', async () => {
  const script = `if [ $WITAN_INDEX = 3 ]; then ${gate('array')}; else [ $WITAN_ATTEMPT = 2 ]; fi`;
  const array = await submit('sweep', script, '--array', '1-3');
  await until('two failures', async () => (await show(array)).array.failed === 2);
  await ui.visit('/jobs?state=failed');
  await ui.see('0 of 3 succeeded, 2 failed');
  await ui.checkAccessibility();
  await picture('failed-tab');
  await ui.follow('sweep');
  await ui.click('Retry failed elements');
  await ui.see('Retry 2 failed elements?', 'dialog');
  await picture('retry');
  await ui.confirm('Retry 2 jobs');
  await until('two successes', async () => (await show(array)).array.succeeded === 2);
  openGate('array');
  await witan('job', 'wait', array);
});

await test('a job goes on after its failed step is skipped, and not after another is', async () => {
  await putService('three', '[step one]\nrun = false\n[step two]\nrun = false\n[step three]\nrun = true\n');
  const { id } = await post('services/three/run');
  await ui.visit(`/jobs/${await reach(id, 'failed')}`);
  await ui.click('Skip step two');
  await ui.see('The job stays failed at another step', 'dialog');
  await picture('skip-later');
  await ui.confirm('Skip step');
  await ui.see('Skipped', 'table');
  assert.equal((await show(id)).state, 'failed');
  await ui.click('Skip step one');
  await ui.see('The job will go on', 'dialog');
  await ui.confirm('Skip step');
  await reach(id, 'done');
});

await test('a job that has not left a result file has failed, and its other files can be downloaded', async () => {
  const id = await submit('forgetful', 'touch here', '--download', 'here', '--download', 'absent.txt');
  await ui.visit(`/jobs/${await reach(id, 'failed')}`);
  await ui.see(/left no file for absent\.txt/);
  assert.deepEqual(await page.locator('.page-header .badge').allTextContents(), ['Failed']);
  await ui.see('but the job failed: it left no file for absent.txt', 'table');
  await picture('missing');
  assert.deepEqual(await downloadDespite('absent.txt'), ['here', 'witan-warnings.json']);
  const whole = await submit('whole', 'touch here', '--download', 'here', '--download-optional', 'absent.txt');
  await ui.visit(`/jobs/${await reach(whole, 'done')}`);
  await ui.see('No output.');
  assert.deepEqual(await page.locator('.page-header .badge').allTextContents(), ['Succeeded']);
  const before = dryRunCount;
  assert.deepEqual(await downloadedNames(() => ui.click('Download files')), ['here']);
  assert.equal(dryRunCount, before);
});

await test('a failed job’s whole results are downloaded without a question', async () => {
  await ui.visit(`/jobs/${await reach(await submit('grumpy', 'touch here; false', '--download', 'here'), 'failed')}`);
  assert.deepEqual(await downloadedNames(() => ui.click('Download files')), ['here']);
});

await test('an array’s download says where files of one name are, and which results are gone', async () => {
  const array = await submit('alike', 'echo $WITAN_INDEX >r', '--array', '1-3', '--download', 'r');
  await ui.visit(`/jobs/${await reach(array, 'done')}`);
  assert.deepEqual(await downloadedNames(() => ui.click('Download files')), ['r', 'r.element-2', 'r.element-3']);
  await ui.see('kept as r.element-2', '.toasts');
  await witan('job', 'delete-results', `${array}.2`);
  assert.deepEqual(await downloadDespite('1 of the array'), ['r', 'r.element-3', 'witan-warnings.json']);
  await ui.visit(`/jobs/${array}.2`);
  await ui.see(/^deleted$/, '.facts');
}, /409/);

await test('a download that breaks off says why', async () => {
  const archiveOf = async (job) => `${lab.base}/w1/spool/${(await show(job)).id}.0.1/out.files`;
  const script = 'head -c 3000000 /dev/urandom >r$WITAN_INDEX';
  const array = await reach(await submit('pair', script, '--array', '1-2', '--download', 'r*'), 'done');
  rmSync(await archiveOf(`${array}.2`));
  await ui.visit(`/jobs/${array}`);
  await ui.click('Download files');
  await ui.see('its files have been removed', 'dialog');
  const rest = await downloadedNames(() => ui.confirm('Download the rest'), 'warnings=true');
  assert.deepEqual(rest, ['r1', 'witan-warnings.json']);

  const single = await reach(await submit('single', script, '--download', 'r*'), 'done');
  const archive = await archiveOf(single);
  writeFileSync(archive, readFileSync(archive).fill(0, 2_500_000, 2_500_100));
  await ui.visit(`/jobs/${single}`);
  const [broken] = await Promise.all([page.waitForEvent('download'), ui.click('Download files')]);
  assert.notEqual(await broken.failure(), null);
  await ui.click('Download files');
  await ui.see('damaged', '.toasts');
}, /409|net::ERR_/);

await test('a checkpoint that is lost is discarded only after a question', async () => {
  const script = '[ $WITAN_ATTEMPT = 1 ] || exit 0; head -c 200000 /dev/urandom >state; echo saved; exec sleep 600';
  await witan('limit', 'set', 'root', '--stored-files', '10K');
  const single = await submit('saver', script, '--checkpoint', 'state');
  const array = await submit('savers', script, '--checkpoint', 'state', '--array', '1-1');
  for (const [id, running] of [[single, single], [array, `${array}.1`]]) {
    await until('the state', async () => await witan('logs', running) === 'saved');
    await witan('job', 'abort', running);
    await until('the end', async () => (await show(id)).actions.includes('retry'));
    execFileSync('find', [lab.base, '-name', 'out.checkpoint', '-size', '+0', '-delete']);
    const { worker } = await show(running);
    await witan('node', 'drain', worker);
    await until('the loss', async () => (await show(running)).checkpoint_reason.includes('lost it'));
    await witan('node', 'enable', worker);
    await ui.visit('/jobs?state=failed&q=saver');
    await ui.click('Retry all matching');
    await ui.confirm('Retry 1 job');
    await ui.see(`1 job refused: job ${id}`, '.toasts');
    await ui.visit(`/jobs/${id}`);
    await ui.click('Retry');
    await ui.see('without the latest checkpoint?', 'dialog');
    await picture('checkpoint');
    assert.equal((await show(running)).state, 'aborted');
    await ui.confirm('Discard and retry');
    await reach(id, 'done');
  }
}, /409/);

await test('no other refusal leads to the question about a checkpoint', async () => {
  const array = await submit('shelved', 'false', '--checkpoint', 'state', '--array', '1-2');
  await ui.visit(`/jobs/${await reach(array, 'failed')}`);
  await page.route('**/retry', async (route) => {
    await witan('job', 'archive', array);
    await route.continue();
  }, { times: 1 });
  const [refusal] = await Promise.all([page.waitForResponse('**/retry'), ui.click('Retry')]);
  assert.equal(refusal.status(), 409);
  await ui.see((await refusal.json()).error.message, '.toasts');
  assert.equal(await page.locator('dialog').count(), 0);
}, /409/);

await test('the form refuses two files of one name', async () => {
  await ui.visit('/run');
  await ui.field('Command').fill('cat data');
  await ui.field('Upload').setInputFiles(['1', '2'].map((text) =>
    ({ name: 'data', mimeType: 'text/plain', buffer: Buffer.from(text) })));
  await ui.click('Run job');
  await ui.see('Two files are named data');
});

await test('removing a group names the jobs that wait for it', async () => {
  await witan('group', 'set', 'empty', '--on', 'rack=none');
  await submit('stranded', 'true', '--group', 'empty');
  await queue('elsewhere');
  await ui.visit('/groups');
  await ui.click('Remove empty');
  await ui.see('1 job cannot start', 'dialog');
  assert.match(await ui.role('list', 'Affected jobs').textContent(), /^stranded [\da-f]{8} · root$/);
  await picture('group');
  await ui.confirm('Remove group');
});

await test('limits for an unknown owner are refused, unless it is written as an account', async () => {
  await witanWithInput(PASSWORD, 'user', 'add', 'olga', '--role', 'admin');
  await ui.visit('/limits');
  const cases = [['Olga', 'Did you mean “olga”?', 'olga'], ['new', '“account:new”', 'account:new']];
  for (const [wrong, advice, right] of cases) {
    await ui.click('Set limits');
    await ui.field('Owner').fill(wrong);
    await ui.field('Running jobs').fill('2');
    await ui.click('Save limits');
    await ui.see(advice, 'dialog');
    await picture(`limits-${wrong}`);
    await ui.field('Owner').fill(right);
    await ui.confirm('Save limits');
  }
  const { items } = await (await page.request.get(`${lab.url}/v1/limits`)).json();
  assert.deepEqual(items.filter(({ running }) => running === 2).map(({ key }) => key), ['account:new', 'login:olga']);
});

await test('output resumes after a password is reset', async () => {
  async function signIn(password) {
    await ui.field('User name').fill('olga');
    await ui.field('Password').fill(password);
    await ui.click('Sign in');
    await ui.see('olga', '.account');
  }
  await ui.click('Sign out');
  await signIn(PASSWORD);
  const talker = await submit('talker', `echo one; ${gate('two')}; echo two; ${gate('three')}; echo three`);
  await ui.visit(`/jobs/${talker}`);
  await ui.see('one', '.output');
  await witanWithInput(`${PASSWORD}!`, 'user', 'passwd', 'olga');
  openGate('two');
  await until('the stream to end', () => ![...ui.requests].some((request) => request.url().includes('/stream')));
  await signIn(`${PASSWORD}!`);
  openGate('three');
  await until('the whole output', async () => await page.locator('.output').textContent() === 'one\ntwo\nthree\n');
}, /401/);

await test('a download of cut output saves what remains, and says so', async () => {
  await ui.visit(`/jobs/${await reach(await submit('cut', 'seq 100000', '--max-output', '64K'), 'done')}`);
  await ui.see('100000', '.output');
  const [download] = await Promise.all([page.waitForEvent('download'), ui.click('Download')]);
  const text = Buffer.concat(await (await download.createReadStream()).toArray()).toString();
  assert.match(download.suggestedFilename(), /\.incomplete\.log$/);
  assert.match(text, /^1\n2\n[\d\n]+witan: … .* of stdout missing: .*\n[\d\n]+\n100000\n$/);
  await ui.see('The saved file has what remains', '.toasts');
}, /net::ERR_/);

await test('a download from a worker that is down says so', async () => {
  // Short output would be in the job's record.
  await ui.visit(`/jobs/${await reach(await submit('long', 'seq 5000'), 'done')}`);
  await ui.see('5000', '.output');
  await control('kill', 'w1');
  await ui.click('Download');
  await ui.see('Waiting for the worker…');
  await picture('download-waits');
  await page.waitForEvent('download', { timeout: 120_000 });
  await ui.see('Cannot download the whole output', '.toasts');
  await picture('download-fails');
}, /net::ERR_/);

await finish();
