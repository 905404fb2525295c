/**
 * Migrates an embedded database that predates packed history and has one record per report.
 *
 *     reports   [hostId, timestamp]  → f64 expiry, Unix ms | codec columns
 *     expiries  obsolete
 */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import type { Report } from '@ringwatch/metrics';
import { open, type RootDatabase } from 'lmdb';
import { checkLmdbFile } from './lmdb-file.ts';

const NAME = 'reports';
const EXPIRIES = 'expiries';
const EXPIRY_BYTES = 8;
const PAGE = 10_000;

/** True when the database in `folder` still has raw reports. @throws {Fault} `data_loss` if it is corrupt. */
export async function hasRawReports(folder: string): Promise<boolean> {
  if (!statSync(join(folder, 'data.mdb'), { throwIfNoEntry: false })?.size) return false;
  checkLmdbFile(folder);
  const root = open<string, string>({ path: folder, noSubdir: false, encoding: 'string', readOnly: true });
  try {
    return hasRawTable(root);
  } finally {
    await root.close();
  }
}

function hasRawTable(root: RootDatabase<string, string>): boolean {
  const [first] = root.getKeys({ start: NAME, limit: 1 });
  return first === NAME;
}

/**
 * Passes the raw reports to `pack` in pages, then drops their tables. A corrupt report is skipped.
 * @param decode decodes the `columns` codec.
 */
export async function packRawReports(
  root: RootDatabase<string, string>,
  decode: (hostId: string, columns: Buffer) => Report,
  pack: (reports: readonly Report[]) => Promise<unknown>,
): Promise<number> {
  if (!hasRawTable(root)) return 0;
  const raw = root.openDB<Buffer, [string, number]>({ name: NAME, encoding: 'binary' });
  let reports: Report[] = [];
  let packed = 0;
  for (const { key, value } of raw.getRange()) {
    try {
      reports.push(decode(key[0], Buffer.from(value.subarray(EXPIRY_BYTES))));
    } catch {
      continue;
    }
    if (reports.length < PAGE) continue;
    packed += reports.length;
    await pack(reports);
    reports = [];
  }
  packed += reports.length;
  await pack(reports);
  await raw.drop();
  await root.openDB({ name: EXPIRIES }).drop();
  return packed;
}
