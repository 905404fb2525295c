/** Writes a server's files into a fresh data folder. It never writes outside that folder. */
import { existsSync } from 'node:fs';
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join, sep } from 'node:path';
import { toFault } from '@ringwatch/kernel';
import { MOUNT_ENTRY } from '@ringwatch/kernel/system';
import { EXIT, Failure } from '@ringwatch/operator-client';
import { expandFiles } from '@ringwatch/scrape/prometheus';
import { rewriteReferences } from './file-references.ts';
import type { Server } from './server-part.ts';

export interface WrittenServer {
  /** The number of files that were written. */
  readonly files: number;
  /** One sentence for each file from outside the original folder, and for each path that is wrong. */
  readonly notes: readonly string[];
}

/** Holds the files from outside the original folder that this machine lacks, below their former paths. */
const EXTERNAL = 'external';

/** @throws {Failure} unless `data` is absent or empty. */
export async function requireFreshFolder(data: string): Promise<void> {
  const names = await readdir(data).catch(({ code, message }: NodeJS.ErrnoException) => {
    if (code === 'ENOENT') return [];
    throw new Failure(`cannot restore the server into ${data}: ${message}`, EXIT.usage);
  });
  if (names.every((name) => name === MOUNT_ENTRY)) return;
  const remedy =
    'name a fresh folder with --data, or omit --server-files to restore the history into a running system';
  throw new Failure(`cannot restore the server into ${data}: it is not empty; ${remedy}`, EXIT.usage);
}

/** @param data an absolute path. @throws {Failure} and leaves the folder fresh. */
export async function writeServer({ layout, files }: Server, data: string): Promise<WrittenServer> {
  await requireFreshFolder(data);
  const isInside = (path: string): boolean => path.startsWith(join(layout.data, sep));
  const relocate = async (target: string): Promise<string> => {
    if (isInside(target)) return join(data, target.slice(layout.data.length));
    return (await exists(target)) ? target : join(data, EXTERNAL, target);
  };
  const notes: string[] = [];
  let written = 0;
  try {
    for (const file of files) {
      const path = await relocate(file.path);
      if (!isInside(file.path)) notes.push(describeExternal(file.path, path));
      if (!isInside(file.path) && path === file.path) continue;
      await mkdir(dirname(path), { recursive: true, mode: 0o700 });
      const { content, unresolved } = await rewriteReferences(file, path, relocate);
      for (const target of unresolved)
        notes.push(`warning: cannot change a path in ${path}; set it to ${target}`);
      await writeFile(path, content, { mode: 0o600, flush: true });
      written++;
    }
  } catch (error) {
    await emptyFolder(data);
    throw new Failure(`cannot restore the server into ${data}: ${toFault(error).detail}`);
  }
  return { files: written, notes };
}

function describeExternal(original: string, path: string): string {
  if (path === original) return `${original} exists, so the server uses it instead of the backup's copy`;
  return `${original} is missing, and was restored as ${path}`;
}

async function exists(pattern: string): Promise<boolean> {
  if (existsSync(pattern)) return true;
  const expansion = await expandFiles([pattern]).catch(() => undefined);
  return expansion?.unmatched.length === 0;
}

async function emptyFolder(data: string): Promise<void> {
  const names = await readdir(data).catch(() => []);
  for (const name of names) if (name !== MOUNT_ENTRY) await rm(join(data, name), { recursive: true });
}
