// Drives one browser tab through roles and labels, as a user would, and records the page's errors.
import assert from 'node:assert/strict';
import { lab, newPage, nextFrames, until, visit } from './lab.js';
import { require } from './packages.js';

export class Driver {
  problems = [];
  /** Matches the failed requests that the current test provokes. Chromium logs each as an error. */
  expectedFailures = null;
  /** API requests in flight. */
  requests = new Set();

  static async open() {
    const driver = new Driver(await newPage());
    await driver.page.addInitScript(() => {
      addEventListener('securitypolicyviolation', (event) => console.error('CSP', event.violatedDirective));
    });
    return driver;
  }

  constructor(page) {
    this.page = page;
    page.on('pageerror', (error) => this.problems.push(error.stack));
    page.on('console', (message) => this.#logged(message));
    page.on('request', (request) => request.url().includes('/v1/') && this.requests.add(request));
    page.on('requestfinished', (request) => this.requests.delete(request));
    page.on('requestfailed', (request) => this.requests.delete(request));
    page.on('domcontentloaded', () => this.requests.clear());
  }

  #logged(message) {
    const text = message.text();
    const expected = text.startsWith('Failed to load resource') && this.expectedFailures?.test(text);
    if (message.type() === 'error' && !expected) this.problems.push(`${text} (${message.location().url})`);
  }

  /**
   * Run a test, which also fails if the page reports an error that `expectedFailures` does not match.
   * @type {(name: string, body: () => Promise<void>, expectedFailures?: RegExp) => Promise<void>}
   */
  test = async (name, body, expectedFailures = null) => {
    const began = Date.now();
    this.expectedFailures = expectedFailures;
    try {
      await body();
      assert.deepEqual(this.problems, []);
    } catch (error) {
      await this.page.screenshot({ path: `${lab.base}/failure.png` });
      console.error(`failed: ${name}, at ${this.page.url()}; see ${lab.base}/failure.png`, this.problems);
      error.firstPageError = this.problems[0]; // CI shows only the last lines
      throw error;
    }
    console.log(`ok dashboard: ${name} (${Date.now() - began} ms)`);
  };

  visit = (path) => visit(this.page, path);
  role = (role, name) => this.page.getByRole(role, { name, exact: true });
  field = (label) => this.page.getByLabel(label, { exact: true });
  click = (name) => this.role('button', name).click();
  follow = (name) => this.role('link', name).click();
  focused = (locator) => until('the focus', () => locator.evaluate((e) => e === document.activeElement));

  /** Wait for visible text, optionally within a CSS selector. */
  see(text, within = 'body') {
    return until(`${text} in ${within}`, () =>
      this.page.locator(within).getByText(text).filter({ visible: true }).count());
  }

  seeState = (state) => this.see(state, '.page-header .badge');
  seeRows = (count) =>
    until(`${count} rows`, async () => await this.page.locator('tbody tr').count() === count);

  async confirm(name) {
    await this.role('dialog').getByRole('button', { name, exact: true }).click();
    await this.role('dialog').waitFor({ state: 'detached' });
  }

  /** Headless tabs are always visible, so this is simulated. Showing a tab also refreshes it at once. */
  setHidden(hidden) {
    return this.page.evaluate((value) => {
      Object.defineProperty(document, 'hidden', { value, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
    }, hidden);
  }

  /** Like seeState(), without waiting for the polling interval. */
  refreshUntil(state) {
    return until(`the state ${state}`, async () => {
      await this.setHidden(false);
      return this.page.locator('.page-header .badge').getByText(state).count();
    });
  }

  /** Run axe's rules, by default all of them, and check that the page fits the screen's width. */
  async checkAccessibility(runOnly) {
    if (!await this.page.evaluate(() => 'axe' in window)) await this.page.evaluate(require('axe-core').source);
    await nextFrames(this.page);
    const problems = await this.page.evaluate(async (options) => {
      const { violations } = await window.axe.run(options);
      const found = violations.map(({ id, nodes }) => `${id}: ${nodes[0].html} ${nodes[0].failureSummary}`);
      if (document.documentElement.scrollWidth > innerWidth) found.push('the page scrolls sideways');
      return found;
    }, { runOnly, preload: false, resultTypes: ['violations'] });
    assert.deepEqual(problems, []);
    await this.checkText();
  }

  /** A missing value must not appear as text. */
  async checkText() {
    assert.doesNotMatch(await this.page.locator('body').innerText(), /\b(undefined|null|NaN)\b/);
  }
}
