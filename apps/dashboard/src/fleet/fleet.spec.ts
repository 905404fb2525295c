import { signal } from '@preact/signals';
import { beforeEach, describe, expect, test } from 'vitest';
import { fleetMetric, idOfMetric, offeredNames, type Reading } from './fleet-metrics.ts';
import { FleetStore, isDemo } from './fleet-store.ts';
import { contrast, heatColour, textOnHeat } from './heat-scale.ts';

type Metrics = Readonly<Record<string, number>>;

function reading(timestamp: number, metrics: Metrics): Reading {
  return { timestamp, keys: Object.keys(metrics), values: Object.values(metrics) };
}

type Rgb = [number, number, number];
const rgb = (css: string): Rgb => css.match(/\d+/g)?.map(Number) as Rgb;

describe('measures', () => {
  const cpu = (idle: number, user: number): Metrics => ({
    'cpu_seconds_total{cpu="0",mode="idle"}': idle,
    'cpu_seconds_total{cpu="0",mode="user"}': user,
  });

  test('CPU is the share of time that was not idle between two readings', () => {
    const { measure } = fleetMetric('cpu');
    expect(measure(reading(2, cpu(10.75, 5.25)), reading(1, cpu(10, 5)))).toBe(0.25);
  });

  test('CPU is undefined for a single reading or without idle time', () => {
    expect(fleetMetric('cpu').measure(reading(1, cpu(1, 1)), undefined)).toBeUndefined();
    const total = (value: number) => ({ cpu_seconds_total: value });
    expect(fleetMetric('cpu').measure(reading(2, total(2)), reading(1, total(1)))).toBeUndefined();
  });

  test('used memory is the total minus the available memory', () => {
    const now = reading(1, { memory_total_bytes: 8, memory_available_bytes: 2 });
    expect(fleetMetric('memory').measure(now, undefined)).toBe(0.75);
  });

  test('traffic adds the rates of all devices, whatever the order of the keys', () => {
    const key = (device: string): string => `network_receive_bytes_total{device="${device}"}`;
    const before = reading(1, { [key('a')]: 0, [key('b')]: 100 });
    const now = reading(3, { [key('b')]: 300, [key('a')]: 20 });
    expect(fleetMetric('network').measure(now, before)).toBe(110);
  });

  test('loopback traffic is excluded', () => {
    const key = (device: string): string => `network_transmit_bytes_total{device="${device}"}`;
    const now = reading(2, { [key('lo')]: 900, [key('eth0')]: 30 });
    const before = reading(1, { [key('lo')]: 0, [key('eth0')]: 10 });
    expect(fleetMetric('network').measure(now, before)).toBe(20);
  });

  test('disk space is the usage of the fullest file system that reports its available space', () => {
    const size = (mount: string): string => `filesystem_size_bytes{mountpoint="${mount}"}`;
    const rest = (mount: string): string => `filesystem_available_bytes{mountpoint="${mount}"}`;
    const now = reading(1, {
      [size('/')]: 10,
      [size('/a')]: 10,
      [size('/b')]: 10,
      [rest('/a')]: 4,
      [rest('/')]: 9,
    });
    expect(fleetMetric('space').measure(now, undefined)).toBeCloseTo(0.6);
  });

  test('space reserved for root counts as neither used nor available, as in df', () => {
    const now = reading(1, {
      'filesystem_size_bytes{mountpoint="/"}': 1000,
      'filesystem_free_bytes{mountpoint="/"}': 990,
      'filesystem_available_bytes{mountpoint="/"}': 940,
    });
    const space = fleetMetric('space');
    expect(space.names).toContain('filesystem_free_bytes');
    expect(space.measure(now, undefined)).toBeCloseTo(10 / 950, 12);
  });

  test('available memory above the total means that none is used', () => {
    const now = reading(1, { memory_total_bytes: 1000, memory_available_bytes: 1270 });
    expect(fleetMetric('memory').measure(now, undefined)).toBe(0);
  });

  test('raw CPU time excludes idle time and is not offered in the menu', () => {
    const { measure } = fleetMetric('cpu_seconds_total');
    expect(measure(reading(2, cpu(10.75, 5.25)), reading(1, cpu(10, 5)))).toBe(0.25);
    expect(offeredNames([{ name: 'cpu_seconds_total' }, { name: 'load1' }])).toEqual([{ name: 'load1' }]);
  });

  test('any metric can be chosen by name: a gauge by its largest series, a counter by rate', () => {
    const now = reading(2, { 'queue{q="a"}': 3, 'queue{q="b"}': 7, jobs_total: 30 });
    expect(fleetMetric('queue').measure(now, undefined)).toBe(7);
    expect(fleetMetric('jobs_total').measure(now, reading(1, { jobs_total: 10 }))).toBe(20);
    expect(fleetMetric('nothing').measure(now, undefined)).toBeUndefined();
  });

  test('a metric with the name of a built-in measure can also be selected', () => {
    const now = reading(2, { load: 3, load1: 7 });
    const chosen = ['load', idOfMetric('load'), idOfMetric('queue')].map(fleetMetric);
    expect(chosen.map(({ title }) => title)).toEqual(['Load (1 min)', 'load', 'queue']);
    expect(chosen.map(({ measure }) => measure(now, undefined))).toEqual([7, 3, undefined]);
  });
});

