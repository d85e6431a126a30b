// Runs a varied workload and takes a picture of every page. See ./screenshots.
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import {
  DESKTOP, PHONE, control, createToken, finish, lab, newPage, nextFrames, putService, submit, until, visit,
  witan,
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
  for (const name of ['w3', 'w4', 'w5', 'w6']) await control('add', name, { slots: 8, labels: 'disk=ssd' });
  await putService('release', RELEASE);
  await putService('vacuum', '[job]\nrun = sleep 3\n');
  await witan('calendar', 'put', 'vacuum', '--cron', '* * * * *', 'service:vacuum');
  await witan('calendar', 'put', 'nightly', '--cron', '30 2 * * *', '--timezone', 'Europe/Berlin',
    'service:release', '--set', 'version=dev');
  await witan('calendar', 'put', 'disk-usage', '--cron', '@weekly', '--', 'df');
  await witan('calendar', 'pause', 'disk-usage');
  await until('w6 to register', () => witan('node', 'drain', 'w6').then(() => true));
}

async function runWorkload() {
  const names = ['thumbnails', 'reindex', 'export-orders', 'transcode'];
  for (let round = 0; round < WORKLOAD_SECONDS / 5; round++) {
    const count = Math.round(18 + 15 * Math.sin(round / 3.2) + 4 * Math.sin(round * 1.7)) + 2;
    await submit(names[round % names.length], 'sleep $((3 + WITAN_INDEX % 8)); [ $WITAN_INDEX != 21 ]',
      '--array', `1-${count}`);
    await sleep(5000);
  }
  await control('kill', 'w6');
  const jobs = {
    array: await submit('render-frames', 'sleep $((WITAN_INDEX / 2)); [ $WITAN_INDEX != 3 ]',
      '--array', '1-80', '--max-parallel', '12'),
    failed: await submit('sync-inventory', 'echo connecting; echo "connection refused" >&2; exit 1'),
    waiting: await submit('train-model', 'true', '--on', 'gpu=a100'),
    succeeded: await submit('backup-database', 'sleep 2'),
    steps: await witan('submit', 'service:release', '--set', 'version=2.4.1'),
  };
  await sleep(8000);
  await control('start', 'w6');
  await sleep(3000);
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
const jobs = await runWorkload();
await visit(page, '/?minutes=5');
await page.setViewportSize({ width: 1440, height: 1005 });
await nextFrames(page);
await page.screenshot({ path: fileURLToPath(new URL('../../conf/guide/dashboard.png', import.meta.url)) });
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
