// Checks the run form against the API's description of a job, and the job's page against its record.
import assert from 'node:assert/strict';
import { Driver } from './driver.js';
import { createToken, finish, lab, rows, until } from './lab.js';

const ui = await Driver.open();
const { page, test } = ui;
const MARKUP = '<img src=x>';

/** @type {(path: string) => Promise<any>} */
const get = async (path) => (await page.request.get(`${lab.url}/${path}`)).json();

await page.goto(`${lab.url}/#token=${await createToken('ann', 'operator')}`);
await ui.see('ann', '.account');

await test('the form has a control for each field of a request', async () => {
  await ui.visit('/run');
  await page.getByText('More options').click();
  const { schemas } = (await get('openapi.json')).components;
  const fields = Object.entries(schemas.JobRequest.properties).flatMap(([name, { $ref }]) =>
    ($ref ? Object.keys(schemas[$ref.split('/').pop()].properties).map((inner) => `${name}.${inner}`) : name));
  const controls = await page.locator('main form [name]').evaluateAll((all) => all.map(({ name }) => name));
  // The job file's tab, the uploads and `array.indexes` stand for these.
  assert.deepEqual(fields.filter((name) => !controls.includes(name)).sort(),
    ['array.first', 'array.last', 'array.step', 'file', 'parameters', 'stdin_id', 'steps', 'upload_id']);
  await ui.checkAccessibility();
});

await test('each kind of control reaches the job and its page', async () => {
  const entered = {
    Command: 'true', Nodes: '2', 'Reserve CPU cores': '1.5', 'Memory in GiB': '0.5', 'Timeout in minutes': '2',
    'Kill after in seconds': '3', 'Stdout file': `/${MARKUP}`, Secrets: 'KEY=hidden', 'Start at': '2099-06-15T12:00',
    After: 'no job',
  };
  for (const [label, text] of Object.entries(entered)) await ui.field(label).fill(text);
  await ui.field('If worker is lost').selectOption('fail');
  await page.locator('[name=exclusive]').check();
  await ui.click('Run job');
  await ui.see('not a job id', '.field:has([name=after])');
  await ui.field('After').fill('');
  await ui.click('Run job');
  await ui.seeState('Scheduled');
  const { attributes } = await get(`v1/jobs/${page.url().split('/').pop()}`);
  assert.deepEqual(attributes, {
    nodes: '2', reserve_cpu: '1.5', memory: '512MiB', timeout: '2m', kill_after: '3s', stdout_file: `/${MARKUP}`,
    secret: 'KEY', on_lost: 'fail', exclusive: 'yes',
    not_before: new Date(entered['Start at']).toISOString().replace('.000', ''),
  });
  const shown = await page.locator('.facts dd').allTextContents();
  assert.deepEqual(Object.values(attributes).filter((value) => !shown.includes(value)), []);
}, /400/);

await test('the tasks of a multi-node job have no buttons', async () => {
  await ui.role('columnheader', 'Exit code').waitFor();
  assert.deepEqual(await page.locator('main button:not(.quiet)').allTextContents(), ['Stop', 'Cancel']);
});

await test('the page says what became of the checkpoint', async () => {
  await ui.visit('/run');
  await page.getByText('More options').click();
  const entered = {
    Command: '[ -e state ] && exit 1; touch state; sleep 60', Checkpoint: 'state', 'Timeout in minutes': '0.05',
    Retries: '1',
  };
  for (const [label, text] of Object.entries(entered)) await ui.field(label).fill(text);
  await ui.click('Run job');
  await ui.see(', attempt 1', '.facts');
  await ui.see('attempt 2 saved none', '.facts');
});

await test('the form runs a table with each combination', async () => {
  await ui.visit('/run');
  await page.getByText('More options').click();
  await ui.field('Command').fill('test "$COLUMN_size" = "x y" && test "$COLUMN_seed" -le 3');
  await ui.field('Run for each row').fill('size\tcolour\nx y\tred\nx y\tblue\n');
  await ui.field('Run for each combination').fill('seed=1,2,3,');
  await ui.click('Run job');
  await ui.see('has an empty value', '.field:has([name=each])');
  await ui.field('Run for each combination').fill('seed=1,2,3');
  await ui.click('Run job');
  await ui.seeState('Succeeded');
  assert.equal((await get(`v1/jobs/${page.url().split('/').pop()}`)).array.succeeded, 6);
});

await test('an element\'s page lists its values in the order of the columns', async () => {
  const { items } = await get(`v1/jobs?array=${page.url().split('/').pop()}`);
  await ui.visit(`/jobs/${items.toSorted((a, b) => a.array_index - b.array_index)[0].id}`);
  const values = page.getByRole('region', { name: 'Values' });
  await values.waitFor();
  assert.deepEqual(await values.locator('dt').allTextContents(), ['size', 'colour', 'seed']);
  assert.deepEqual(await values.locator('dd').allTextContents(), ['x y', 'red', '1']);
  await ui.checkAccessibility();
  await page.screenshot({ path: `${lab.base}/element.png` });
});

await test('a job with always shows its holder, its restarts and why it keeps ending', async () => {
  async function runAlways(entered) {
    await ui.visit('/run');
    await page.getByText('More options').click();
    for (const [label, text] of Object.entries(entered)) await ui.field(label).fill(text);
    await page.locator('[name=always]').check();
    await ui.click('Run job');
    await page.waitForURL(/#\/jobs\//);
    return page.url().split('/').pop();
  }
  const fact = (name) => page.locator(`.facts dt:text-is("${name}") + dd`).innerText();

  const id = await runAlways({ Name: 'dns', Command: '[ $WITAN_ATTEMPT -gt 1 ] && exec sleep 1d' });
  await until('the restart', async () => await fact('Restarts') === '1' && await fact('Attempt') === '2');
  const [{ worker, fence }] = await rows('job', 'show', id);
  assert.deepEqual([await fact('Worker'), await fact('Fence')], [worker, String(fence)]);
  await ui.checkAccessibility();
  await page.screenshot({ path: `${lab.base}/always.png`, fullPage: true });

  await runAlways({ Name: 'crash', Command: 'echo crash $WITAN_ATTEMPT; false', 'Backoff in seconds': '600' });
  await ui.seeState('Scheduled');
  await page.reload();
  await ui.see('crash 2', '.output');
  await ui.click('Requeue');
  await ui.see('crash 4', '.output');
  await ui.visit('/');
  await ui.see('1 problem', '.topbar');
  await page.screenshot({ path: `${lab.base}/always-overview.png`, fullPage: true });

  await ui.visit('/jobs');
  const row = await page.locator('tr', { hasText: 'dns' }).innerText();
  assert.match(row, new RegExp(`always, 1 restart\\b.*${worker}`, 's'));
});

await finish();
