/**
 * Discovers targets in files, and polls the files for changes.
 *
 * 1. A change takes effect when two consecutive polls see it, so a file that is being rewritten is not used.
 * 2. A file that becomes invalid or unreadable keeps its previous targets. A deleted file loses them.
 * 3. The valid groups of an invalid file add their targets.
 */
import { readFile, stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { sleep, toFault, type Clock } from '@ringwatch/kernel';
import { expandPattern, isPattern } from './file-pattern.ts';
import type { SourceState } from './polling.ts';
import { parseTargetFile, type ReadChecks, type TargetOf } from './target-file.ts';

interface FileSelection {
  /** A path, or a pattern of file-pattern.ts. */
  readonly pattern: string;
  /** Whether a wildcard matches a name that starts with a dot, as in Prometheus. */
  readonly matchesHidden?: boolean;
}

export interface FileDiscoveryOptions<T> extends FileSelection {
  /** Whether a missing or empty file is intended. */
  readonly isOptional?: boolean;
  /** A file that one of these discoveries reads, under any path, counts as missing. */
  readonly listOtherReaders?: () => readonly FileSelection[];
  readonly targetOf: TargetOf<T>;
  /** Without it, a file with checks is invalid. */
  readonly readChecks?: ReadChecks<T>;
  readonly clock: Clock;
  readonly onChange: (discovery: SourceState<T>) => void;
}

/** The content of each file, or the reason why it cannot be read. */
type Contents = ReadonlyMap<string, Buffer | string>;

export const POLL_MS = 1_000;
export const FILE_BYTES_MAX = 4 * 1024 * 1024;
const FILES_MAX = 1_000;

/** Runs until `signal` aborts. */
export async function discoverFiles<T>(options: FileDiscoveryOptions<T>, signal: AbortSignal): Promise<void> {
  const { pattern, isOptional = false, clock, onChange } = options;
  let files: ReadonlyMap<string, SourceState<T>> = new Map();
  let applied: Contents | undefined;
  let previous: Contents | undefined;
  for (; !signal.aborted; await sleep(clock, POLL_MS, signal)) {
    const contents = await readFiles(options, [...files.keys()]);
    const isStable = previous === undefined || isDeepStrictEqual(contents, previous);
    previous = contents;
    if (!isStable || isDeepStrictEqual(contents, applied)) continue;
    applied = contents;
    files = await parseFiles(contents, files, options);
    const found = [...files.values()];
    const isMissing = contents.size === 0 && !isOptional && !isPattern(basename(pattern));
    onChange({
      targets: found.flatMap(({ targets }) => targets),
      unanswered: found.flatMap(({ unanswered = [] }) => unanswered),
      // A fleet's agents share their flags, and a folder for target files may be unused on some machines.
      mayBeEmpty: isOptional || contents.size === 0,
      problems: isMissing
        ? [`the target file ${pattern} does not exist; create it or correct the path`]
        : found.flatMap(({ problems }) => problems),
    });
  }
}

async function parseFiles<T>(
  contents: Contents,
  previous: ReadonlyMap<string, SourceState<T>>,
  { targetOf, readChecks }: FileDiscoveryOptions<T>,
): Promise<ReadonlyMap<string, SourceState<T>>> {
  const files = new Map<string, SourceState<T>>();
  for (const [path, content] of contents) {
    const last = previous.get(path) ?? { targets: [], unanswered: [path] };
    try {
      if (typeof content === 'string') throw new Error(content);
      const { hasInvalidGroup, ...found } = await parseTargetFile(path, content, targetOf, readChecks);
      if (hasInvalidGroup) {
        const all = [...found.targets, ...last.targets];
        const targets = [...new Map(all.map((target) => [JSON.stringify(target), target])).values()];
        files.set(path, { ...last, targets, problems: found.problems });
      } else files.set(path, found);
    } catch (error) {
      files.set(path, { ...last, problems: [toFault(error).detail] });
    }
  }
  return files;
}

/** @param known the files that keep their targets if the folder cannot be listed. */
async function readFiles<T>(
  { pattern, matchesHidden = false, listOtherReaders }: FileDiscoveryOptions<T>,
  known: readonly string[],
): Promise<Contents> {
  const contents = new Map<string, Buffer | string>();
  try {
    for (const path of await listFiles(pattern, matchesHidden)) {
      if (await isSelectedBy(listOtherReaders?.() ?? [], path)) continue;
      const content = await readContent(path);
      if (content !== undefined) contents.set(path, content);
    }
  } catch (error) {
    const problem = `cannot list the target files ${pattern}: ${toFault(error).detail}`;
    for (const path of [pattern, ...known]) contents.set(path, problem);
  }
  return contents;
}

async function listFiles(pattern: string, matchesHidden: boolean): Promise<readonly string[]> {
  const all = await expandPattern(pattern);
  const paths = all.filter((path) => matchesHidden || path === pattern || !basename(path).startsWith('.'));
  if (paths.length > FILES_MAX)
    throw new Error(`${paths.length} files match (limit ${FILES_MAX}); merge them`);
  return paths;
}

async function isSelectedBy(selections: readonly FileSelection[], path: string): Promise<boolean> {
  const identity = selections.length === 0 ? undefined : await identifyFile(path);
  if (identity === undefined) return false;
  for (const { pattern, matchesHidden = false } of selections) {
    // The other discovery reports its own errors.
    const paths = await listFiles(pattern, matchesHidden).catch(() => []);
    const identities = await Promise.all(paths.map(identifyFile));
    if (identities.includes(identity)) return true;
  }
  return false;
}

/** Returns the same value for all links to a file, or undefined if the file cannot be examined. */
async function identifyFile(path: string): Promise<string | undefined> {
  const stats = await stat(path, { bigint: true }).catch(() => undefined);
  return stats && `${stats.dev}:${stats.ino}`;
}

/** Returns the bytes, the reason why the file is unreadable, or undefined if it does not exist. */
export async function readContent(path: string): Promise<Buffer | string | undefined> {
  try {
    const stats = await stat(path);
    // Reading a pipe could block forever.
    if (!stats.isFile()) throw new Error('it is not a regular file; for a folder, use FOLDER/*.json');
    if (stats.size > FILE_BYTES_MAX)
      throw new Error(`it has ${stats.size} bytes (limit ${FILE_BYTES_MAX}); split it`);
    return await readFile(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    return `cannot read the target file ${path}: ${toFault(error).detail}`;
  }
}
