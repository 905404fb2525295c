/** The manifest of an incremental backup, described in docs/internals/formats/incremental-backup.md. */
import { gunzipSync, gzipSync } from 'node:zlib';
import { bodyBytesOf, type LiveBlock } from '@ringwatch/history-blocks';
import { Failure } from '@ringwatch/operator-client';
import { z } from 'zod';
import type { Backup } from '../backup/backup-folder.ts';

export const MANIFEST_VERSION = 1;
/** The limit on a manifest's JSON, which allows about 500,000 blocks. */
export const MANIFEST_BYTES_MAX = 256 * 1024 * 1024;

/** A catalogue entry without the fields in which two objects with one digest may differ. */
export interface BackupBlock extends Omit<LiveBlock, 'name' | 'bytes' | 'contentsBytes' | 'corruption'> {
  readonly bodyBytes: number;
}

export interface Manifest {
  readonly version: number;
  readonly clusterId: string;
  readonly blocks: readonly BackupBlock[];
  /** The size of the blocks that this backup has added. */
  readonly copiedBytes: number;
  /** All other data, and the gaps of the whole backup. */
  readonly index: Backup;
}

const count = z.int().min(0);
const matcher = z.object({ name: z.string(), type: z.enum(['=', '!=', '=~', '!~']), value: z.string() });

const tombstone = z.strictObject({
  hostIds: z.array(z.string()).optional(),
  origin: z.enum(['imported', 'reported']).optional(),
  selectors: z.array(z.array(matcher)).optional(),
  startMs: z.number().optional(),
  endMs: z.number().optional(),
  isRefill: z.boolean().optional(),
});

const backupBlock = z.object({
  partition: count,
  resolution: z.enum(['raw', 'hourly']),
  startMs: count,
  endMs: count,
  lifetimeSeconds: count,
  rank: z.number(),
  series: count,
  rowsMax: count,
  digest: z.base64url().length(43),
  bodyBytes: count,
  isRolledUp: z.boolean(),
  tombstones: z.array(tombstone),
});

const file = z.object({ name: z.string().regex(/^[\w.-]+$/), bytes: count, sha256: z.hex() });
const part = z.array(file.extend({ lines: count }));

const manifest = z.object({
  version: z.literal(MANIFEST_VERSION),
  clusterId: z.string(),
  blocks: z.array(backupBlock),
  copiedBytes: count,
  index: z.object({
    version: count,
    time: z.string(),
    hosts: z.string(),
    reports: count,
    samples: count.optional(),
    lacks: z.array(z.string()),
    files: z.array(file.extend({ reports: count })),
    retention: z.array(z.object({ hosts: z.string(), keptMs: z.number() })).optional(),
    parts: z.object({ hosts: part, rollups: part, configuration: part }).catchall(part),
    recipient: z.string().optional(),
  }),
});

export function toBackupBlock(block: LiveBlock): BackupBlock {
  return backupBlock.parse({ ...block, bodyBytes: bodyBytesOf(block) });
}

export function encodeManifest(content: Manifest): Buffer {
  return gzipSync(JSON.stringify(content));
}

/** @param path names the manifest in errors. @throws {Failure} if it is corrupt, or has a later version. */
export function decodeManifest(bytes: Uint8Array, path: string): Manifest {
  let json: { readonly version?: unknown } | null;
  try {
    json = JSON.parse(gunzipSync(bytes, { maxOutputLength: MANIFEST_BYTES_MAX }).toString()) as typeof json;
  } catch (error) {
    throw corruptManifest(path, (error as Error).message);
  }
  const version = json?.version;
  if (typeof version === 'number' && version > MANIFEST_VERSION)
    throw new Failure(`${path} has version ${version}, limit ${MANIFEST_VERSION}; upgrade ringwatch`);
  const { data, error } = manifest.safeParse(json);
  if (data !== undefined) return data;
  throw corruptManifest(path, `the field "${error.issues[0]?.path.join('.')}" is invalid`);
}

export function corruptManifest(path: string, problem: string): Failure {
  return new Failure(
    `${path} is corrupt: ${problem}; replace it from a copy, or delete it to give up that backup`,
  );
}
