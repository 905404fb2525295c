/**
 * Reads the `*.prom` files of a folder, in the order of their names.
 *
 * 1. A file that is malformed, too large, or in conflict with an earlier file loses only its own series. It
 *    is logged once, and again only after it was valid or absent in between.
 * 2. A file is parsed again only when it has changed.
 * 3. All I/O is on a pool thread, because the folder may be on a file system that hangs.
 */
import { constants } from 'node:fs';
import { open, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { Fault, type Logger } from '@ringwatch/kernel';
import { formatSeriesKey, metricName } from '@ringwatch/metrics';
import { isReservedSeries } from '../extra/base-metrics.ts';
import type { Reading, SlowSource } from '../extra/extra-source.ts';
import { parseTextfile } from './parse-textfile.ts';

export const FILES_MAX = 100;
export const FILE_BYTES_MAX = 1024 * 1024;
/** For all files together. */
export const SERIES_MAX = 1_000;

interface ParsedFile {
  /** Changes whenever the file does. */
  readonly version: string;
  readonly modifiedSeconds: number;
  /** The values, or the reason why the file is invalid. */
  readonly content: ReadonlyMap<string, number> | string;
}

export class TextfileSource implements SlowSource {
  readonly periodMs = 5_000;
  readonly #folder: string;
  readonly #logger: Logger;
  #files = new Map<string, ParsedFile>();
  /** The reason for each file that the previous reading skipped. */
  #skipped = new Map<string, string>();

  constructor(folder: string, logger: Logger) {
    this.#folder = folder;
    this.#logger = logger;
  }

  async read(): Promise<Reading> {
    const names = (await readdir(this.#folder)).filter((name) => /^[^.].*\.prom$/s.test(name)).sort();
    const files = new Map<string, ParsedFile>();
    const skipped = new Map<string, string>();
    const values = new Map<string, number>();
    const times = new Map<string, number>();
    for (const name of names.slice(0, FILES_MAX)) {
      const file = await this.#load(name);
      if (file === undefined) continue;
      const problem = typeof file.content === 'string' ? file.content : merge(file.content, values);
      // The series of a skipped file are not cached, so that memory is bounded by SERIES_MAX.
      if (problem === undefined || problem === file.content) files.set(name, file);
      if (problem !== undefined) skipped.set(name, problem);
      else times.set(formatSeriesKey('textfile_timestamp_seconds', { file: name }), file.modifiedSeconds);
    }
    const firstBeyond = names[FILES_MAX];
    if (firstBeyond !== undefined)
      skipped.set(firstBeyond, `this file and later ones exceed the limit of ${FILES_MAX}; merge files`);
    for (const [name, problem] of skipped)
      if (!this.#skipped.has(name))
        this.#logger.warn({ file: join(this.#folder, name), problem }, 'skipped a text file');
    this.#files = files;
    this.#skipped = skipped;
    const problems = [...skipped].map(([name, problem]) => `${name}: ${problem}`);
    return { values: new Map([...values, ...times, ['textfile_skipped_files', skipped.size]]), problems };
  }

  /** Returns undefined if the file was deleted meanwhile. */
  async #load(name: string): Promise<ParsedFile | undefined> {
    const path = join(this.#folder, name);
    let version = '';
    try {
      const stats = await stat(path);
      version = `${stats.ino} ${stats.size} ${stats.mtimeMs} ${stats.ctimeMs}`;
      const cached = this.#files.get(name);
      if (cached?.version === version) return cached;
      if (!stats.isFile()) throw new Fault('invalid_argument', 'not a regular file');
      const content = parseTextfile(await readBounded(path, stats.size), SERIES_MAX);
      return { version, modifiedSeconds: Math.floor(stats.mtimeMs / 1_000), content };
    } catch (error) {
      if (error instanceof Fault) return { version, modifiedSeconds: 0, content: error.detail };
      const { code, message } = error as NodeJS.ErrnoException;
      // An I/O error may be transient, so it gets no version and the file is read again.
      return code === 'ENOENT' ? undefined : { version: '', modifiedSeconds: 0, content: message };
    }
  }
}

async function readBounded(path: string, size: number): Promise<Buffer> {
  if (size > FILE_BYTES_MAX)
    throw new Fault('invalid_argument', `the file has ${size} bytes (limit ${FILE_BYTES_MAX}); shorten it`);
  const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(size), 0, size, 0);
    return buffer.subarray(0, bytesRead);
  } finally {
    await file.close();
  }
}

/** Adds all series of a file to `values`, or adds none and returns the reason. */
function merge(file: ReadonlyMap<string, number>, values: Map<string, number>): string | undefined {
  if (values.size + file.size > SERIES_MAX)
    return `its ${file.size} series exceed the limit of ${SERIES_MAX} for all files; write fewer series`;
  for (const key of file.keys()) {
    if (isReservedSeries(key)) return `the agent itself reports ${metricName(key)}; rename the metric`;
    if (values.has(key)) return `an earlier file also has the series ${key}; add a distinguishing label`;
  }
  for (const [key, value] of file) values.set(key, value);
  return undefined;
}
