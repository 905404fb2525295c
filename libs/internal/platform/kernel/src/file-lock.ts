/**
 * A lock file that gives one process exclusive use of a data folder.
 *
 * 1. The file names its owner by pid and process start time, so a reused pid is not mistaken for the owner.
 * 2. The file is created atomically with its content, so a full disk or a crash never leaves a lock without
 *    an owner.
 * 3. A stale lock, whose owner has exited or is a zombie, is taken over. Only the holder of the takeover file
 *    may do so, and it checks the lock again first, so two processes cannot both win. A stale takeover file
 *    is never removed and recreated: the next takeover file gets a name derived from it.
 * 4. A pid means nothing in another PID namespace, such as a second container on the same volume. The owner
 *    therefore also holds a `flock` on the file, which the kernel releases when the owner exits.
 */
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { closeSync, linkSync, openSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { assert } from './assert.ts';
import { Fault, toFault } from './fault.ts';
import { identifyProcess, isProcessAlive } from './process-identity.ts';

/** Maximum number of consecutive processes that may crash while taking over one lock. */
const TAKEOVERS_MAX = 100;
const FLOCK_CONFLICT_STATUS = 1;

/**
 * Acquires the lock file at `path` and returns a function that releases it.
 * @throws {Fault} `failed_precondition`, reason `store_locked`, if any process (including this one) holds it.
 */
export function acquireFileLock(path: string): () => void {
  const own = identifyProcess(process.pid);
  const file = `${path}.${randomUUID()}`;
  let fd: number | undefined;
  try {
    fd = openSync(file, 'wx', 0o600);
    writeFileSync(fd, own);
    flock(fd, 'exclusive');
    if (!linkNew(file, path)) takeOver(file, path);
  } catch (error) {
    if (fd !== undefined) closeSync(fd);
    throw toFault(error, 'failed_precondition');
  } finally {
    rmSync(file, { force: true });
  }
  return () => {
    if (fd === undefined) return;
    if (read(path) === own) rmSync(path, { force: true });
    closeSync(fd);
    fd = undefined;
  };
}

/** `file` is the new lock under a temporary name. */
function takeOver(file: string, path: string): void {
  throwIfHeld(path);
  const takeovers = claimTakeover(file, `${path}.takeover`);
  try {
    rmSync(file);
    replaceStale(takeovers.at(-1) as string, path);
    // Remove the first takeover file last: while it exists, other processes must claim a successor of it.
    while (takeovers.length > 1) rmSync(takeovers.pop() as string, { force: true });
  } finally {
    rmSync(takeovers.pop() as string, { force: true });
  }
}

/** Replaces a lock that is stale or was released in the meantime. */
function replaceStale(file: string, path: string): void {
  throwIfHeld(path);
  if (linkNew(file, path)) return;
  throwIfHeld(path);
  const next = `${path}.next`;
  rmSync(next, { force: true });
  linkSync(file, next);
  renameSync(next, path);
}

/** Creates a takeover file, named after any stale ones. Returns the stale files followed by the new file. */
function claimTakeover(file: string, first: string): string[] {
  const takeovers = [first];
  for (let name = first; !linkNew(file, name); takeovers.push(name)) {
    throwIfHeld(name);
    assert(takeovers.length < TAKEOVERS_MAX, `${TAKEOVERS_MAX} stale takeover files at ${first}`);
    name = `${first}-${(read(name) ?? '').replaceAll(/[^0-9]/g, '-')}-${takeovers.length}`;
  }
  return takeovers;
}

/** Gives `file` the further name `path`. Returns false if that name exists. */
function linkNew(file: string, path: string): boolean {
  try {
    linkSync(file, path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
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
  if (owner === undefined) return;
  const isVisible = isProcessAlive(owner);
  if (!isVisible && !isFlocked(path)) return;
  const place = isVisible ? '' : ' of another container or machine';
  const detail = `${path} is in use by process ${owner.split(' ')[0]}${place}`;
  throw new Fault('failed_precondition', detail, { reason: 'store_locked' });
}

function isFlocked(path: string): boolean {
  let fd: number;
  try {
    fd = openSync(path, 'r');
  } catch {
    return false; // The owner has just released the lock.
  }
  const isFree = flock(fd, 'shared');
  closeSync(fd);
  return !isFree;
}

/**
 * Locks an open file until it is closed, and returns false if another lock conflicts. Node.js lacks
 * `flock(2)`, so `flock(1)` locks the inherited descriptor. Without that program, nothing conflicts.
 */
function flock(fd: number, kind: 'exclusive' | 'shared'): boolean {
  const flags = ['-n', kind === 'shared' ? '-s' : '-x'];
  const { status } = spawnSync('flock', [...flags, '3'], { stdio: ['ignore', 'ignore', 'ignore', fd] });
  return status !== FLOCK_CONFLICT_STATUS;
}
