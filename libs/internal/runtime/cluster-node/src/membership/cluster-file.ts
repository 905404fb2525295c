/** The contents of `cluster.json`: the identity of a data directory and its cluster. */
import { randomBytes, randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { InitialCluster } from '@ringwatch/cluster';
import { Fault } from '@ringwatch/kernel';
import { replaceFile } from '@ringwatch/kernel/system';
import type { FormerCluster } from '@ringwatch/metrics-store';

export interface ClusterFile {
  readonly version: 1;
  /** With certificates, the id starts with the certificate's name: see {@link nameIn}. */
  readonly brokerId: string;
  /** The cluster's bootstrap record. Absent until the broker has bootstrapped or joined a cluster. */
  readonly founding?: InitialCluster;
  /** The broker's Raft node id. Absent for bootstrap members of older versions. */
  readonly nodeId?: number;
  /** True once a log was created. If the log is then missing, the directory gets a new broker id. */
  readonly hasLog?: boolean;
  /** Present after a restore from a snapshot, until the former members are removed. */
  readonly before?: FormerCluster;
}

/**
 * Returns the certificate name in a broker id. An id is `NAME.RANDOM`, because an empty directory with the
 * same certificate is a new broker. An id without a dot predates certificates and is itself the name.
 */
export function nameIn(brokerId: string): string {
  const dot = brokerId.lastIndexOf('.');
  return dot === -1 ? brokerId : brokerId.slice(0, dot);
}

/**
 * Reads the identity of `folder`. A directory without a log gets a new broker id. This includes a directory
 * whose log was removed, because the state that peers and stores hold for the old id is no longer valid.
 * @param name the name in the broker's certificate, if it has one.
 * @throws {Fault} `failed_precondition` if the directory has another version or another broker name,
 *   `data_loss` if the file is corrupt, or is missing although a log exists.
 */
export async function openClusterFile(folder: string, name?: string): Promise<ClusterFile> {
  const path = join(folder, 'cluster.json');
  const exists = (name: string): boolean => existsSync(join(folder, name));
  // Check raft/wal, because raft/ may be the mount point of an empty disk.
  const hasLog = exists('raft/wal');
  if (hasLog && !exists('cluster.json'))
    throw corruptFault(`${path} is missing, and the log in ${folder} cannot be read without it`);
  if (exists('cluster.json')) {
    const known = parseClusterFile(path, await readFile(path, 'utf8'));
    if (hasLog && known.founding === undefined)
      throw corruptFault(`${path} names no cluster, although a log exists`);
    if (hasLog || known.founding !== undefined) checkName(folder, known, name);
    if (hasLog || (known.hasLog !== true && isNamed(known, name))) return known;
  }
  const brokerId = name === undefined ? randomUUID() : `${name}.${randomBytes(4).toString('hex')}`;
  const file: ClusterFile = { version: 1, brokerId };
  await saveClusterFile(folder, file);
  return file;
}

/** Resolves when the file is durable. */
export async function saveClusterFile(folder: string, file: ClusterFile): Promise<void> {
  await replaceFile(join(folder, 'cluster.json'), `${JSON.stringify(file)}\n`);
}

const isNamed = ({ brokerId }: ClusterFile, name: string | undefined): boolean =>
  name === undefined || nameIn(brokerId) === name;

/** @throws {Fault} if the certificate's name differs from the broker name in `folder`. */
export function checkName(folder: string, file: ClusterFile, name: string | undefined): void {
  if (isNamed(file, name)) return;
  const whose = `${folder} belongs to the broker ${nameIn(file.brokerId)}`;
  const detail = `${whose}, but the certificate names ${name}`;
  throw new Fault('failed_precondition', detail, { reason: 'other_name' });
}

function parseClusterFile(path: string, text: string): ClusterFile {
  let file: Partial<Record<keyof ClusterFile, unknown>>;
  try {
    file = (JSON.parse(text) ?? {}) as typeof file;
  } catch {
    throw corruptFault(`${path} is corrupt`);
  }
  const { version, brokerId, founding } = file;
  if (version !== 1) throw otherVersion(`${path} has version ${String(version)}; this broker supports 1`);
  const isFounded = founding === undefined || Array.isArray((founding as InitialCluster | null)?.replicas);
  if (typeof brokerId !== 'string' || !isFounded) throw corruptFault(`${path} is corrupt`);
  return file as ClusterFile;
}

function otherVersion(detail: string): Fault {
  return new Fault('failed_precondition', detail, { reason: 'data_folder_version' });
}

function corruptFault(detail: string): Fault {
  return new Fault('data_loss', detail, { reason: 'cluster_file_damaged' });
}
