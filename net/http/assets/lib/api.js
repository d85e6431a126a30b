// Requests to the HTTPS API, authenticated by the session cookie.
import { withQuery } from './router.js';
/** @import { Query } from './router.js' */

const READ_TIMEOUT_MS = 15_000;
const WRITE_TIMEOUT_MS = 120_000;

/** Fires `unauthenticated` when the session is refused, and `changed` after each write. */
export const apiEvents = new EventTarget();

export class ApiError extends Error {
  /**
   * @param {number} status 0 if there was no response
   * @param {string} message
   * @param {string} [field] of the request, if one is the cause
   */
  constructor(status, message, field) {
    super(message);
    this.status = status;
    this.field = field;
  }

  get temporary() {
    return this.status === 0 || this.status === 429 || this.status >= 500;
  }
}

/**
 * The URL is relative, so that a reverse proxy can serve witan under a prefix.
 * @type {(segments: string[], query?: Query) => string}
 */
export function apiUrl(segments, query = {}) {
  return withQuery(`v1/${segments.map(encodeURIComponent).join('/')}`, query);
}

/** @type {(url: string, options: RequestInit) => Promise<Response>} */
async function open(url, options) {
  const response = await fetch(url, { cache: 'no-store', ...options }).catch(() => {
    throw new ApiError(0, 'The scheduler does not respond');
  });
  if (response.ok) return response;
  if (response.status === 401) apiEvents.dispatchEvent(new Event('unauthenticated'));
  const body = await response.json().catch(() => null);
  throw new ApiError(response.status,
    body?.error?.message ?? `The request failed with HTTP status ${response.status}`, body?.error?.field);
}

/** @type {(url: string, options: RequestInit) => Promise<any>} */
async function request(url, options) {
  const response = await open(url, options);
  if (response.status === 204) return { warning: response.headers.get('Witan-Warning') };
  return response.json().catch(() => {
    throw new ApiError(0, 'The response was incomplete');
  });
}

/**
 * Read server-sent events, each with one line of JSON. EventSource would hide why a request failed.
 * @param {string} url
 * @param {AbortSignal} signal
 */
export async function* readEvents(url, signal) {
  const body = /** @type {ReadableStream} */ ((await open(url, { signal })).body);
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let read = await reader.read(); !read.done; read = await reader.read()) {
    const blocks = (rest + read.value).split('\n\n');
    rest = blocks.pop() ?? '';
    for (const lines of blocks.map((block) => block.split('\n'))) {
      const [name, id, data] = ['event: ', 'id: ', 'data: '].map((prefix) =>
        lines.find((line) => line.startsWith(prefix))?.slice(prefix.length));
      signal.throwIfAborted();
      if (name && data) yield { name, id, data: JSON.parse(data) };
    }
  }
}

/** @type {(url: string, cancel?: AbortSignal) => Promise<any>} */
export function get(url, cancel) {
  const timeout = AbortSignal.timeout(READ_TIMEOUT_MS);
  return request(url, { signal: cancel ? AbortSignal.any([cancel, timeout]) : timeout });
}

/**
 * The items of a list, following its cursors.
 * @type {(segments: string[], query?: Query) => AsyncGenerator<any>}
 */
export async function* readItems(segments, query = {}) {
  let cursor = null;
  do {
    const page = await get(apiUrl(segments, { ...query, cursor }));
    yield* page.items;
    cursor = page.next_cursor;
  } while (cursor);
}

/** @type {(url: string) => Promise<Blob>} */
export async function getBytes(url) {
  return (await open(url, {})).blob().catch(() => {
    throw new ApiError(0, 'The response was incomplete');
  });
}

/** @typedef {(method: string, url: string, body?: object, headers?: Record<string, string>) => Promise<any>} Write */

/** @type {Write} For one of many writes. Call refreshData() after the last. */
export const sendWithoutRefresh = (method, url, body, headers) => request(url, {
  method,
  body: JSON.stringify(body),
  headers: { 'Content-Type': 'application/json', 'X-Witan-CSRF': '1', ...headers },
  signal: AbortSignal.timeout(WRITE_TIMEOUT_MS),
});

export const refreshData = () => apiEvents.dispatchEvent(new Event('changed'));

/** @type {Write} */
export async function sendTo(method, url, body, headers) {
  const result = await sendWithoutRefresh(method, url, body, headers);
  refreshData();
  return result;
}

/** @type {(method: string, segments: string[], body?: object, headers?: Record<string, string>) => Promise<any>} */
export const send = (method, segments, body, headers) => sendTo(method, apiUrl(segments), body, headers);

/** @type {(segments: string[], query: Query, body: Blob) => Promise<any>} */
export function sendBytes(segments, query, body) {
  const headers = { 'Content-Type': 'application/octet-stream', 'X-Witan-CSRF': '1' };
  return request(apiUrl(segments, query), { method: 'POST', body, headers });
}

/** @type {(href: string, fileName: string) => void} */
const save = (href, fileName) => Object.assign(document.createElement('a'), { href, download: fileName }).click();

/** @type {(content: Blob, fileName: string) => void} */
export function saveBlob(content, fileName) {
  const url = URL.createObjectURL(content);
  save(url, fileName);
  URL.revokeObjectURL(url);
}

/**
 * Have the browser save a response. It is tried first, because a failed download hides its reason.
 * @param {string[]} segments
 * @param {Record<string, string>} [query]
 */
export async function download(segments, query = {}) {
  await (await open(apiUrl(segments, query), {})).body?.cancel();
  save(apiUrl(segments, query), '');
}

let unconfirmed = { content: '', key: '' };

/**
 * Start a job. Repeating a submission whose response was lost reuses its
 * idempotency key, so the job runs once.
 * @type {(segments: string[], body?: object) => Promise<{id: string, warnings: string[]}>}
 */
export async function submitJob(segments, body) {
  const content = JSON.stringify([segments, body]);
  if (unconfirmed.content !== content) unconfirmed = { content, key: crypto.randomUUID() };
  const { id, warnings } = await send('POST', segments, body, { 'Idempotency-Key': unconfirmed.key });
  unconfirmed.content = '';
  return { id, warnings };
}
