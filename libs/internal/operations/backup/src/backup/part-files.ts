/** The parts of a backup. Each is a sequence of gzipped NDJSON files of bounded size. */
import { createHash } from 'node:crypto';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import { Failure } from '@ringwatch/operator-client';

/** The folder or the bucket that has the files of one backup. */
export interface PartStore {
  /** Names a file in messages. */
  pathOf(name: string): string;
  write(name: string, content: AsyncIterable<Uint8Array>): Promise<void>;
  read(file: BackupFile): AsyncIterable<Uint8Array>;
}

export interface BackupFile {
  readonly name: string;
  readonly bytes: number;
  /** Hex. */
  readonly sha256: string;
}

export interface PartFile extends BackupFile {
  readonly lines: number;
}

/** The uncompressed size of a file, about ten times its size on disk. The last page may exceed it. */
const FILE_CHARS = 512 * 1024 * 1024;

interface FileOptions {
  readonly fileChars: number;
}

/** JSON texts without line ends. */
type Page = readonly string[];

/** Writes `pages` to the files `part-N.ndjson.gz`. */
export async function writePart(
  store: PartStore,
  part: string,
  pages: AsyncIterable<Page>,
  { fileChars = FILE_CHARS }: Partial<FileOptions> = {},
): Promise<PartFile[]> {
  const rest = pages[Symbol.asyncIterator]();
  const files: PartFile[] = [];
  for (let page = await rest.next(); page.done !== true; page = await rest.next()) {
    const name = `${part}-${String(files.length + 1).padStart(5, '0')}.ndjson.gz`;
    const write = (content: AsyncIterable<Buffer>): Promise<void> => store.write(name, content);
    files.push({ name, ...(await writeOneFile(write, fileChars, page.value, rest)) });
  }
  return files;
}

/** Writes `first` and as many of `rest` as fit. */
async function writeOneFile(
  write: (content: AsyncIterable<Buffer>) => Promise<void>,
  fileChars: number,
  first: Page,
  rest: AsyncIterator<Page>,
): Promise<Omit<PartFile, 'name'>> {
  const hash = createHash('sha256');
  let [chars, bytes, lines] = [0, 0, 0];
  async function* texts(): AsyncGenerator<string> {
    for (let page = first; ;) {
      for (const line of page) {
        lines++;
        chars += line.length;
        yield `${line}\n`;
      }
      if (chars >= fileChars) return;
      const next = await rest.next();
      if (next.done === true) return;
      page = next.value;
    }
  }
  async function* hashed(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      hash.update(chunk);
      bytes += chunk.length;
      yield chunk;
    }
  }
  await pipeline(texts, joined, createGzip(), hashed, write);
  return { bytes, sha256: hash.digest('hex'), lines };
}

/** Each write to zlib is a job in the thread pool, so short texts are joined first. */
async function* joined(texts: AsyncIterable<string>): AsyncGenerator<string> {
  let waiting = '';
  for await (const text of texts) {
    waiting += text;
    if (waiting.length < 65_536) continue;
    yield waiting;
    waiting = '';
  }
  yield waiting;
}

/** @throws {Failure} if the file is missing or was altered. */
export async function verifyFile(store: PartStore, file: BackupFile): Promise<void> {
  const path = store.pathOf(file.name);
  const hash = createHash('sha256');
  await pipeline(store.read(file), hash).catch(({ message }: Error) => {
    throw new Failure(`${path} cannot be read: ${message}`);
  });
  if (hash.digest('hex') !== file.sha256)
    throw new Failure(`${path} does not match its checksum; use another copy of the backup`);
}

/** The lines of a part, page by page. {@link verifyFile} has verified that they are as they were written. */
export async function* readPart<Line>(
  store: PartStore,
  files: readonly BackupFile[] = [],
): AsyncGenerator<readonly Line[]> {
  for (const file of files) {
    const text = createGunzip().setEncoding('utf8');
    // A read error also destroys the gunzip stream, so the loop below throws that error.
    pipeline(store.read(file), text).catch(() => undefined);
    let rest = '';
    for await (const chunk of text as AsyncIterable<string>) {
      const lines = (rest + chunk).split('\n');
      rest = lines.pop() as string;
      yield lines.map((line) => JSON.parse(line) as Line);
    }
  }
}

export async function readWholePart<Line>(store: PartStore, files?: readonly BackupFile[]): Promise<Line[]> {
  const lines: Line[] = [];
  for await (const page of readPart<Line>(store, files)) lines.push(...page);
  return lines;
}
