/**
 * Rewrites the head of a response into a form that Node's parser accepts. Go and browsers accept heads that
 * Node refuses even in its lenient mode, such as one with a blank in a header name or a repeated
 * `Content-Length`. Node still parses the result, and reads the body.
 */
import type { Socket } from 'node:net';

export const HEAD_BYTES_MAX = 1024 * 1024;
const LINE_FEED = 0x0a;
const STATUS_LINE = /^HTTP\/(\d\.\d) +(\d{3})( .*)?$/;
const INTERIM_STATUS = /^1(?!01)/;
const TOKEN = /^[\w!#$%&'*+.^`|~-]+$/;
const KNOWN_VERSIONS = new Set(['0.9', '1.0', '1.1', '2.0']);
const NOT_HTTP = 'the response is not HTTP; check the scheme and the port';

/** Call it at a request's `socket` event, when Node's parser has begun to listen. */
export function readLeniently(socket: Socket): void {
  const parsers = socket.listeners('data') as ((data: Buffer) => void)[];
  const reader = new HeadReader();
  const onData = (data: Buffer): void => {
    if (socket.destroyed) return;
    let rewritten: Buffer | undefined;
    try {
      rewritten = reader.push(data);
    } catch (error) {
      socket.destroy(error as Error);
    }
    if (rewritten === undefined) return;
    for (const parser of parsers) socket.on('data', parser);
    socket.off('data', onData).emit('data', rewritten);
  };
  socket.on('data', onData);
  for (const parser of parsers) socket.off('data', parser);
}

/** Collects the head of the final response. Interim responses are dropped, and count towards the limit. */
export class HeadReader {
  #status: RegExpExecArray | null = null;
  #lines: string[] = [];
  #partialLine = '';
  #bytes = 0;

  /**
   * Returns the rewritten head and the rest of `data`, or undefined while the head is incomplete.
   * @throws if the head is malformed or too large.
   */
  push(data: Buffer): Buffer | undefined {
    for (let start = 0; start < data.length;) {
      const lineFeed = data.indexOf(LINE_FEED, start);
      const end = lineFeed < 0 ? data.length : lineFeed + 1;
      this.#bytes += end - start;
      if (this.#bytes > HEAD_BYTES_MAX)
        throw new Error(`the headers of the response exceed ${HEAD_BYTES_MAX} bytes; correct the server`);
      this.#partialLine += data.toString('latin1', start, end);
      start = end;
      const head = lineFeed < 0 ? undefined : this.#endLine();
      if (head !== undefined) return Buffer.concat([Buffer.from(head, 'latin1'), data.subarray(end)]);
    }
    // Another protocol may never send a line feed.
    if (this.#status === null && !'HTTP/'.startsWith(this.#partialLine.slice(0, 5).trim()))
      throw new Error(NOT_HTTP);
    return undefined;
  }

  /** Returns the rewritten head if the line ends it. */
  #endLine(): string | undefined {
    const line = this.#partialLine.replace(/\r?\n$/, '').replaceAll('\r', ' ');
    this.#partialLine = '';
    if (this.#status === null) {
      this.#status = STATUS_LINE.exec(line);
      if (this.#status === null && line !== '') throw new Error(NOT_HTTP);
      return undefined;
    }
    if (line !== '') {
      this.#lines.push(line);
      return undefined;
    }
    const [, version = '', status = '', reason = ''] = this.#status;
    if (INTERIM_STATUS.test(status)) {
      this.#status = null;
      this.#lines = [];
      return undefined;
    }
    const statusLine = `HTTP/${KNOWN_VERSIONS.has(version) ? version : '1.1'} ${status}${reason}`;
    return [statusLine, ...rewriteHeaders(this.#lines, version, status), '', ''].join('\r\n');
  }
}

/** Unfolds the headers, drops those without a valid name, and leaves at most one that frames the body. */
function rewriteHeaders(lines: readonly string[], version: string, status: string): string[] {
  const folded = lines.join('\n');
  if (folded.includes('\0')) throw malformed('a NUL byte');
  const headers: string[] = [];
  const lengths = new Set<string>();
  let isChunked = false;
  for (const line of folded.replaceAll(/\n[ \t]+/g, ' ').split('\n')) {
    const colon = line.indexOf(':');
    const name = line.slice(0, colon).trim().toLowerCase();
    if (colon < 0 || !TOKEN.test(name)) continue;
    const value = line.slice(colon + 1);
    if (name === 'content-length') for (const length of value.split(',')) lengths.add(length.trim());
    else if (name === 'transfer-encoding') isChunked ||= /\bchunked\b/i.test(value);
    else headers.push(`${name}:${value}`);
  }
  if (status === '204' || status === '304') return headers;
  if (isChunked && version !== '1.0') return [...headers, 'transfer-encoding: chunked'];
  const [length] = lengths;
  if (length === undefined) return headers;
  if (lengths.size > 1 || !/^\d+$/.test(length)) throw malformed('Content-Length is not one number');
  return [...headers, `content-length: ${length}`];
}

function malformed(problem: string): Error {
  return new Error(`the response has a malformed header (${problem}); correct the server`);
}
