/** Rollup pages as the records of a backup. */
import { Fault } from '@ringwatch/kernel';
import { formatSeriesKey, parseSeriesKey, schemaHash, type RollupRecord } from '@ringwatch/metrics';
import type { EncodedPage } from '../pages/page.ts';
import { keyTooLongFault, SAMPLE_KEY_BYTES_MAX } from '../sample-request.ts';
import type { StoredPage } from '../sample-store.ts';
import { ROLLUP_PAGE_VERSION, RollupPage } from './rollup-page.ts';
import { dayStartMs } from './rollup.ts';

/** False for a record with rollups of reports. */
export function isPageRecord({ data }: RollupRecord): boolean {
  return data[0] === ROLLUP_PAGE_VERSION;
}

export function recordOfPage({ schema, bytes, firstMs }: StoredPage): RollupRecord {
  return { day: dayStartMs(firstMs) / 1_000, schemas: [schema.keys.join('\n')], data: Buffer.from(bytes) };
}

/** @throws {Fault} `invalid_argument` / `rollup_invalid`. */
export function pageOfRecord({ day, schemas, data }: RollupRecord): EncodedPage {
  try {
    const page = new RollupPage(data);
    if (page.dayMs !== day * 1_000) throw new Fault('data_loss', 'its page belongs to another day');
    const keys = schemas.join('\n').split('\n');
    const described = page.describe(() => ({ hash: schemaHash(keys), keys }));
    for (const key of keys) checkRollupKey(key);
    return described;
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    const detail = `the rollup record of day ${day} cannot be read: ${error.detail}`;
    throw new Fault('invalid_argument', detail, { reason: 'rollup_invalid', cause: error });
  }
}

/** @throws {Fault} `invalid_argument`. */
export function checkRollupKey(key: string): void {
  if (key.length > SAMPLE_KEY_BYTES_MAX) throw keyTooLongFault(key);
  const { name, labels } = parseSeriesKey(key);
  if (formatSeriesKey(name, Object.fromEntries(labels)) !== key)
    throw new Fault('invalid_argument', 'a series key is not canonical');
}
