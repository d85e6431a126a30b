// Runs a varied workload and takes a picture of every page. See ./screenshots.
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import {
  DESKTOP, PHONE, control, createToken, finish, lab, newPage, nextFrames, putService, rows, submit, until,
  visit, witan,
} from './lab.js';

const WORKLOAD_SECONDS = Number(process.env.WORKLOAD_SECONDS ?? 300);
const RELEASE = `[job]
  name = release-\${version}

  [parameter version]
  help = The version to release

  [parameter channel]
  allowed = stable, beta
  default = beta

  [step build]
  run = seq -f "compiling module %g" 6

  [step test]
  shell = yes
  run = echo "warning: cache is cold" >&2; seq -f "suite %g passed" 5; sleep 600

  [step publish]
  run = echo \${channel}
`;

async function populate() {
  for (const name of ['w3', 'w4', 'w5', 'w6']) await control('add', name, { slots: 4, labels: 'disk=ssd' });
  await putService('release', RELEASE);
  await putService('vacuum', '[job]\nrun = sleep 3\n');
  await witan('calendar', 'put', 'vacuum', '--cron', '* * * * *', 'service:vacuum');
  await witan('calendar', 'put', 'nightly', '--cron', '30 2 * * *', '--timezone', 'Europe/Berlin',
    'service:release', '--set', 'version=dev');
  await witan('calendar', 'put', 'disk-usage', '--cron', '@weekly', '--', 'df');
  await witan('calendar', 'pause', 'disk-usage');
  await until('the workers', async () => (await rows('workers')).length === 6);
}

/** Returns a function that submits a shell script as a new owner. */
async function addOwner(owner) {
  const headers = { Authorization: `Bearer ${await createToken(owner, 'operator')}` };
  return (name, script, fields) => page.request.post(`${lab.url}/v1/jobs`,
    { headers, data: { name, command: ['sh', '-c', script], ...fields }, failOnStatusCode: true });
}

/** Play a story in 20 rounds, and leave jobs that run and wait. */
async function runStory() {
  const [genomics, vision, physics, ci] = await Promise.all(['genomics', 'vision', 'physics', 'ci'].map(addOwner));
  const seconds = (rounds) => Math.ceil(rounds * WORKLOAD_SECONDS / 20);
  const sweep = (last, rounds) => ({ array: { first: 1, last }, timeout_ms: 1000 * seconds(rounds) });
  const lasting = (rounds) => `sleep $((${seconds(rounds)} + WITAN_INDEX * 7 % ${seconds(rounds)}))`;
  const story = {
    0: () => genomics('align', `${lasting(2)}; [ $WITAN_INDEX != 9 ]`, sweep(30, 5)),
    1: () => vision('train-resnet', 'sleep 3600', { timeout_ms: 1000 * seconds(26), nodes: 2 }),
    3: () => witan('node', 'drain', 'w6', '--reason', 'replace a fan'),
    5: () => physics('lattice', lasting(4), sweep(12, 9)),
    8: () => control('kill', 'w4'),
    9: () => vision('augment', `${lasting(2)}; [ $WITAN_INDEX != 4 ]`, sweep(20, 5)),
    11: () => witan('node', 'enable', 'w6'),
    12: () => control('start', 'w4'),
    13: () => genomics('call-variants', lasting(3), sweep(18, 7)),
    16: () => physics('collide', lasting(6), sweep(12, 12)),
    18: () => vision('evaluate', lasting(5), sweep(10, 10)),
    19: () => witan('window', 'add', 'firmware', 'w5', 'w6', '--for', '1h',
      '--from', new Date(Date.now() + 1000 * seconds(15)).toJSON().replace(/\.\d+/, '')),
  };
  for (let round = 0; round < 20; round++) {
    await story[round]?.();
    await ci('unit-tests', `sleep ${seconds(1 + round % 3)}; exit ${Number(round % 7 === 5)}`,
      { timeout_ms: 1000 * seconds(4) });
    await sleep(1000 * seconds(1));
  }
  await physics('climate-model', 'sleep 3600', { nodes: 4, timeout_ms: 1000 * seconds(9), priority: 60 });
  await genomics('assemble', lasting(4), sweep(8, 8));
}

async function addExamples() {
  const jobs = {
    array: await submit('render-frames', 'sleep $((WITAN_INDEX / 2)); [ $WITAN_INDEX != 3 ]',
      '--array', '1-80', '--max-parallel', '12'),
    failed: await submit('sync-inventory', 'echo connecting; echo "connection refused" >&2; exit 1'),
    waiting: await submit('train-model', 'true', '--on', 'gpu=a100'),
    succeeded: await submit('backup-database', 'sleep 2'),
    steps: await witan('submit', 'service:release', '--set', 'version=2.4.1'),
  };
  await sleep(8000);
  return jobs;
}

async function capture(page, name) {
  const variants = [['phone', PHONE, 'light'], ['dark', DESKTOP, 'dark'], ['desktop', DESKTOP, 'light']];
  for (const [variant, viewport, colorScheme] of variants) {
    await page.setViewportSize(viewport);
    await page.emulateMedia({ colorScheme });
    await nextFrames(page);
    await page.screenshot({ path: `${lab.base}/${variant}-${name}.png`, fullPage: true });
  }
}

const page = await newPage();
await visit(page, '/');
await capture(page, 'login');
await visit(page, `token=${await createToken('ops', 'admin')}`);
await page.getByText('Queue depth').waitFor();
await page.goto('about:blank');
await populate();
await runStory();
await page.setViewportSize({ width: 1440, height: 800 });
await visit(page, '/activity?last=5&next=5');
await sleep(1000);
await page.screenshot({ path: fileURLToPath(new URL('../../conf/guide/dashboard.png', import.meta.url)) });
await capture(page, 'activity');
const jobs = await addExamples();
await visit(page, '/?minutes=5');
await capture(page, 'overview');
for (const [name, id] of Object.entries(jobs)) {
  await visit(page, `/jobs/${id}`);
  await capture(page, `job-${name}`);
}
for (const path of ['jobs', 'run', 'services', 'services/release', 'calendar', 'workers', 'workers/w3',
  'calendar/nightly', 'members', 'audit', 'director']) {
  await visit(page, `/${path}`);
  await capture(page, path.replace('/', '-'));
}
await page.getByRole('button', { name: 'Switch over' }).click();
await capture(page, 'dialog');
await visit(page, '/');
await control('kill', 's2');
await control('kill', 's3');
await page.getByText('Stale: last updated').first().waitFor();
await capture(page, 'no-quorum-overview');
await visit(page, '/director');
await capture(page, 'no-quorum-director');
await finish();
