/**
 * The folder of a backup, described in docs/internals/formats/backup.md.
 *
 * 1. Each part is a sequence of gzipped NDJSON files of bounded size.
 * 2. `backup.json` lists every file with its checksum. It is written last, so an interrupted backup has none.
 */
import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import { EXIT, Failure, type Retention } from '@ringwatch/operator-client';

/** The content of `backup.json`. Version 1 has only reports, 3 adds samples, and 4 their rollups. */
export interface Backup {
  readonly version: number;
  /**
   * The start time of the backup, ISO 8601. The backup has all data from before then, and some later data.
   */
  readonly time: string;
  /** Glob of the host ids that it covers. */
  readonly hosts: string;
  readonly reports: number;
  readonly samples?: number;
  /** One sentence for each gap. */
  readonly lacks: readonly string[];
  /** The files of reports. */
  readonly files: readonly (BackupFile & { readonly reports: number })[];
  /** The report retention of the system that was backed up. */
  readonly retention?: Retention | undefined;
  readonly parts?: Readonly<Record<'hosts' | 'rollups' | 'configuration', readonly PartFile[]>> & {
    readonly samples?: readonly PartFile[];
    readonly sampleRollups?: readonly PartFile[];
    readonly metadata?: readonly PartFile[];
  };
}

interface BackupFile {
  readonly name: string;
  readonly bytes: number;
  /** Hex. */
  readonly sha256: string;
}

interface PartFile extends BackupFile {
  readonly lines: number;
}

/** An older reader would skip a newer part silently, so a backup has the version of its newest part. */
export const BACKUP_VERSIONS = { withoutSamples: 2, withSamples: 3, withSampleRollups: 4 };
const VERSION_MAX = BACKUP_VERSIONS.withSampleRollups;
const INDEX = 'backup.json';
/** The uncompressed size of a file, about ten times its size on disk. The last page may exceed it. */
const FILE_CHARS = 512 * 1024 * 1024;

interface FileOptions {
  /** Permissions, before the umask. */
  readonly mode: number;
  readonly fileChars: number;
}

/** JSON texts without line ends. */
type Page = readonly string[];

/** @throws {Failure} when `folder` is not empty. */
export async function createBackupFolder(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  if ((await readdir(folder)).length > 0)
    throw new Failure(`${folder} is not empty: a backup needs a folder of its own`, EXIT.usage);
}

/** Writes `pages` to the files `part-N.ndjson.gz`. */
export async function writePart(
  folder: string,
  part: string,
  pages: AsyncIterable<Page>,
  { mode = 0o666, fileChars = FILE_CHARS }: Partial<FileOptions> = {},
): Promise<PartFile[]> {
  const rest = pages[Symbol.asyncIterator]();
  const files: PartFile[] = [];
  for (let page = await rest.next(); page.done !== true; page = await rest.next()) {
    const name = `${part}-${String(files.length + 1).padStart(5, '0')}.ndjson.gz`;
    files.push({ name, ...(await writeOneFile(join(folder, name), { mode, fileChars }, page.value, rest)) });
  }
  return files;
}

/** Writes `first` and as many of `rest` as fit. */
async function writeOneFile(
  path: string,
  { mode, fileChars }: FileOptions,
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
  await pipeline(texts, joined, createGzip(), hashed, createWriteStream(path, { flush: true, mode }));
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

/** Completes the backup. */
export async function writeIndex(folder: string, backup: Backup): Promise<void> {
  const index = join(folder, INDEX);
  await writeFile(`${index}.part`, `${JSON.stringify(backup, undefined, 2)}\n`, { flush: true });
  await rename(`${index}.part`, index);
}

/**
 * Reads the index of a backup and verifies the checksums of all its files.
 * @throws {Failure} for a backup that was interrupted, was altered, or has a later version.
 */
export async function openBackup(folder: string): Promise<Backup> {
  const backup = await readIndex(folder);
  for (const { name, sha256 } of [...backup.files, ...Object.values(backup.parts ?? {}).flat()]) {
    const path = join(folder, basename(name));
    const hash = createHash('sha256');
    await pipeline(createReadStream(path), hash).catch(({ message }: Error) => {
      throw new Failure(`${path} cannot be read: ${message}`);
    });
    if (hash.digest('hex') !== sha256)
      throw new Failure(`${path} does not match its checksum in ${INDEX}; use another copy of the backup`);
  }
  return backup;
}

async function readIndex(folder: string): Promise<Backup> {
  const path = join(folder, INDEX);
  const text = await readFile(path, 'utf8').catch(({ code, message }: NodeJS.ErrnoException) => {
    if (code !== 'ENOENT') throw new Failure(`${path} cannot be read: ${message}`);
    throw new Failure(`${folder} has no ${INDEX}: it is not a backup, or the backup was interrupted`);
  });
  let backup: Partial<Backup> | null;
  try {
    backup = JSON.parse(text) as typeof backup;
  } catch (error) {
    throw new Failure(`${path} is not JSON: ${(error as Error).message}`);
  }
  const { version, files, lacks, parts = {} } = backup ?? {};
  if (typeof version === 'number' && version > VERSION_MAX)
    throw new Failure(`${path} has version ${version}, limit ${VERSION_MAX}; upgrade ringwatch`);
  if (typeof version !== 'number' || ![files, lacks, ...Object.values(parts)].every(Array.isArray))
    throw new Failure(`${path} is not the index of a backup: it needs "version", "files" and "lacks"`);
  return backup as Backup;
}

/** The lines of a part, page by page. {@link openBackup} has verified that they are as they were written. */
export async function* readPart<Line>(
  folder: string,
  files: readonly BackupFile[] = [],
): AsyncGenerator<readonly Line[]> {
  for (const { name } of files) {
    const text = createGunzip().setEncoding('utf8');
    // A read error also destroys the gunzip stream, so the loop below throws that error.
    pipeline(createReadStream(join(folder, basename(name))), text).catch(() => undefined);
    let rest = '';
    for await (const chunk of text as AsyncIterable<string>) {
      const lines = (rest + chunk).split('\n');
      rest = lines.pop() as string;
      yield lines.map((line) => JSON.parse(line) as Line);
    }
  }
}
