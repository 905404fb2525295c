/** Describes this process for an ownership record, and checks the recorded processes that it can see. */
import { existsSync, readFileSync, readlinkSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import { identifyProcess, isProcessAlive } from '@ringwatch/kernel/system';
import type { BrokerProcess, Claimant, Liveness } from './owner-record.ts';

const BOOT_ID = '/proc/sys/kernel/random/boot_id';

export function describeLocalBroker(id: string, dataDir: string): Claimant['broker'] {
  const startedMs = Math.round(performance.timeOrigin);
  return {
    id,
    host: hostname(),
    path: resolve(dataDir),
    inode: String(statSync(dataDir, { bigint: true }).ino),
    process: { scope: readScope(), id: identifyProcess(process.pid), startedMs },
  };
}

export function probeProcess({ scope, id }: BrokerProcess): Liveness {
  if (scope !== readScope()) return 'unknown';
  return isProcessAlive(id) ? 'running' : 'stopped';
}

let ownScope: string | undefined;

/** A process id is valid within one boot and one namespace, and /proc may hide those of other users. */
function readScope(): string {
  ownScope ??= existsSync(BOOT_ID)
    ? `${readFileSync(BOOT_ID, 'utf8').trim()} ${readlinkSync('/proc/self/ns/pid')} ${process.getuid?.()}`
    : hostname();
  return ownScope;
}
