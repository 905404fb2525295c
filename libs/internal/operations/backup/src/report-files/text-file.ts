/** Streams text files of any size. */
import { createReadStream } from 'node:fs';
import process from 'node:process';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { Fault, toFault } from '@ringwatch/kernel';
import { BOM_BYTES_MAX, createDecoder } from '@ringwatch/kernel/text';
import type { Report } from '@ringwatch/metrics';
import { Failure } from '@ringwatch/operator-client';

/** Reports in batches. */
export type Pages = AsyncIterable<readonly Report[]> | Iterable<readonly Report[]>;

/** Unvalidated reports from a file. `lines` has the line of each, if the format has one report per line. */
export type FilePage = readonly unknown[] & { readonly lines?: readonly number[] };

export interface ReadOptions {
  /** Encoding of a text file without a BOM. Default: UTF-8. */
  readonly encoding?: string | undefined;
  /** Decimal separator of a CSV file. Default: inferred from the file. */
  readonly decimalSeparator?: '.' | ',' | undefined;
  /** The host of the rows of a CSV file that name none. */
  readonly host?: string | undefined;
  /** The name of the series of a CSV file that have none. */
  readonly metric?: string | undefined;
  /** The titles of the columns of a CSV or Parquet file that identify series. Default: inferred. */
  readonly labels?: readonly string[] | undefined;
  /** The order in dates such as 03/04/2027. Without it, such a date is refused. */
  readonly dateOrder?: 'dmy' | 'mdy' | undefined;
  /** The offset of the times in a CSV file that have none. Default: 0. */
  readonly utcOffsetSeconds?: number | undefined;
  /** Receives notices about parts of the file that were ignored or interpreted. */
  readonly warn?: (notice: string) => void;
}

const PART_CHARS = 1024 * 1024;
const READ_BYTES = 256 * 1024;
/** Exceeds the largest report that a broker can be configured to accept. */
const LINE_CHARS_MAX = 64 * 1024 * 1024;
const GZIP_MAGIC = Buffer.of(0x1f, 0x8b);
const ENCODING_REMEDY = 'save it as UTF-8 text, or name its encoding, as in --encoding windows-1252';

/** Names a file in messages. */
export function sourceOf(file: string): string {
  return file === '-' ? 'standard input' : file;
}

/** Formats reports with `format` and joins them into parts of about 1 MiB. */
export async function* textParts(pages: Pages, format: (report: Report) => string): AsyncGenerator<string> {
  let text = '';
  for await (const reports of pages) {
    for (const report of reports) {
      text += format(report);
      if (text.length < PART_CHARS) continue;
      yield text;
      text = '';
    }
  }
  yield text;
}

/** Yields the lines of a file in batches. LF, CRLF and CR end a line; U+2028 may be part of a label value. */
export async function* linesOf(file: string, options: ReadOptions): AsyncGenerator<readonly string[]> {
  let rest = '';
  for await (const chunk of textOf(file, options)) {
    // A final CR stays in `rest`, because an LF may follow in the next chunk.
    const lines = /[\r\n]/.test(chunk) ? (rest + chunk).split(/\r?\n|\r(?!$)/) : [rest + chunk];
    rest = lines.pop() as string;
    if (rest.length > LINE_CHARS_MAX)
      throw new Failure(`${sourceOf(file)} has a line of more than ${LINE_CHARS_MAX} characters`);
    if (lines.length > 0) yield lines;
  }
  if (rest !== '') yield rest.split('\r');
}

/**
 * Yields the decoded text of a file. Gzip is recognised by content, not by name.
 * @param file a path, or `-` for standard input.
 */
export async function* textOf(file: string, { encoding }: ReadOptions): AsyncGenerator<string> {
  const source = sourceOf(file);
  try {
    const input = file === '-' ? process.stdin : createReadStream(file, { highWaterMark: READ_BYTES });
    const { head, all } = await peek<Buffer>(input, GZIP_MAGIC.length);
    const isGzip = Buffer.concat(head).subarray(0, GZIP_MAGIC.length).equals(GZIP_MAGIC);
    // An error of any stage also ends the iteration of the last stream.
    const bytes: AsyncIterable<Buffer> = isGzip ? pipeline(all, createGunzip(), () => undefined) : all;
    const content = await peek(bytes, BOM_BYTES_MAX);
    const decode = createDecoder(Buffer.concat(content.head), { source, encoding, remedy: ENCODING_REMEDY });
    for await (const chunk of content.all) yield decode(chunk, { stream: true });
    yield decode();
  } catch (error) {
    throw new Failure(
      error instanceof Fault ? error.detail : `cannot read ${source}: ${toFault(error).detail}`,
    );
  }
}

/** Reads chunks into `head` until their length reaches `length`. `all` yields the input from its start. */
export async function peek<Chunk extends { readonly length: number }>(
  input: AsyncIterable<Chunk>,
  length: number,
): Promise<{ readonly head: readonly Chunk[]; readonly all: AsyncIterable<Chunk> }> {
  const iterator = input[Symbol.asyncIterator]();
  const head: Chunk[] = [];
  for (let read = 0; read < length;) {
    const next = await iterator.next();
    if (next.done === true) break;
    head.push(next.value);
    read += next.value.length;
  }
  async function* all(): AsyncGenerator<Chunk> {
    try {
      yield* head;
      yield* { [Symbol.asyncIterator]: () => iterator };
    } finally {
      await iterator.return?.();
    }
  }
  return { head, all: all() };
}
