/** The folder of all data and logs. It is created and tested before any app starts. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { toFault } from '@ringwatch/kernel';
import { acquireFileLock, makePrivate, makePrivateFolder } from '@ringwatch/kernel/system';
import { inspectLegacyFolder } from '@ringwatch/migration';
import { brokerNames, BROKERS_MAX } from '../ports.ts';

const APPS = [...brokerNames(BROKERS_MAX), 'agent', 'config-sync', 'visualization-gateway', 'single'];
/** The entries that a folder may have with open permissions. The umask makes every new entry private. */
const ENTRIES = [
  ...APPS,
  ...[...APPS, 'consul', 'redis'].flatMap((name) => [`${name}.log`, `${name}.log.1`]),
  'agent.tgz',
  'external',
  'external-servers',
  'last-start.json',
  'listen.json',
  'receivers.yml',
  'recovery.key',
  'recovery.state',
  'restore-unfinished',
  'running.json',
  'secrets',
  'services',
  'services.lock',
  'start.yml',
  'targets.yml',
];

const CAUSES: Readonly<Record<string, string>> = {
  EACCES: 'permission denied',
  EPERM: 'operation not permitted',
  EROFS: 'it is on a read-only file system',
  ENOSPC: 'the disk is full',
  ENOENT: 'it cannot be made there',
  ENOTDIR: 'a part of the path is a file',
  EEXIST: 'it is a file',
};

/** Makes `folder` private, and writes a file in it. @returns the cause of a failure, or undefined. */
export function folderRefusal(folder: string): string | undefined {
  try {
    makePrivateFolder(folder, ENTRIES);
    // The user's files in the default folder, such as a webhook's URL, are for ringwatch alone.
    if (basename(folder) === '.ringwatch') makePrivate(folder);
    const probe = join(folder, `.probe-${process.pid}`);
    writeFileSync(probe, '');
    rmSync(probe);
    return undefined;
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    return CAUSES[code] ?? message;
  }
}

/**
 * Verifies a legacy folder, which has one unreplicated log. The broker would refuse it too, but only after
 * the other apps have written to `folder`. @returns the cause of a refusal, or undefined.
 */
export async function migrationRefusal(folder: string): Promise<string | undefined> {
  if (!hasLegacyLog(folder)) return undefined;
  return inspectLegacyFolder(join(folder, 'broker')).then(
    () => undefined,
    (error: unknown) => toFault(error).detail,
  );
}

/** @param detail the detail of the fault `store_locked`. */
export function describeLockedFolder(folder: string, detail: string): string {
  const holder = /process \d+[\w ]*$/.exec(detail)?.[0] ?? 'another process';
  return (
    `${folder} is in use by ${holder}, or was copied from a folder that it uses. ` +
    'Stop that process, or choose another folder with --data DIR. Copy a folder only while it is stopped.'
  );
}

/** Returns the message for a folder on which another system runs, or undefined. */
export function describeRunningSystem(folder: string): string | undefined {
  if (!existsSync(join(folder, 'agent'))) return undefined;
  try {
    const unlock = acquireFileLock(join(folder, 'agent', 'lock'));
    unlock();
    return undefined;
  } catch (error) {
    const { reason, detail } = toFault(error);
    return reason === 'store_locked' ? describeLockedFolder(folder, detail) : undefined;
  }
}

/** Counts the brokers that have data in `folder`. A majority of them must run. */
export function brokersIn(folder: string, max: number): number {
  return brokerNames(max).filter((name) => existsSync(join(folder, name))).length;
}

/** False for a new folder, and for a legacy folder, which records no broker count. */
export function hasCluster(folder: string): boolean {
  return existsSync(join(folder, 'broker', 'raft'));
}

export function hasLegacyLog(folder: string): boolean {
  return ['log', 'snapshot'].some((name) => existsSync(join(folder, 'broker', name)));
}

/** Returns whether the brokers read all history from Redis. */
export function readsFromRedis(folder: string): boolean {
  const { phase = 'both' } = readBrokerFile(folder, 'store.json') ?? {};
  return phase !== 'both';
}

/** Returns whether the brokers read their history from the embedded store. */
export function readsEmbedded(folder: string): boolean {
  return existsSync(join(folder, 'broker', 'store', 'data.mdb')) && !readsFromRedis(folder);
}

export function readClusterId(folder: string): string | undefined {
  return readBrokerFile(folder, 'cluster.json')?.founding?.clusterId;
}

export function readBrokerId(folder: string): string | undefined {
  return readBrokerFile(folder, 'cluster.json')?.brokerId;
}

interface BrokerFile {
  readonly brokerId?: string;
  readonly phase?: string;
  readonly founding?: { readonly clusterId?: string };
}

/** The broker itself reports a corrupt file. */
function readBrokerFile(folder: string, name: string): BrokerFile | undefined {
  try {
    return JSON.parse(readFileSync(join(folder, 'broker', name), 'utf8')) as BrokerFile;
  } catch {
    return undefined;
  }
}
