// Follows a job's output and keeps its tail. The stream closes while the tab is hidden, and resumes
// from the last event after that or after an error.
import { apiUrl } from './api.js';
import { size } from './format.js';
import { redraw } from './render.js';
import { session } from './session.js';
/** @import { Query } from './router.js' */

// These keep layout fast. The download link has the rest.
const LENGTH_MAX = 256 * 1024;
const CHUNKS_MAX = 2000;
const CHUNK_LENGTH = 4096;
const RETRY_MS = 2000;

// eslint-disable-next-line no-control-regex
const TERMINAL_ESCAPES = /\x1b\[[0-?]*[ -/]*[@-~]/g;

export class OutputStream {
  /** @type {{key: number, kind: string, text: string}[]} The kind is stdout, stderr or note. */
  chunks = [];
  /** @type {'connecting' | 'streaming' | 'reconnecting' | 'ended'} */
  state = 'connecting';
  truncated = false;
  error = '';
  /** @type {EventSource | null} */
  #source = null;
  #lastEventId = '';
  #length = 0;
  #timer = 0;
  /** @type {Set<string>} Streams of which some output has arrived. */
  #seen = new Set();

  /**
   * @param {string} job
   * @param {Query} query
   */
  constructor(job, query) {
    this.job = job;
    this.query = query;
    document.addEventListener('visibilitychange', this.#connect);
    this.#connect();
  }

  close() {
    document.removeEventListener('visibilitychange', this.#connect);
    this.#disconnect();
  }

  #disconnect() {
    clearTimeout(this.#timer);
    this.#source?.close();
  }

  #retry() {
    this.#disconnect();
    this.state = 'reconnecting';
    this.#timer = setTimeout(this.#connect, RETRY_MS);
  }

  #connect = () => {
    this.#disconnect();
    if (document.hidden) return;
    if (session.state !== 'active') {
      this.#retry();
      return;
    }
    this.#source = new EventSource(apiUrl(['jobs', this.job, 'output', 'stream'],
      { ...this.query, tail_bytes: LENGTH_MAX, last_event_id: this.#lastEventId }));
    this.#on('open', () => { this.state = 'streaming'; });
    this.#on('error', () => this.#retry());
    this.#on('attempt', (attempt) => this.#begin(attempt));
    this.#on('output', (output) => this.#write(output));
    this.#on('gap', ({ bytes, stream, reason }) =>
      this.#append('note', `${size(bytes)} of ${stream} missing: ${reason}`));
    this.#on('end', () => this.#end(''));
    this.#on('failure', ({ error }) => this.#end(error.message));
  };

  /** @type {(name: string, handle: (data: any) => void) => void} */
  #on(name, handle) {
    this.#source?.addEventListener(name, (event) => {
      this.#lastEventId = event.lastEventId || this.#lastEventId;
      handle(event.data && JSON.parse(event.data));
      redraw();
    });
  }

  /** @param {{step: number, name: string | null, attempt: number}} begun */
  #begin({ step, name, attempt }) {
    if (name || step > 1) this.#append('note', `Step ${name ?? step}, attempt ${attempt}`);
    else if (attempt > 1) this.#append('note', `Attempt ${attempt}`);
  }

  /** @param {{step: number, stream: string, offset: number, text: string}} output */
  #write({ step, stream, offset, text }) {
    this.truncated ||= offset > 0 && !this.#seen.has(stream + step);
    this.#seen.add(stream + step);
    this.#append(stream, text);
  }

  /** @type {(kind: string, text: string) => void} */
  #append(kind, text) {
    let last = this.chunks.at(-1);
    if (!last || last.kind !== kind || kind === 'note' || last.text.length > CHUNK_LENGTH) {
      last = { key: (last?.key ?? 0) + 1, kind, text: '' };
      this.chunks.push(last);
    }
    this.#length -= last.text.length;
    last.text = (last.text + text).replace(TERMINAL_ESCAPES, '');
    this.#length += last.text.length;
    while (this.chunks.length > (this.#length > LENGTH_MAX ? 1 : CHUNKS_MAX)) {
      this.#length -= this.chunks.shift()?.text.length ?? 0;
      this.truncated = true;
    }
  }

  /** @param {string} error */
  #end(error) {
    this.close();
    this.state = 'ended';
    this.error = error;
  }
}
