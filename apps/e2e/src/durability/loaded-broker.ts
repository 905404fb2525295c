/** Puts a broker under load until it is stopped. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ChildApp } from '@ringwatch/testing';
import { ReportHistory } from './report-history.ts';

const ACKNOWLEDGED_MIN = 12_000;
/** A moderate rate, because other specs run concurrently. */
const PER_SECOND = 6_000;

/** Flags of a broker on free ports with its data in `folder`. */
export function flags(folder: string, ...more: readonly string[]): string[] {
  return ['--http-port', '0', '--grpc-port', '0', '--data-dir', folder, ...more];
}

/** Loads the broker until enough reports are acknowledged, stops it with `end`, and returns the history. */
export async function load(broker: ChildApp, end: () => Promise<unknown>): Promise<ReportHistory> {
  const history = new ReportHistory();
  const sending = history.send(broker, PER_SECOND);
  await Promise.race([sending.more(ACKNOWLEDGED_MIN), broker.ended]);
  await end();
  await sending.end();
  return history;
}

export function newFolder(): string {
  return mkdtempSync(join(tmpdir(), 'ringwatch-durability-'));
}
