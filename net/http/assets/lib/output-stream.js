// Follows a job's output and keeps its tail. The stream closes while the tab is hidden, and resumes
// from the last event after that or after an error.
import { ApiError, apiUrl, readEvents } from './api.js';
import { size } from './format.js';
import { redraw } from './render.js';
import { session } from './session.js';
import { TerminalDecoder } from './terminal.js';
/** @import { Query } from './router.js' */

// These keep layout fast. The download link has the rest.
const LENGTH_MAX = 256 * 1024;
const LINES_MAX = 2000;
const CHUNK_LENGTH = 1024;
const REDRAW_MS = 100;
const RETRY_MS = 2000;

/** @type {(gap: {stream: string | null, bytes: number | null, reason: string}) => string} */
export const describeGap = ({ stream, bytes, reason }) =>
  `${bytes ? `${size(bytes)} of ${stream}` : 'Output'} missing: ${reason}`;

export class OutputStream {
  /** @type {{key: number, kind: string, text: string, lines: number}[]} The kind is stdout, stderr or note. */
  chunks = [];
  /** @type {'connecting' | 'streaming' | 'reconnecting' | 'ended'} */
  state = 'connecting';
  truncated = false;
  error = '';
  #request = new AbortController();
  #lastEventId = '';
  #length = 0;
  #lines = 0;
  #redrawTimer = 0;
  #timer = 0;
  /** @type {Map<string, TerminalDecoder>} For the current attempt's streams that have had output. */
  #decoders = new Map();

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
    this.#request.abort();
  }

  #connect = async () => {
    this.#disconnect();
    if (document.hidden) return;
    this.#request = new AbortController();
    const { signal } = this.#request;
    if (session.state === 'active') await this.#read(signal);
    redraw();
    if (signal.aborted) return;
    this.state = 'reconnecting';
    this.#timer = setTimeout(this.#connect, RETRY_MS);
  };

  /** @param {AbortSignal} signal */
  async #read(signal) {
    const url = apiUrl(['jobs', this.job, 'output', 'stream'],
      { ...this.query, tail_bytes: LENGTH_MAX, last_event_id: this.#lastEventId });
    try {
      for await (const { name, id, data } of readEvents(url, signal)) {
        this.#lastEventId = id ?? this.#lastEventId;
        this.state = 'streaming';
        this.error = '';
        this.#handle(name, data);
        this.#redrawSoon();
      }
    } catch (error) {
      if (signal.aborted || !(error instanceof ApiError)) return;
      if (error.temporary || error.status === 401) this.error = error.message;
      else this.#end(error.message);
    }
  }

  #redrawSoon() {
    if (this.#redrawTimer) return;
    this.#redrawTimer = setTimeout(() => {
      this.#redrawTimer = 0;
      redraw();
    }, REDRAW_MS);
  }

  /** @type {(name: string, data: any) => void} */
  #handle(name, data) {
    if (name === 'output') this.#write(data);
    if (name === 'attempt') this.#begin(data);
    if (name === 'gap') this.#gap(data);
    if (name === 'end') this.#end('');
    // Without a session, the stream resumes after the next login.
    if (name === 'failure' && data.error.code !== 'unauthenticated') this.#end(data.error.message);
  }

  /** @param {{step: number, name: string | null, attempt: number}} begun */
  #begin({ step, name, attempt }) {
    this.#decoders.clear();
    if (name || step > 1) this.#append('note', `Step ${name ?? step}, attempt ${attempt}`);
    else if (attempt > 1) this.#append('note', `Attempt ${attempt}`);
  }

  /** @param {{stream: string | null, bytes: number | null, reason: string}} gap */
  #gap(gap) {
    this.#append('note', describeGap(gap));
    if (gap.stream) this.#decoders.set(gap.stream, new TerminalDecoder());
  }

  /** @param {{stream: string, offset: number, text: string}} output */
  #write({ stream, offset, text: part }) {
    this.truncated ||= offset > 0 && !this.#decoders.has(stream);
    const decoder = this.#decoders.get(stream) ?? new TerminalDecoder();
    this.#decoders.set(stream, decoder);
    for (const { text, replacesLine } of decoder.decode(part)) {
      if (replacesLine) this.#eraseLine(stream);
      this.#append(stream, text);
    }
  }

  /**
   * Remove the stream's unfinished line. Text of the other stream stays.
   * @param {string} stream
   */
  #eraseLine(stream) {
    for (let i = this.chunks.length - 1; this.chunks[i]?.kind === stream; i--) {
      const chunk = this.chunks[i];
      const kept = chunk.text.lastIndexOf('\n') + 1;
      this.#length -= chunk.text.length - kept;
      chunk.text = chunk.text.slice(0, kept);
      if (kept > 0 || this.chunks[i - 1]?.kind !== stream) return;
      this.chunks.pop();
    }
  }

  /** @type {(kind: string, text: string) => void} */
  #append(kind, text) {
    let last = this.chunks.at(-1);
    if (!last || last.kind !== kind || kind === 'note' || last.text.length > CHUNK_LENGTH) {
      last = { key: (last?.key ?? 0) + 1, kind, text: '', lines: 0 };
      this.chunks.push(last);
    }
    const lines = text === '\n' ? 1 : 0;
    last.text += text;
    last.lines += lines;
    this.#length += text.length;
    this.#lines += lines;
    while (this.#length > LENGTH_MAX || Math.max(this.#lines, this.chunks.length) > LINES_MAX) {
      const [oldest] = this.chunks.splice(0, 1);
      this.#length -= oldest.text.length;
      this.#lines -= oldest.lines;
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
