/** Who a data folder is, and which cluster it belongs to. */
import { randomBytes, randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Founding } from '@ringwatch/cluster';
import { Fault } from '@ringwatch/kernel';
import { replaceFile } from '@ringwatch/kernel/system';
import type { FormerCluster } from '@ringwatch/metrics-store/internal';

export interface ClusterFile {
  readonly version: 1;
  /** Of one with a certificate it begins with the name there: see {@link nameIn}. */
  readonly brokerId: string;
  /** The cluster as it was founded; absent before. */
  readonly founding?: Founding;
  /** Its number in Raft there; absent for founding members of older versions. */
  readonly nodeId?: number;
  /** There has been a log: without it this is another broker. */
  readonly hasLog?: boolean;
  /** It was filled from a snapshot, and has not gone on alone yet. */
  readonly before?: FormerCluster;
}

/**
 * By which certificate a broker is known. An empty folder is another broker under the same name, so the id
 * says more than that. Brokers that were there before certificates have ids without a point: these are names.
 */
export function nameIn(brokerId: string): string {
  const point = brokerId.lastIndexOf('.');
  return point === -1 ? brokerId : brokerId.slice(0, point);
}

/**
 * Reads who `folder` is; one without a log is a new broker. It is another one also where a file is left of a
 * log that was moved aside: what the others and the stores remember of it is void.
 * @param name that of its certificate, if it has one.
 * @throws {Fault} `failed_precondition` for a folder of another version, or of a broker with another name,
 *   `data_loss` when the file is damaged or missing beside a log.
 */
export async function openClusterFile(folder: string, name?: string): Promise<ClusterFile> {
  const path = join(folder, 'cluster.json');
  const isThere = (name: string): boolean => existsSync(join(folder, name));
  // Not raft/ itself, which may be the mount point of a disk of its own.
  const hasLog = isThere('raft/wal');
  if (hasLog && !isThere('cluster.json'))
    throw damaged(`${path} is missing, and the log in ${folder} cannot be read without it`);
  if (isThere('cluster.json')) {
    const known = parsed(path, await readFile(path, 'utf8'));
    if (hasLog && known.founding === undefined) throw damaged(`${path} names no cluster, and there is a log`);
    if (hasLog || known.founding !== undefined) checkName(folder, known, name);
    if (hasLog || (known.hasLog !== true && isNamed(known, name))) return known;
  }
  const brokerId = name === undefined ? randomUUID() : `${name}.${randomBytes(4).toString('hex')}`;
  const file: ClusterFile = { version: 1, brokerId };
  await saveClusterFile(folder, file);
  return file;
}

/** Durable when it resolves. */
export async function saveClusterFile(folder: string, file: ClusterFile): Promise<void> {
  await replaceFile(join(folder, 'cluster.json'), `${JSON.stringify(file)}\n`);
}

const isNamed = ({ brokerId }: ClusterFile, name: string | undefined): boolean =>
  name === undefined || nameIn(brokerId) === name;

/** @throws {Fault} when the certificate is of another broker than `folder`. */
export function checkName(folder: string, file: ClusterFile, name: string | undefined): void {
  if (isNamed(file, name)) return;
  const whose = `${folder} has the data of the broker ${nameIn(file.brokerId)}`;
  const detail = `${whose}, and the certificate names ${name}`;
  throw new Fault('failed_precondition', detail, { reason: 'other_name' });
}

function parsed(path: string, text: string): ClusterFile {
  let file: Partial<Record<keyof ClusterFile, unknown>>;
  try {
    file = (JSON.parse(text) ?? {}) as typeof file;
  } catch {
    throw damaged(`${path} is damaged`);
  }
  const { version, brokerId, founding } = file;
  if (version !== 1) throw otherVersion(`${path} has version ${String(version)}, this broker knows 1`);
  const isFounded = founding === undefined || Array.isArray((founding as Founding | null)?.replicas);
  if (typeof brokerId !== 'string' || !isFounded) throw damaged(`${path} is damaged`);
  return file as ClusterFile;
}

function otherVersion(detail: string): Fault {
  return new Fault('failed_precondition', detail, { reason: 'data_folder_version' });
}

function damaged(detail: string): Fault {
  return new Fault('data_loss', detail, { reason: 'cluster_file_damaged' });
}
