// The cluster and the browser, for scripts that test/lab/dashboard runs.
import { writeFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { require } from './packages.js';

const TIMEOUT_MS = Number(process.env.DASHBOARD_TIMEOUT_MS ?? 60_000);
export const DESKTOP = { width: 1360, height: 900 };
export const PHONE = { width: 375, height: 740 };

export const lab = JSON.parse(process.env.LAB);
const socket = new Socket({ fd: lab.control });
const responses = createInterface({ input: socket })[Symbol.asyncIterator]();

/** Apply `add`, `join`, `start`, `stop`, `kill`, `disconnect`, `reconnect`, `describe` or `witan` to a node. */
export async function control(...request) {
  socket.write(`${JSON.stringify(request)}\n`);
  const { result, error } = JSON.parse((await responses.next()).value);
  if (error) throw new Error(error);
  return result;
}

export const witanWithInput = (input, ...words) => control('witan', 's1', { words, input });
export const witan = (...words) => witanWithInput('', ...words);
export const submit = (name, script, ...flags) =>
  witan('submit', '--name', name, ...flags, '--', 'sh', '-c', script);
export const createToken = (name, role) =>
  until('a token', () => witan('token', 'create', name, '--role', role));

export async function rows(...words) {
  return (await witan(...words, '-o', 'jsonl')).split('\n').filter(Boolean).map((line) => JSON.parse(line));
}

export function putService(name, text) {
  writeFileSync(`${lab.base}/${name}.job`, text.replace(/^ +/gm, ''));
  return witan('service', 'put', name, `${lab.base}/${name}.job`);
}

/** Return the first true result of `probe`. An error counts as false. */
export async function until(description, probe) {
  let cause;
  for (const deadline = Date.now() + TIMEOUT_MS; Date.now() < deadline; await sleep(50)) {
    try {
      const result = await probe();
      if (result) return result;
    } catch (error) {
      cause = error;
    }
  }
  throw new Error(`timed out waiting for ${description}`, { cause });
}

const browser = await require('playwright-core').chromium.launch({
  executablePath: lab.chromium,
  args: ['--disable-gpu', '--disable-quic', '--disable-background-networking', '--disable-component-update',
    '--disable-sync', '--font-render-hinting=none', '--disable-lcd-text'],
});

/** Open a page in a new profile. The lab's certificate authority is not installed there. */
export async function newPage() {
  const context = await browser.newContext({ ignoreHTTPSErrors: true, viewport: DESKTOP });
  context.setDefaultTimeout(TIMEOUT_MS);
  await until('the listener', async () => (await context.request.get(`${lab.url}/healthz`)).ok());
  return context.newPage();
}

export const nextFrames = (page) =>
  page.evaluate(() => new Promise((done) => { requestAnimationFrame(() => requestAnimationFrame(done)); }));

/** Go to a location such as `/jobs`, and wait for its data. */
export async function visit(page, path) {
  await page.goto(`${lab.url}/#${path}`);
  await page.locator('h1:visible').waitFor();
  await nextFrames(page);
  await until(`${path} to load`, async () => await page.getByText('Loading…').count() === 0);
}

export async function finish() {
  await browser.close();
  socket.destroy();
}
