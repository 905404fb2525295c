/** Reads the files of a server that `ringwatch start` runs. No route serves them. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { toFault } from '@ringwatch/kernel';
import { findServerFolder, openRecoveryKey, readBrokerId } from '@ringwatch/launcher';
import { EXIT, Failure, tryParseJson, type BrokerApi } from '@ringwatch/operator-client';
import { expandFiles } from '@ringwatch/scrape/prometheus';
import { findReferences } from './file-references.ts';
import {
  SERVER_BYTES_MAX,
  SERVER_FILES_MAX,
  type Server,
  type ServerFile,
  type ServerLayout,
  type Syntax,
} from './server-part.ts';

export interface FolderCopy extends Server {
  /** One phrase for each file that exists and was not read. */
  readonly gaps: readonly string[];
  readonly warnings: readonly string[];
}

export interface ServerCopy extends FolderCopy {
  /** The public half of the folder's recovery key. Undefined if it is unusable, which is a gap. */
  readonly recipient: string | undefined;
}

export interface ServerRequest {
  /** The data folder that the command has found. */
  readonly nearest: string | undefined;
  /** Set by `--server-files`. */
  readonly isRequired: boolean;
}

/** A data folder's other files belong to its processes and its stores, which a restore replaces. */
const OWN_FILES: readonly (readonly [string, Syntax?])[] = [
  ['start.yml', 'settings'],
  ['secrets/start.yml', 'settings'],
  ['receivers.yml', 'configuration'],
  ['targets.yml', 'configuration'],
  ['listen.json'],
];
const BROKER_FOLDER = /^broker(-\d)?$/;

/**
 * Returns undefined unless `ringwatch start` runs the system of `broker` on this machine.
 * @throws {Failure} instead, if the files are required.
 */
export async function readServer(
  broker: BrokerApi,
  { nearest, isRequired }: ServerRequest,
): Promise<ServerCopy | undefined> {
  const cluster = await broker.cluster();
  let data = findServerFolder(cluster, await broker.status(), nearest);
  if (data === undefined && !isRequired) return undefined;
  // The launcher of a mounted folder may run in another container, where its record cannot be verified.
  data ??= resolve(nearest ?? '.ringwatch');
  const brokerId = readBrokerId(data);
  if (!cluster.members.some(({ id }) => id === brokerId)) {
    const cause = brokerId === undefined ? 'is not a readable data folder' : 'belongs to another system';
    const remedy =
      'run the command on the server, as the user of ringwatch start, and name its folder with --data';
    throw new Failure(`cannot back up the server's files: ${data} ${cause}; ${remedy}`, EXIT.usage);
  }
  const copy = await readDataFolder(data, broker.endpoint.url.startsWith('https:'));
  try {
    return { ...copy, recipient: (await openRecoveryKey(data)).recipient };
  } catch (error) {
    // The history is still worth a backup.
    return { ...copy, recipient: undefined, gaps: [`the server's files: ${toFault(error).detail}`] };
  }
}

/** @param isListening whether the system runs with `--listen`. */
export async function readDataFolder(data: string, isListening: boolean): Promise<FolderCopy> {
  const collector = new FileCollector();
  await collector.addFolder(join(data, 'secrets'));
  for (const [name, syntax] of OWN_FILES) await collector.add(join(data, name), syntax);
  // Without a record of the last start, no flag is known to be saved.
  const { unsaved } = readJson<{ unsaved: string[] }>(join(data, 'last-start.json'));
  const lacking = unsaved?.filter((name) => name !== 'listen').join(', ') ?? 'the flags of ringwatch start';
  return {
    layout: readLayout(data, unsaved?.includes('listen') ?? isListening),
    files: [...collector.files.values()],
    gaps: collector.gaps,
    warnings: lacking === '' ? [] : [`the backup lacks unsaved settings: ${lacking}; start once with them`],
  };
}

function readLayout(data: string, includesListen: boolean): ServerLayout {
  const { address, publicHost, publicPorts } = readJson<NonNullable<ServerLayout['listen']>>(
    join(data, 'listen.json'),
  );
  const hasListen = includesListen && address !== undefined && publicHost !== undefined;
  return {
    data,
    brokers: readdirSync(data).filter((name) => BROKER_FOLDER.test(name)).length,
    isSingle: existsSync(join(data, 'single')),
    services: readJson<{ mode: string }>(join(data, 'services', 'state.json')).mode,
    listen: hasListen ? { address, publicHost, publicPorts } : undefined,
  };
}

/** Returns no fields for a missing or unreadable file. */
function readJson<Fields>(path: string): Partial<Fields> {
  try {
    return tryParseJson(readFileSync(path, 'utf8')) ?? {};
  } catch {
    return {};
  }
}

class FileCollector {
  readonly files = new Map<string, ServerFile>();
  readonly gaps: string[] = [];
  #bytes = 0;

  async addFolder(folder: string): Promise<void> {
    await this.#attempt(folder, async () => {
      const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).toSorted();
      for (const name of names) if (!name.endsWith('.lock')) await this.add(join(folder, name));
    });
  }

  /** Adds a file, and the files that it names. */
  async add(path: string, syntax?: Syntax): Promise<void> {
    const known = this.files.get(path);
    if (known !== undefined && (known.syntax !== undefined || syntax === undefined)) return;
    await this.#attempt(path, async () => {
      const content = known?.content ?? (await this.#read(path));
      if (content === undefined) return;
      const file = { path, syntax, content };
      // A file that is not text is kept too, without a syntax.
      this.files.set(path, { path, content });
      const references = findReferences(file);
      this.files.set(path, file);
      for (const { target, isFolder, syntax: inner } of references)
        await (isFolder ? this.addFolder(target) : this.#addMatches(target, inner));
    });
  }

  async #addMatches(pattern: string, syntax: Syntax | undefined): Promise<void> {
    await this.#attempt(pattern, async () => {
      const { files } = await expandFiles([pattern]);
      for (const path of files) await this.add(path, syntax);
    });
  }

  /** Returns undefined for a folder, a pipe or a device. */
  async #read(path: string): Promise<Buffer | undefined> {
    const stats = await stat(path);
    if (!stats.isFile()) return undefined;
    if (this.files.size >= SERVER_FILES_MAX || this.#bytes + stats.size > SERVER_BYTES_MAX) {
      const limit = `${SERVER_FILES_MAX} files and ${SERVER_BYTES_MAX} bytes`;
      throw new Error(`the server's files exceed the limit of ${limit}; copy this file separately`);
    }
    this.#bytes += stats.size;
    return readFile(path);
  }

  /** A missing file is no gap, because the server lacks it too. */
  async #attempt(path: string, read: () => Promise<void>): Promise<void> {
    try {
      await read();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
        this.gaps.push(`${path}: ${toFault(error).detail}`);
    }
  }
}
