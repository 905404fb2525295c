/**
 * The production implementations of the kernel's ports, and file helpers for data folders
 * (`@ringwatch/kernel/system`). Only adapters and apps may import this module, which the linter enforces.
 * Core packages receive the ports as arguments.
 */
import { open, rename } from 'node:fs/promises';
import { dirname } from 'node:path';
import { assert } from './assert.ts';
import { TIMER_MAX_MS, type Clock } from './clock.ts';
import type { Random } from './random.ts';

export { acquireFileLock } from './file-lock.ts';
export { makeFolder, makePrivate, makePrivateFolder, MOUNT_ENTRY, NON_OWNER_PERMISSIONS } from './folders.ts';
export { Handshakes } from './handshakes.ts';
export { PolledFiles } from './polled-files.ts';
export { identifyProcess, isProcessAlive } from './process-identity.ts';
export { reachableAddress, chooseExternalAddress, listOwnAddresses } from './reachable-address.ts';
export { sendRequest, type ReceivedResponse } from './send-request.ts';
export { hasSocketOwners, isOtherUserSocket, isOwnerSocket, MEMBER_METADATA } from './socket-owner.ts';
export { isBlankFile } from './blank-file.ts';

/** The channel option with which TLS credentials offer no ALPN protocol, as the framed transport needs. */
export const FRAMED_CHANNEL_OPTION = 'ringwatch.framed';

/** The system clock: `Date.now`, `performance.now` and `setTimeout`. */
export const systemClock: Clock = {
  nowMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  after: (delayMs, fire) => {
    assert(delayMs >= 0 && delayMs <= TIMER_MAX_MS, `timer delay out of range: ${delayMs}`);
    const timer = setTimeout(fire, delayMs);
    return () => clearTimeout(timer);
  },
};

/** `Math.random`. Suitable for jitter, not for secrets. */
export const systemRandom: Random = { next: () => Math.random() };

/**
 * Atomically replaces the content of a small file, with mode 0600. The new content is durable when the
 * promise resolves. A crash leaves either the old or the new file, never a partial one.
 * @throws the file system's error; the old file is then unchanged.
 */
export async function replaceFile(path: string, text: string): Promise<void> {
  const next = `${path}.next`;
  const file = await open(next, 'w', 0o600);
  try {
    await file.writeFile(text);
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(next, path);
  const folder = await open(dirname(path), 'r');
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}
