/**
 * An incremental backup of version 1, which every later release must restore. It has raw and hourly blocks of
 * two partitions, two unsealed hours, and `BackupSystem`'s setup. The host `gone` and the series `secret`
 * of the host `idle` are in its blocks, and were deleted before the backup.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { FleetModel } from '../ageing/fleet-model.ts';

export const ARCHIVE = fileURLToPath(new URL('testdata/incremental-v1.tar.gz', import.meta.url));
export const HISTORY = { startMs: Date.UTC(2026, 0, 14, 20), endMs: Date.UTC(2026, 0, 15, 5) };
/** The history before 03:00 had settled at the time of the backup. */
export const TAKEN_MS = Date.UTC(2026, 0, 15, 5, 1);
export const MODEL = new FleetModel({ startMs: HISTORY.startMs, hosts: 4, gauges: 1 });

/** @returns a new folder with the backup. */
export function unpackFixture(): string {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-incremental-'));
  execFileSync('tar', ['-xzf', ARCHIVE, '-C', folder]);
  return folder;
}
