/** Reads the snapshot of the legacy broker (docs/internals/formats/legacy-folder.md). */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';
import type { Labels, Schema } from '@ringwatch/metrics';

/** The settings that decided whether a logged report was accepted. */
export interface LegacySettings {
  readonly retainedMs: number;
  readonly newHostsPerHourMax: number;
  readonly newSchemasPerHostHourMax: number;
}

export interface SnapshotHost {
  readonly id: string;
  readonly intervalMs: number;
  readonly labels?: Labels;
  /** The newest report; `schema` is a hash, `values` is base64. */
  readonly latest?: { readonly timestamp: number; readonly schema: string; readonly values: string };
  /** The hour since the epoch in which the host used `hourSchemas`. */
  readonly schemaHour: number;
  readonly hourSchemas: readonly string[];
}

export interface LegacySnapshot {
  readonly version: number;
  /** The last log index that the snapshot covers. */
  readonly index: number;
  readonly timeMs: number;
  /** The store has the reports of all entries up to this log index. */
  readonly watermark: number;
  readonly settings: LegacySettings;
  readonly newHosts: { readonly hour: number; readonly count: number };
  /** One status byte per report, in base64, for each retained entry that was not accepted in full. */
  readonly oddStatuses: readonly (readonly [index: number, statuses: string])[];
  readonly schemas: readonly Schema[];
  readonly hosts: readonly SnapshotHost[];
}

const MAGIC = 0x4e535752; // "RWSN"
const HEADER_BYTES = 16;
const VERSION = 1;

/**
 * The state before the first entry. The initial settings were never stored, so no quota applies: importing a
 * refused report is better than dropping an acknowledged one.
 */
const EMPTY: LegacySnapshot = {
  version: VERSION,
  index: 0,
  timeMs: 0,
  watermark: 0,
  settings: { retainedMs: 15 * 60_000, newHostsPerHourMax: Infinity, newSchemasPerHostHourMax: Infinity },
  newHosts: { hour: 0, count: 0 },
  oddStatuses: [],
  schemas: [],
  hosts: [],
};

/**
 * The snapshot at `path`, or the empty state if the file does not exist.
 * @throws {Fault} `data_loss` if it is corrupt, `unimplemented` for an unknown version.
 */
export async function readSnapshot(path: string): Promise<LegacySnapshot> {
  if (!existsSync(path)) return EMPTY;
  const bytes = await readFile(path);
  const hasHeader = bytes.length >= HEADER_BYTES && bytes.readUInt32LE(0) === MAGIC;
  if (!hasHeader || bytes.readUInt32LE(4) !== crc32(bytes.subarray(8)))
    throw new Fault('data_loss', `${path} is corrupt: checksum mismatch`, { reason: 'snapshot_corrupt' });
  const snapshot = JSON.parse(bytes.toString('utf8', HEADER_BYTES)) as LegacySnapshot;
  if (snapshot.version === VERSION) return snapshot;
  throw new Fault('unimplemented', `${path} has snapshot version ${snapshot.version}, expected ${VERSION}`);
}
