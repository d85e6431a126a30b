// Dialogs and downloads do what they say. With DASHBOARD_PICTURES=1, each is saved in the lab's directory.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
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
const picture = (name) => process.env.DASHBOARD_PICTURES && page.screenshot({ path: `${lab.base}/${name}.png` });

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
  await picture('missing');
  const [download] = await Promise.all([page.waitForEvent('download'), ui.click('Download files')]);
  assert.equal(await download.failure(), null);
  const whole = await submit('whole', 'touch here', '--download', 'here', '--download-optional', 'absent.txt');
  await ui.visit(`/jobs/${await reach(whole, 'done')}`);
  await ui.see('No output.');
  assert.deepEqual(await page.locator('.page-header .badge').allTextContents(), ['Succeeded']);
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

await test('a download from a worker that is down says so', async () => {
  // Short output would be in the job's record.
  await ui.visit(`/jobs/${await reach(await submit('long', 'seq 5000'), 'done')}`);
  await ui.see('5000', '.output');
  await control('kill', 'w1');
  await ui.click('Download');
  await ui.see('Waiting for the worker…');
  await picture('download-waits');
  await ui.see('Cannot download the whole output', '.toasts');
  await picture('download-fails');
}, /net::ERR_/);

await finish();
