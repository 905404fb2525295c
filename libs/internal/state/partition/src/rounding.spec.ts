import { Block, encodeBlock, packValues, schemaOf, valueAt, type Report } from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import { controlEntry, ENTRY_HEADER_BYTES, gatheredEntry, type StorageRoute } from './entry.ts';
import { PartitionState, ReportStatus } from './partition-state.ts';
import { roundReports } from './rounding.ts';

const LIMITS = { newHostsPerHourMax: 100, newSchemasPerHostHourMax: 100 };
const SCHEMA = schemaOf(['busy_seconds_total', 'load1', 'lost']);
const LOAD = 0.123456789;
const BUSY = 123_456.789;

/** A partition whose leader rounds values. */
class Partition {
  readonly state = new PartitionState(LIMITS);

  route(...routes: readonly Omit<StorageRoute, 'cluster'>[]): void {
    const storage = { routes: routes.map((route) => ({ ...route, cluster: 'main' })), historyMs: 1_000 };
    this.state.apply(this.state.appliedIndex + 1, controlEntry('settings', { ...LIMITS, storage }, 1));
  }

  /** Logs a report and returns the logged values and the outcome. */
  log(report: Report): readonly [readonly number[], number | undefined] {
    const block = new Block(encodeBlock([report]));
    const knows = (hash: string): boolean => this.state.schemas.get(hash) !== undefined;
    const selection = { block, schemas: [SCHEMA], records: [block.start] };
    const entry = gatheredEntry([selection], 1, { knows });
    roundReports(entry, this.state);
    const logged = new Block(entry.subarray(ENTRY_HEADER_BYTES));
    const { statuses } = this.state.apply(this.state.appliedIndex + 1, entry);
    const kept = logged.reportAt(logged.start, [SCHEMA]);
    return [SCHEMA.keys.map((_, column) => valueAt(kept, column)), statuses[0]];
  }
}

function report(hostId: string, timestamp: number, load = LOAD): Report {
  const values = packValues([BUSY, load, Number.NaN]);
  return { hostId, timestamp, intervalMs: 0, labels: undefined, schema: SCHEMA, values, late: false };
}

test('values are rounded according to the route; counters and absent values are unchanged', () => {
  const partition = new Partition();
  expect(partition.log(report('web-1', 1))).toEqual([[BUSY, LOAD, NaN], ReportStatus.accepted]);
  partition.route({ hosts: 'web-2' }, { hosts: 'web-*', digits: 3 });
  expect(partition.log(report('web-1', 2))).toEqual([[BUSY, 0.123, NaN], ReportStatus.accepted]);
  expect(partition.log(report('web-2', 2))).toEqual([[BUSY, LOAD, NaN], ReportStatus.accepted]);
  expect(partition.log(report('db-1', 2))).toEqual([[BUSY, LOAD, NaN], ReportStatus.accepted]);
});

test('reports that differ only in rounded-off digits are duplicates; other differences conflict', () => {
  const partition = new Partition();
  partition.route({ hosts: '*', digits: 3 });
  partition.log(report('web-1', 1));
  const again = [LOAD, 0.123, 0.124].map((load) => partition.log(report('web-1', 1, load))[1]);
  expect(again).toEqual([ReportStatus.duplicate, ReportStatus.duplicate, ReportStatus.conflict]);
});

test('a report that is resent after its route changed is a duplicate', () => {
  const partition = new Partition();
  for (const [i, digits] of [undefined, 6, 3, undefined].entries()) {
    partition.route({ hosts: '*', ...(digits && { digits }) });
    partition.log(report('web-1', i));
  }
  const again = [0, 1, 2, 3].map((timestamp) => partition.log(report('web-1', timestamp)));
  expect(again.map(([, status]) => status)).toEqual(Array(4).fill(ReportStatus.duplicate));
  expect(again.map(([[, load]]) => load)).toEqual([LOAD, 0.123457, 0.123, LOAD]);
});
