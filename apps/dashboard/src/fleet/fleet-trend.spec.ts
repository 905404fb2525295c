import { expect, test } from 'vitest';
import { ColumnReader } from '../host/column-reader.ts';
import { bridged, FleetTrend, trendPanels } from './fleet-trend.ts';

const seen = (host: string, timestamp: number, load1: number) => {
  return { host, timestamp, keys: ['load1'], values: [load1], seenAtMs: timestamp * 1000, older: false };
};
const about = (host: string) => ({ host, intervalMs: 1_000, labels: {} });

test('each available measure gets a chart with a line per host, from queried and live data', () => {
  const snapshots: number[] = [];
  const trend = new FleetTrend((newest) => snapshots.push(newest));
  trend.reset();
  trend.receive([about('a'), about('b')], [seen('a', 10.2, 1), seen('b', 10.9, 5)]);
  trend.receive([], [seen('a', 11.2, 2), seen('b', 11.9, 6)]);
  trend.merge('a', [{ timestamp: 9.2, metrics: { load1: 0.5 } }]);
  const [panel, ...others] = trendPanels(['a', 'b'], new Set(trend.window.keys()));
  const reader = new ColumnReader(trend.window);
  expect([snapshots, others, panel?.title]).toEqual([[10.9], [], 'Load (1 min)']);
  expect(trend.window.times).toEqual([9, 10, 11]);
  expect(panel?.series.map(({ label, read }) => [label, read(reader)])).toEqual([
    ['a', [0.5, 1, 2]],
    ['b', [null, 5, 6]],
  ]);
});

test('a late report is charted at its own time, with the rate since its predecessor', () => {
  const received = (timestamp: number, bytes: number, older = false) => {
    return { ...seen('a', timestamp, bytes), keys: ['network_receive_bytes_total'], older };
  };
  const trend = new FleetTrend(() => undefined);
  trend.receive(
    [about('a')],
    [received(10, 0), received(12, 400), received(11, 100, true), received(13, 900)],
  );
  expect(trend.window.times).toEqual([11, 12, 13]);
  expect(trend.window.column('network a')).toEqual([100, 200, 500]);
});

test('the line of a slower host is interpolated between its points, but not across its gaps', () => {
  expect(bridged([0, 1, 2, 3, 9], [0, null, 4, null, 8], 3)).toEqual([0, 2, 4, null, 8]);
});
