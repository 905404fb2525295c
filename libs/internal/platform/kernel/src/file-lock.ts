/**
 * A lock file that gives one process exclusive use of a data folder.
 *
 * 1. The file names its owner by pid and process start time, so a reused pid is not mistaken for the owner.
 * 2. The file is created atomically with its content, so a full disk or a crash never leaves a lock without
 *    an owner.
 * 3. A stale lock, whose owner has exited or is a zombie, is taken over. Only the holder of the takeover file
 *    may do so, and it checks the lock again first, so two processes cannot both win. A stale takeover file
 *    is never removed and recreated: the next takeover file gets a name derived from it.
 */
import { linkSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { assert } from './assert.ts';
import { Fault, toFault } from './fault.ts';
import { identifyProcess, isProcessAlive } from './process-identity.ts';

/** Maximum number of consecutive processes that may crash while taking over one lock. */
const TAKEOVERS_MAX = 100;

/**
 * Acquires the lock file at `path` and returns a function that releases it.
 * @throws {Fault} `failed_precondition`, reason `store_locked`, if any process (including this one) holds it.
 */
export function acquireFileLock(path: string): () => void {
  const own = identifyProcess(process.pid);
  if (!createNew(path, own)) takeOver(path, own);
  return () => {
    if (read(path) === own) rmSync(path, { force: true });
  };
}

function takeOver(path: string, own: string): void {
  throwIfHeld(path);
  const takeovers = claimTakeover(`${path}.takeover`, own);
  try {
    replaceStale(path, own);
    // Remove the first takeover file last: while it exists, other processes must claim a successor of it.
    while (takeovers.length > 1) rmSync(takeovers.pop() as string, { force: true });
  } finally {
    rmSync(takeovers.pop() as string, { force: true });
  }
}

/** Writes `own` to a lock that is stale or was released in the meantime. */
function replaceStale(path: string, own: string): void {
  throwIfHeld(path);
  if (createNew(path, own)) return;
  throwIfHeld(path);
  const next = `${path}.next`;
  writeFileSync(next, own, { mode: 0o600 });
  renameSync(next, path);
}

/** Creates a takeover file, named after any stale ones. Returns the stale files followed by the new file. */
function claimTakeover(first: string, own: string): string[] {
  const takeovers = [first];
  for (let name = first; !createNew(name, own); takeovers.push(name)) {
    throwIfHeld(name);
    assert(takeovers.length < TAKEOVERS_MAX, `${TAKEOVERS_MAX} stale takeover files at ${first}`);
    name = `${first}-${(read(name) ?? '').replaceAll(/[^0-9]/g, '-')}-${takeovers.length}`;
  }
  return takeovers;
}

/** Atomically creates the file with `text`. Returns false if it already exists. */
function createNew(path: string, text: string): boolean {
  const whole = `${path}.${process.pid}`;
  try {
    writeFileSync(whole, text, { mode: 0o600 });
    linkSync(whole, path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw toFault(error, 'failed_precondition');
  } finally {
    rmSync(whole, { force: true });
  }
}

function read(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}

/** @throws {Fault} `failed_precondition` if a running process holds the file. */
function throwIfHeld(path: string): void {
  const owner = read(path);
  if (owner === undefined || !isProcessAlive(owner)) return;
  const detail = `${path} is in use by process ${owner.split(' ')[0]}`;
  throw new Fault('failed_precondition', detail, { reason: 'store_locked' });
}
