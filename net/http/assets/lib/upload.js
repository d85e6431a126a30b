// Packs files as a tar archive, and uploads the input of a job.
import { sendBytes } from './api.js';

const BLOCK = 512;
const NAME_BYTES = 100;
const FILE_BYTES_MAX = 8 ** 11 - 1;
const PART_BYTES = 512 * 1024;

/** @param {string} text */
const encode = (text) => new TextEncoder().encode(text);
/** @type {(value: number, digits: number) => string} */
const octal = (value, digits) => `${value.toString(8).padStart(digits, '0')}\0`;

/**
 * A GNU tar entry. A browser reveals no permissions, so every file is executable.
 * @type {(name: string, type: string, content: Blob, seconds: number) => Blob}
 */
function entry(name, type, content, seconds) {
  const header = new Uint8Array(BLOCK);
  const numbers = octal(0o755, 7) + octal(0, 7) + octal(0, 7) + octal(content.size, 11) + octal(seconds, 11);
  header.set(encode(name).subarray(0, NAME_BYTES));
  header.set(encode(numbers + ' '.repeat(8) + type), NAME_BYTES);
  header.set(encode('ustar  '), 257);
  header.set(encode(octal(header.reduce((sum, byte) => sum + byte, 0), 6)), 148);
  return new Blob([header, content, new Uint8Array((BLOCK - content.size % BLOCK) % BLOCK)]);
}

/** @param {File[]} files */
function archive(files) {
  const names = new Set();
  const entries = files.flatMap((file) => {
    // A browser reveals no directories either, so one file would replace the other.
    if (names.has(file.name)) throw new Error(`Two files are named ${file.name}; rename one`);
    names.add(file.name);
    if (file.size > FILE_BYTES_MAX) throw new Error(`${file.name} exceeds 8 GiB; use witan run --upload`);
    return [
      encode(file.name).length < NAME_BYTES ? '' : entry('././@LongLink', 'L', new Blob([file.name, '\0']), 0),
      entry(file.name, '0', file, Math.max(0, Math.floor(file.lastModified / 1000))),
    ];
  });
  return new Blob([...entries, new Uint8Array(2 * BLOCK)]);
}

/**
 * Returns the upload's ID, or '' if there is no content.
 * @type {(content: Blob, progress?: (percent: number) => void) => Promise<string>}
 */
export async function upload(content, progress) {
  let state = { id: '', session: '', size: 0 };
  while (state.size < content.size) {
    const { session, size: offset } = state;
    const more = String(offset + PART_BYTES < content.size);
    state = await sendBytes(['uploads'], session ? { more, session, offset } : { more },
      content.slice(offset, offset + PART_BYTES));
    progress?.(Math.floor(100 * state.size / content.size));
  }
  return state.id;
}

/** @type {(files: File[], progress: (percent: number) => void) => Promise<string>} */
export const uploadFiles = (files, progress) => upload(files.length > 0 ? archive(files) : new Blob(), progress);
