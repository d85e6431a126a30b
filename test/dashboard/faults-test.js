// Causes each fault of the cluster for real, and checks what the pages say and offer.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { Driver } from './driver.js';
import { control, createToken, finish, lab, rows, submit, until, witan } from './lab.js';

const PAGES = ['/', '/jobs', '/run', '/services', '/calendar', '/workers', '/workers/w1', '/members', '/audit',
  '/usage', '/limits', '/groups', '/users', '/tokens', '/invites', '/activity', '/director'];

const ui = await Driver.open();
const { page, test } = ui;
const s1 = await control('describe', 's1');

/** @type {(node: string, ...words: string[]) => Promise<string>} */
const witanOn = (node, ...words) => control('witan', node, { words, input: '' });

/** @type {(packets?: string) => void} Drop these packets on their way to s1, or none. */
function drop(packets) {
  const rule = packets ? `add rule inet lab in ${packets} drop` : '';
  execFileSync(s1.enter[0], [s1.enter[1], 'nft', `add table inet lab; flush table inet lab;
    add chain inet lab in { type filter hook input priority 0; }; ${rule}`]);
}

/** @type {(problem: string, command: string) => Promise<void>} Ends on the director's page. */
async function seeOnEveryPage(problem, command) {
  for (const path of PAGES) {
    await page.goto(`${lab.url}/#${path}`);
    await ui.see(problem, '[role="alert"]');
    await ui.see(command, '[role="alert"] code');
    await ui.checkText();
  }
  await page.screenshot({ path: `${lab.base}/${problem.replaceAll(/\W/g, '-')}.png` });
}

/** @type {(names: string[]) => Promise<unknown>} */
const seeActions = (names) => until(`the actions ${names}`, async () => {
  assert.deepEqual(await page.locator('.page-header button:not([aria-disabled])').allTextContents(), names);
  return true;
});

/** @type {() => Promise<void>} */
async function seeRecovery() {
  await ui.see('Healthy', '.topbar');
  assert.equal(await page.locator('main > [role="alert"]').count(), 0);
}

/** @type {() => Promise<void>} */
async function testRaftStore() {
  await until('s2 to be the director', async () =>
    (await rows('status'))[0].director === 's2' || !await witan('director', 'switch-over', '--to', 's2'));

  await test('a scheduler that needs a relay says so, and still shows jobs', async () => {
    drop(`ip saddr ${(await control('describe', 's2')).ip}`);
    await seeOnEveryPage('only through another scheduler', 'witan doctor');
    await ui.visit(`/jobs/${await submit('relayed', 'echo through a relay')}`);
    await ui.see(/^through a relay/, '.output');
    drop();
    await seeRecovery();
  }, /503/);

  await test('blocked UDP is reported', async () => {
    drop('meta l4proto udp');
    await seeOnEveryPage('UDP to or from this node is blocked', 'witan doctor');
    await ui.see('Degraded', '.topbar');
    drop();
    await seeRecovery();
  }, /503/);

  await test('a hung disk is reported', async () => {
    const tracer = spawn('strace', ['-f', '-p', s1.pid, '-o', '/dev/null', '-e', 'trace=fsync,fdatasync',
      '-e', 'inject=fsync,fdatasync:delay_enter=1000s']);
    await new Promise((attached) => { tracer.stderr.once('data', attached); });
    await witanOn('s2', 'submit', '--', 'true');
    await seeOnEveryPage('disk is full, over quota, stalled or has failed', 'journalctl');
    await ui.see('Unhealthy', 'tbody');
    tracer.kill();
    await seeRecovery();
  }, /503/);

  await test('a split brain is reported, and offers no action', async () => {
    await control('kill', 's3');
    await control('disconnect', 's2');
    await until('a generation on s1', () => witan('director', 'confirm-loss', 's2', 's3', '--yes'));
    await until('a generation on s2', () => witanOn('s2', 'director', 'confirm-loss', 's1', 's3', '--yes'));
    await control('reconnect', 's2');
    await seeOnEveryPage('two generations exist', 'witan store');
    await ui.see('two generations of the cluster exist', '.page-header');
    await seeActions([]);
  }, /503/);
}

/** @type {() => Promise<void>} */
async function testExternalStore() {
  await test('with an external store, a switch-over works', async () => {
    await ui.visit('/director');
    await seeActions(['Switch over']);
    await ui.click('Switch over');
    await ui.confirm('Switch over');
    await ui.see('The director is now');
    await ui.checkText();
    await page.screenshot({ path: `${lab.base}/director.png` });
  }, /503/);

  await test('a lost database is reported until it returns', async () => {
    await control('kill', 'etcd1');
    await seeOnEveryPage('cannot use its database', 'witan store');
    await ui.see('cannot use its database', '.page-header');
    await seeActions([]);
    await control('start', 'etcd1');
    await seeRecovery();
  }, /503/);
}

await page.goto(`${lab.url}/#token=${await createToken('root1', 'admin')}`);
await ui.see('root1', '.account');
await (process.env.LAB_STORE ? testExternalStore() : testRaftStore());
await finish();
