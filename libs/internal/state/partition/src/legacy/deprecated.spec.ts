import { packValues, schemaOf, type Report } from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import {
  decodeSnapshot,
  encodeReports,
  encodeSnapshot,
  latestOf,
  PartitionState,
  recordBytes,
  statusFault,
  statusOf,
  type HostRecord,
} from '../index.ts';

const TIME_MS = 1_700_000_000_000;
const report: Report = {
  hostId: 'web-1',
  timestamp: TIME_MS / 1_000,
  intervalMs: 0,
  labels: { rack: 'r1' },
  schema: schemaOf(['load1']),
  values: packValues([1]),
  late: false,
};

function stateWithReport(): PartitionState {
  const state = new PartitionState({ newHostsPerHourMax: 10, newSchemasPerHostHourMax: 10 });
  state.apply(
    1,
    encodeReports([report], TIME_MS, () => false),
  );
  return state;
}

test('an entry of encodeReports is applied, and the state survives a snapshot', () => {
  const host = decodeSnapshot(encodeSnapshot(stateWithReport())).hosts.get('web-1') as HostRecord;
  expect(latestOf(host)).toMatchObject({
    timestamp: report.timestamp,
    values: report.values,
    labels: { rack: 'r1' },
  });
});

test('encodeReports omits a logged schema, and each report adds its recordBytes', () => {
  const size = (reports: Report[], isLogged: boolean): number =>
    encodeReports(reports, TIME_MS, () => isLogged).length;
  expect(size([report], true)).toBeLessThan(size([report], false));
  expect(size([report, report], true) - size([report], true)).toBe(recordBytes(report));
});

test('statusFault names a conflict and accepts a duplicate', () => {
  const other = { ...report, values: packValues([2]) };
  const { statuses } = stateWithReport().apply(
    2,
    encodeReports([report, other], TIME_MS, () => true),
  );
  expect(Array.from(statuses, (status) => statusFault(status)?.reason)).toEqual([undefined, 'conflict']);
});

test('statusOf uses the given interval for a host that states none', () => {
  const host = stateWithReport().hosts.get('web-1') as HostRecord;
  expect([statusOf(host, TIME_MS + 5_000), statusOf(host, TIME_MS + 5_000, 1_000)]).toEqual([
    'online',
    'offline',
  ]);
});