describe('hosts', () => {
  let cutOffSinceMs: number | undefined;
  let heardAtMs: number;
  beforeEach(() => {
    cutOffSinceMs = undefined;
    heardAtMs = Infinity;
  });
  const time = { nowMs: signal(0), isPast: false };
  const store = (): FleetStore =>
    new FleetStore(fleetMetric('load'), () => ({ heardAtMs, cutOffSinceMs }), time);
  const host = (id: string, intervalMs = 1_000): { host: string; intervalMs: number; labels: {} } => {
    return { host: id, intervalMs, labels: {} };
  };
  const report = (id: string, timestamp: number) => {
    return {
      host: id,
      timestamp,
      keys: ['load1'],
      values: [timestamp],
      seenAtMs: timestamp * 1000,
      older: false,
    };
  };

  test('keep their CPU usage when an idle counter dips, in that report and the next', () => {
    const fleet = new FleetStore(fleetMetric('cpu'), () => ({ heardAtMs, cutOffSinceMs }), time);
    const keys = ['user', 'idle', 'iowait'].map((mode) => `cpu_seconds_total{cpu="0",mode="${mode}"}`);
    const values = [
      [10, 10, 500],
      [10.5, 10.5, 499.99],
      [11, 11, 500],
      [11.5, 11.5, 500],
    ];
    for (const [i, each] of values.entries())
      fleet.receive([], [{ host: 'a', timestamp: i, keys, values: each, seenAtMs: i * 1000, older: false }]);
    expect(fleet.hosts()[0]?.trail).toEqual([0.5, expect.closeTo(0.5 / 1.01, 9), 0.5]);
  });

  test('are sorted in natural order', () => {
    const fleet = store();
    fleet.receive(
      ['web-10', 'web-2', 'db-1'].map((id) => host(id)),
      [],
    );
    expect(fleet.hosts().map(({ id }) => id)).toEqual(['db-1', 'web-2', 'web-10']);
  });

  test('of a demo come after the real ones', () => {
    const fleet = store();
    fleet.receive([{ ...host('a'), labels: { synthetic: 'true' } }, host('vm')], []);
    expect(fleet.hosts().map(({ id }) => id)).toEqual(['vm', 'a']);
  });

  test('are late after one and a half intervals and offline after three, by their own interval', () => {
    const fleet = store();
    fleet.receive([host('a', 10_000)], [report('a', 0)]);
    const [a] = fleet.hosts();
    if (a === undefined) throw new Error('the host is missing');
    expect([1_000, 16_000, 31_000].map((at) => fleet.statusOf(a, at))).toEqual(['online', 'late', 'offline']);
  });

  test('are unknown while the page is disconnected, unless they were already offline', () => {
    const fleet = store();
    fleet.receive([host('a'), host('gone')], [report('a', 100), report('gone', 10)]);
    cutOffSinceMs = 100_500;
    expect(fleet.hosts().map((each) => fleet.statusOf(each, 200_000))).toEqual(['unknown', 'offline']);
  });

  test('do not go offline because the connection is silent, even before that is detected', () => {
    const fleet = store();
    fleet.receive([host('a')], [report('a', 100)]);
    heardAtMs = 100_000;
    const [a] = fleet.hosts();
    if (a === undefined) throw new Error('the host is missing');
    expect([101_000, 104_000, 200_000].map((at) => fleet.statusOf(a, at))).not.toContain('offline');
  });

  test('without a stated interval default to a minute: late after 90 s, offline after 180 s', () => {
    const fleet = store();
    fleet.receive([host('a', 0)], [report('a', 0)]);
    const [a] = fleet.hosts();
    if (a === undefined) throw new Error('the host is missing');
    const statuses = [4_000, 89_000, 91_000, 179_000, 181_000].map((at) => fleet.statusOf(a, at));
    expect(statuses).toEqual(['online', 'online', 'late', 'late', 'offline']);
  });

  test('disappear when deleted, and ignore out-of-order reports', () => {
    const fleet = store();
    fleet.receive([host('a'), host('b')], [report('a', 5), report('b', 5)]);
    fleet.forget(['a']);
    fleet.receive([], [{ ...report('b', 4), older: true }]);
    expect(fleet.hosts().map(({ id, value }) => [id, value])).toEqual([['b', 5]]);
  });

  test('are replaced by a new snapshot', () => {
    const fleet = store();
    fleet.receive([host('gone')], [report('gone', 1)]);
    fleet.reset();
    fleet.receive([host('a')], [report('a', 2)]);
    expect(fleet.hosts().map(({ id, value }) => [id, value])).toEqual([['a', 2]]);
  });

  test('only synthetic="true" is a demo', () => {
    expect([isDemo({ synthetic: 'true' }), isDemo({ synthetic: 'no' }), isDemo({})]).toEqual([
      true,
      false,
      false,
    ]);
  });
});

describe.each(['light', 'dark'] as const)('%s heat scale', (theme) => {
  const ratios = Array.from({ length: 101 }, (_, i) => i / 100);

  test('its lightness is monotonic, so order survives without colour', () => {
    const against: Rgb = theme === 'dark' ? [0, 0, 0] : [255, 255, 255];
    const steps = ratios.map((ratio) => contrast(rgb(heatColour(theme, ratio)), against));
    expect(steps).toEqual([...steps].sort((a, b) => a - b));
  });

  test('its text can be read on every step (WCAG AA)', () => {
    const onHeat = (ratio: number): number =>
      contrast(rgb(heatColour(theme, ratio)), rgb(textOnHeat(theme, ratio)));
    expect(Math.min(...ratios.map(onHeat))).toBeGreaterThanOrEqual(4.5);
  });

  test('values out of range get the colours of its ends', () => {
    expect(heatColour(theme, -1)).toBe(heatColour(theme, 0));
    expect(heatColour(theme, 9)).toBe(heatColour(theme, 1));
  });
});
