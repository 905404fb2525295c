/** Writes the files of the legacy broker for specs. The system tests use real files. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { encodeLabels, type Report } from '@ringwatch/metrics';
import type { LegacySettings, LegacySnapshot } from './legacy-snapshot.ts';

const SALT = 7;

const u16 = (value: number): Buffer => Buffer.from(Uint16Array.of(value).buffer);
const u32 = (value: number): Buffer => Buffer.from(Uint32Array.of(value).buffer);
const u64 = (value: number): Buffer => Buffer.concat([u32(value), u32(0)]);
const f64 = (value: number): Buffer => Buffer.from(Float64Array.of(value).buffer);
const sized = (bytes: Buffer): Buffer => Buffer.concat([u32(bytes.length), bytes]);

/** @param hasKeys false names the schemas only by their hashes. */
export function reportsEntry(reports: readonly Report[], timeMs: number, hasKeys = true): Buffer {
  const schemas = reports.flatMap(({ schema }) => [
    Buffer.from(schema.hash, 'hex'),
    sized(Buffer.from(hasKeys ? schema.keys.join('\n') : '')),
  ]);
  const records = reports.flatMap(({ hostId, labels, intervalMs, timestamp, values }, i) => {
    const [host, labelBytes] = [Buffer.from(hostId), encodeLabels(labels)];
    const sizes = [i, host.length, labelBytes.length, labels === undefined ? 0 : 1].map(u16);
    const record = Buffer.concat([...sizes, u32(intervalMs), f64(timestamp), host, labelBytes, values]);
    return [u32(4 + record.length), record];
  });
  const count = u32(reports.length);
  return Buffer.concat([Buffer.of(1, 0, 0, 0), count, f64(timeMs), count, ...schemas, ...records]);
}

export function settingsEntry(settings: LegacySettings, timeMs: number): Buffer {
  return Buffer.concat([Buffer.of(1, 2, 0, 0), u32(1), f64(timeMs), Buffer.from(JSON.stringify(settings))]);
}

/** Writes a segment with one frame per entry and returns its path. */
export function writeSegment(dataDir: string, firstIndex: number, entries: readonly Buffer[]): string {
  const header = [Buffer.from('RWLG'), u32(1), Buffer.alloc(16, 1), u64(firstIndex), u32(SALT), u32(0)];
  const frames = entries.flatMap((entry, i) => {
    const body = sized(entry);
    const rest = Buffer.concat([
      u32(body.length),
      u32(1),
      u64(firstIndex + i),
      body,
      Buffer.alloc(-body.length & 7),
    ]);
    return [Buffer.from('RWFR'), u32(crc32(rest, SALT)), rest];
  });
  mkdirSync(join(dataDir, 'log'), { recursive: true });
  const path = join(dataDir, 'log', `${String(firstIndex).padStart(20, '0')}.log`);
  writeFileSync(path, Buffer.concat([...header, ...frames]));
  return path;
}

export function writeSnapshot(dataDir: string, fields: Partial<LegacySnapshot>): string {
  const snapshot: LegacySnapshot = {
    version: 1,
    index: 0,
    timeMs: 0,
    watermark: 0,
    settings: { retainedMs: 900_000, newHostsPerHourMax: 100, newSchemasPerHostHourMax: 100 },
    newHosts: { hour: 0, count: 0 },
    oddStatuses: [],
    schemas: [],
    hosts: [],
    ...fields,
  };
  const rest = Buffer.concat([u64(snapshot.index), Buffer.from(JSON.stringify(snapshot))]);
  mkdirSync(join(dataDir, 'snapshot'), { recursive: true });
  const path = join(dataDir, 'snapshot', 'snapshot');
  writeFileSync(path, Buffer.concat([Buffer.from('RWSN'), u32(crc32(rest)), rest]));
  return path;
}
