import { describe, expect, test } from 'vitest';
import { SERIES_MAX } from '../chart/chart-shape.ts';
import { ColumnReader } from './column-reader.ts';
import { HostWindow } from './host-window.ts';
import { metricPanels } from './metric-panels.ts';
import { type Panel } from './panel.ts';
import { SeriesIndex } from './series-index.ts';
import { systemPanels } from './system-panels.ts';

type Metrics = Readonly<Record<string, number>>;

/** The last value of each line of `panel` after two reports. */
function drawn(
  panel: Panel | undefined,
  before: Metrics,
  now: Metrics,
): Record<string, number | null | undefined> {
  const window = new HostWindow();
  window.merge([
    { timestamp: 1, metrics: before },
    { timestamp: 2, metrics: now },
  ]);
  const reader = new ColumnReader(window);
  return Object.fromEntries(panel?.series.map(({ label, read }) => [label, read(reader).at(-1)]) ?? []);
}

function panelsOf(metrics: Metrics): Record<string, Panel> {
  return Object.fromEntries(
    systemPanels(new SeriesIndex(Object.keys(metrics))).map((panel) => [panel.id, panel]),
  );
}

const cpu = (core: number, idle: number, user: number, system: number): Metrics => ({
  [`cpu_seconds_total{cpu="${core}",mode="idle"}`]: idle,
  [`cpu_seconds_total{cpu="${core}",mode="user"}`]: user,
  [`cpu_seconds_total{cpu="${core}",mode="system"}`]: system,
});

