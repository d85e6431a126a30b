// Live data. A view calls live() as it renders, and the URL is polled until no view asks for it.
//
// Browsers open at most six connections to a host. Page data uses three; the node's status, job
// output and the user's action use one each. Hidden tabs make no requests.
import { apiEvents, apiUrl, get } from './api.js';
import { redraw, retain } from './render.js';
import { withQuery } from './router.js';
import { session } from './session.js';
/** @import { ApiError } from './api.js' */
/** @import { Query } from './router.js' */

const INTERVAL_MS = 2000;
const STALE_AFTER_MS = 5000; // beyond the interval
const TYPING_DELAY_MS = 150;
const INTERVAL_PER_ITEM_MS = 3; // 2,000 workers refresh every 6 s
// Without a quorum, requests for the director are slow. They must not delay the node's status.
const LANE_WIDTH = { page: 3, status: 1 };

/**
 * @typedef {object} Options
 * @property {Query} [query] may change; the previous result stays until the new one arrives
 * @property {string} [name] tells apart the resources of one page that have the same path
 * @property {boolean} [allPages] follow the cursors of a list to its end
 * @property {number} [itemsMax] but stop at this many; `next_cursor` then tells whether there are more
 * @property {number} [intervalMs]
 * @property {keyof typeof LANE_WIDTH} [lane]
 * @property {(data: any) => void} [onData]
 */

/** @type {Set<Resource<unknown>>} */
const resources = new Set();
let timer = 0;

/** @template T */
export class Resource {
  /** @type {T | null} */
  data = null;
  /** @type {ApiError | null} */
  error = null;
  /** @type {AbortController | null} */
  request = null;
  updatedAt = 0;
  dueAt = 0;
  /** The URL, with its query, that `data` came from. */
  loadedUrl = '';

  /**
   * @param {string} path
   * @param {Options} options
   */
  constructor(path, options) {
    this.path = path;
    this.options = options;
    this.query = options.query ?? {};
    this.lane = options.lane ?? 'page';
    this.intervalMs = options.intervalMs ?? INTERVAL_MS;
    resources.add(this);
    queueMicrotask(poll);
  }

  get url() {
    return withQuery(this.path, this.query);
  }

  get stale() {
    const overdue = Date.now() - this.updatedAt > this.intervalMs + STALE_AFTER_MS;
    return this.data !== null && (this.error !== null || overdue);
  }

  /** @param {Query} query */
  setQuery(query) {
    if (withQuery(this.path, query) === this.url) return;
    this.query = query;
    this.dueAt = performance.now() + TYPING_DELAY_MS;
    this.request?.abort();
    queueMicrotask(poll);
  }

  /** @param {AbortSignal} signal */
  async fetch(signal) {
    const data = await get(this.url, signal);
    if (!this.options.allPages) return data;
    while (data.next_cursor && data.items.length < (this.options.itemsMax ?? Infinity)) {
      const page = await get(withQuery(this.path, { ...this.query, cursor: data.next_cursor }), signal);
      data.items.push(...page.items);
      data.next_cursor = page.next_cursor;
    }
    this.intervalMs = Math.max(this.options.intervalMs ?? INTERVAL_MS, data.items.length * INTERVAL_PER_ITEM_MS);
    return data;
  }

  /** @param {ApiError} error */
  fail(error) {
    if (error.status === 401) return; // the login page takes over
    this.error = error;
    if (!error.temporary || this.loadedUrl !== this.url) this.data = null;
  }

  async load() {
    this.request = new AbortController();
    this.dueAt = Infinity;
    const { signal } = this.request;
    try {
      this.data = await this.fetch(signal);
      this.error = null;
      this.loadedUrl = this.url;
      this.updatedAt = Date.now();
      this.options.onData?.(this.data);
    } catch (error) {
      if (!signal.aborted) this.fail(/** @type {ApiError} */ (error));
    }
    this.request = null;
    const delayMs = this.error ? INTERVAL_MS : this.intervalMs;
    this.dueAt = Math.min(this.dueAt, performance.now() + delayMs);
    redraw();
    poll();
  }

  close() {
    resources.delete(this);
    this.request?.abort();
  }
}

/** Start the requests that are due, and set a timer for the next. */
function poll() {
  clearTimeout(timer);
  if (document.hidden || session.state !== 'active') return;
  const all = [...resources];
  for (const resource of all.filter((r) => !r.request).sort((a, b) => a.dueAt - b.dueAt)) {
    const waitMs = resource.dueAt - performance.now();
    if (waitMs > 0) {
      timer = setTimeout(poll, waitMs);
      return;
    }
    const busy = all.filter((other) => other.request && other.lane === resource.lane);
    if (busy.length < LANE_WIDTH[resource.lane]) resource.load();
  }
}

function refresh() {
  for (const resource of resources) resource.dueAt = 0;
  setTimeout(poll); // after a login has updated the session
}

/** @type {(segments: string[], options?: Options) => Resource<any>} */
export function live(segments, options = {}) {
  const path = apiUrl(segments);
  // Page data is not carried over to another page, where it may have a different query.
  const scope = options.lane === 'status' ? '' : location.hash.split('?')[0];
  const resource = retain(`${scope} ${path} ${options.name ?? ''}`, () => new Resource(path, options));
  resource.setQuery(options.query ?? {});
  return resource;
}

export const anyStale = () => [...resources].some((r) => r.stale || r.error?.temporary);

apiEvents.addEventListener('changed', refresh);
document.addEventListener('visibilitychange', refresh);
