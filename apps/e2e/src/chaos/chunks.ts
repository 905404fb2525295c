/**
 * Reads the packed tier directly, bypassing the store code. It follows docs/internals/formats/chunk.md and
 * each store's documented keys.
 */
import { join } from 'node:path';
import { openChunk, splitChunks, unpackReports, type Schema } from '@ringwatch/metrics';
import { Redis } from 'ioredis';
import { open } from 'lmdb';
import { KEYS, valuesOf, type ReportKey } from '../durability/report-source.ts';

/** Counts of expected reports that are in no chunk, are in several chunks, or have wrong values. */
export interface PackedCheck {
  readonly checked: number;
  readonly missing: number;
  readonly repeated: number;
  readonly altered: number;
}

/** Counts how often each host and timestamp occurs in a store's chunks. */
class Counts {
  readonly #times = new Map<string, number>();
  #altered = 0;

  add(hostId: string, bytes: Uint8Array): void {
    const chunk = openChunk(bytes);
    const schema: Schema = { hash: chunk.schemaHash, keys: [...KEYS] };
    for (const { timestamp, values } of unpackReports(hostId, chunk, schema)) {
      const key = keyOf({ hostId, timestamp });
      this.#times.set(key, (this.#times.get(key) ?? 0) + 1);
      if (!valuesOf({ hostId, timestamp }).equals(values)) this.#altered++;
    }
  }

  check(reports: readonly ReportKey[]): PackedCheck {
    const times = reports.map((report) => this.#times.get(keyOf(report)) ?? 0);
    return {
      checked: reports.length,
      missing: times.filter((count) => count === 0).length,
      repeated: [...this.#times.values()].filter((count) => count > 1).length,
      altered: this.#altered,
    };
  }
}

/** Checks the embedded store of a stopped broker. */
export async function checkEmbeddedChunks(
  dataDir: string,
  reports: readonly ReportKey[],
): Promise<PackedCheck> {
  const root = open({ path: join(dataDir, 'store'), readOnly: true, maxDbs: 8 });
  const chunks = root.openDB<Buffer, [number, string, number]>({ name: 'chunks', encoding: 'binary' });
  const counts = new Counts();
  const hostIds = new Set(reports.map(({ hostId }) => hostId));
  for (const { key, value } of chunks.getRange()) if (hostIds.has(key[1])) counts.add(key[1], value);
  await root.close();
  return counts.check(reports);
}

export async function checkRedisChunks(port: number, reports: readonly ReportKey[]): Promise<PackedCheck> {
  const client = new Redis(port);
  const counts = new Counts();
  try {
    for await (const page of client.scanStream({ match: 'monitor:chunks:*', count: 500 })) {
      const keys = page as readonly string[];
      if (keys.length === 0) continue;
      for (const [i, value] of (await client.mgetBuffer(...keys)).entries()) {
        const hostId = (keys[i] as string).split(':')[2] as string;
        for (const chunk of value === null ? [] : splitChunks(value)) counts.add(hostId, chunk);
      }
    }
  } finally {
    client.disconnect();
  }
  return counts.check(reports);
}

function keyOf({ hostId, timestamp }: ReportKey): string {
  return `${hostId}@${timestamp}`;
}