describe('system charts', () => {
  test('CPU modes are fractions of all cores, and each core has its own busy fraction', () => {
    const before = { ...cpu(0, 10, 10, 10), ...cpu(1, 20, 20, 20) };
    const now = { ...cpu(0, 10, 10.75, 10.25), ...cpu(1, 21, 20, 20) };
    const panels = panelsOf(now);
    expect(panels['cpu']?.note).toBe('2 cores');
    expect(drawn(panels['cpu'], before, now)).toEqual({ user: 0.375, system: 0.125 });
    expect(panels['cpu']?.headline?.word).toBe('busy');
    expect(drawn(panels['cores'], before, now)).toEqual({ 'core 0': 1, 'core 1': 0 });
  });

  test('CPU time without a mode label gets a separate chart', () => {
    const index = new SeriesIndex(['cpu_seconds_total']);
    expect(systemPanels(index)).toEqual([]);
    expect(metricPanels(index).system.map(({ title }) => title)).toEqual(['cpu_seconds_total']);
  });

  test('used memory is the total minus the available memory', () => {
    const now = { memory_total_bytes: 8, memory_available_bytes: 3, memory_cached_bytes: 2 };
    expect(drawn(panelsOf(now)['memory'], now, now)).toEqual({ used: 5, cached: 2, total: 8 });
  });

  test('used memory is estimated and labelled so if the kernel does not report available memory', () => {
    const old = {
      memory_total_bytes: 1000,
      memory_free_bytes: 200,
      memory_cached_bytes: 300,
      memory_buffers_bytes: 50,
    };
    expect(drawn(panelsOf(old)['memory'], old, old)).toMatchObject({ 'used (estimate)': 450 });
    const guessed = { memory_total_bytes: 8, memory_available_bytes: 3, memory_available_estimated: 1 };
    expect(drawn(panelsOf(guessed)['memory'], guessed, guessed)).toEqual({ 'used (estimate)': 5, total: 8 });
    const little = { memory_total_bytes: 8, memory_cached_bytes: 3 };
    expect(Object.keys(drawn(panelsOf(little)['memory'], little, little))).toEqual(['cached', 'total']);
  });

  test('used memory is never below zero', () => {
    const now = { memory_total_bytes: 1000, memory_available_bytes: 1270 };
    expect(drawn(panelsOf(now)['memory'], now, now)).toEqual({ used: 0, total: 1000 });
  });

  test('a dip in the counter of one mode does not affect the other modes', () => {
    const of = (user: number, idle: number, iowait: number): Metrics => ({
      ...cpu(0, idle, user, 0),
      'cpu_seconds_total{cpu="0",mode="iowait"}': iowait,
    });
    const [before, now] = [of(10, 10, 500), of(10.5, 10.5, 499.99)];
    const panel = panelsOf(now)['cpu'];
    expect(drawn(panel, before, now)).toEqual({ user: 0.5, system: 0, iowait: 0 });
  });

  test('traffic has a line for each direction of each device', () => {
    const now = {
      'network_receive_bytes_total{device="eth0"}': 30,
      'network_transmit_bytes_total{device="eth0"}': 12,
    };
    const before = Object.fromEntries(Object.keys(now).map((key) => [key, 10]));
    expect(drawn(panelsOf(now)['network'], before, now)).toEqual({ 'eth0 receive': 20, 'eth0 transmit': 2 });
  });

  test('devices are distinguished by any label that the sender uses', () => {
    const keys = ['eth0', 'eth1'].map((name) => `network_receive_bytes_total{interface="${name}"}`);
    const { network } = panelsOf(Object.fromEntries(keys.map((key) => [key, 0])));
    expect(network?.series.map(({ label }) => label)).toEqual(['eth0 receive', 'eth1 receive']);
  });

  test('each file system is paired with its own available space, whatever its labels', () => {
    const now = {
      'filesystem_size_bytes{path="/"}': 10,
      'filesystem_size_bytes{path="/data"}': 10,
      'filesystem_available_bytes{path="/"}': 9,
      'filesystem_available_bytes{path="/data"}': 1,
    };
    expect(drawn(panelsOf(now)['filesystems'], now, now)).toEqual({ '/': 0.1, '/data': 0.9 });
  });

  test('excess devices, cores and file systems are omitted with a note', () => {
    const many = Array.from({ length: SERIES_MAX + 3 }, (_, i) => i);
    const panels = panelsOf({
      ...Object.assign({}, ...many.map((core) => cpu(core, 0, 0, 0))),
      ...Object.fromEntries(
        many.flatMap((i) => [
          [`disk_read_bytes_total{device="sd${i}"}`, 0],
          [`disk_written_bytes_total{device="sd${i}"}`, 0],
          [`filesystem_size_bytes{mountpoint="/${i}"}`, 1],
          [`filesystem_available_bytes{mountpoint="/${i}"}`, 1],
        ]),
      ),
    });
    const notes = ['cores', 'filesystems', 'disk'].map((id) => panels[id]?.note);
    expect(notes).toEqual(['3 more series not drawn', '3 more series not drawn', '18 more series not drawn']);
    expect(panels['disk']?.series.slice(0, 4).map(({ label }) => label)).toEqual(
      ['sd0 read', 'sd0 write', 'sd1 read', 'sd1 write'], // Both directions of each device are kept.
    );
    expect(panels['cores']?.series.slice(0, 3).map(({ label }) => label)).toEqual(
      ['core 0', 'core 1', 'core 2'], // Natural order: core 10 comes after core 9.
    );
  });

  test('loopback traffic is moved to the details', () => {
    const index = new SeriesIndex(
      ['lo', 'eth0'].map((device) => `network_receive_bytes_total{device="${device}"}`),
    );
    const [network] = systemPanels(index);
    expect(network?.series.map(({ label }) => label)).toEqual(['eth0 receive']);
    expect(metricPanels(index).system.map(({ series }) => series[0]?.label)).toEqual(['device="lo"']);
  });

  test('a file system is used by the share that is not available', () => {
    const now = {
      'filesystem_size_bytes{fstype="ext4",mountpoint="/"}': 10,
      'filesystem_available_bytes{fstype="ext4",mountpoint="/"}': 4,
    };
    expect(drawn(panelsOf(now)['filesystems'], now, now)).toEqual({ '/': 0.6 });
  });

  test('space reserved for root counts as neither used nor available, as in df', () => {
    const now = {
      'filesystem_size_bytes{fstype="ext4",mountpoint="/"}': 1000,
      'filesystem_free_bytes{fstype="ext4",mountpoint="/"}': 990,
      'filesystem_available_bytes{fstype="ext4",mountpoint="/"}': 940,
    };
    expect(drawn(panelsOf(now)['filesystems'], now, now)['/']).toBeCloseTo(10 / 950, 12);
  });

  test('a host without system metrics has no system charts', () => {
    expect(systemPanels(new SeriesIndex(['own_metric']))).toEqual([]);
  });
});

describe('own charts', () => {
  const keys = ['orders{shop="a"}', 'orders{shop="b"}', 'jobs_total', 'swap_total_bytes', 'load1'];
  const index = new SeriesIndex(keys);
  systemPanels(index);
  const { custom, system } = metricPanels(index);

  test('every remaining series gets a chart, with custom and system metrics separated', () => {
    expect(custom.map(({ title, unit }) => [title, unit])).toEqual([
      ['jobs_total', 'per-second'],
      ['orders', 'number'],
    ]);
    expect(system.map(({ title }) => title)).toEqual(['swap_total_bytes']);
  });

  test('a line is named by its labels, or by the metric when it has none', () => {
    expect(custom.map(({ series }) => series.map(({ label }) => label))).toEqual([
      ['jobs_total'],
      ['shop="a"', 'shop="b"'],
    ]);
  });

  test('excess series are omitted with a note', () => {
    const many = Array.from({ length: SERIES_MAX + 3 }, (_, i) => `queue{q="${i}"}`);
    const [panel] = metricPanels(new SeriesIndex(many)).custom;
    expect([panel?.series.length, panel?.note]).toEqual([SERIES_MAX, '3 more series not drawn']);
  });
});
