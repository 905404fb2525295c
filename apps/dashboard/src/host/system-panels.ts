/**
 * The standard charts of a host. They find their metrics by name and draw related series together.
 * metric-panels.ts draws the remaining series.
 */
import { MEASURE_BY_ID, usedShare, type Measure } from '@ringwatch/host-measures';
import { axisFromZero } from '../chart/chart-shape.ts';
import type { Column } from '../chart/columns.ts';
import { naturalOrder } from '../format/natural-order.ts';
import { traitsOf } from '../series-traits.ts';
import { MEASURE_TOPICS } from './chart-topics.ts';
import { sumOf, shareOf, type ColumnReader } from './column-reader.ts';
import { readable, type Panel, type PanelSeries } from './panel.ts';
import type { SeriesIndex } from './series-index.ts';

/** CPU modes from the bottom of the stack to the top. Idle time is the remainder. */
const CPU_MODES = ['user', 'system', 'nice', 'iowait', 'irq', 'softirq', 'steal'] as const;

/** Returns the standard charts in page order, and removes their series from `index`. */
export function systemPanels(index: SeriesIndex): Panel[] {
  // Without a mode label, this is another program's CPU time and cannot be shown as a fraction.
  const cpu = index.take(MEASURE_BY_ID.cpu.agent.names[0], ({ labels }) => labels['mode'] !== undefined);
  const panels = [
    cpuModes(cpu),
    memory(index),
    memoryLimit(index),
    load(index),
    traffic(index, MEASURE_BY_ID.network, ['receive', 'transmit']),
    traffic(index, MEASURE_BY_ID.disk, ['read', 'write']),
    filesystems(index),
    cpuCores(cpu),
  ];
  return panels.filter((panel) => panel !== undefined);
}

type Labelled = ReturnType<SeriesIndex['take']>;

function cpuModes(cpu: Labelled): Panel | undefined {
  if (cpu.length === 0) return undefined;
  const all = cpu.map(({ key }) => key);
  const cores = new Set(cpu.map(({ labels }) => labels['cpu'])).size;
  const series = CPU_MODES.flatMap((mode, colour): PanelSeries[] => {
    const keys = cpu.filter(({ labels }) => labels['mode'] === mode).map(({ key }) => key);
    if (keys.length === 0) return [];
    return [
      { label: mode, colour, read: (reader) => shareOf(ratesAdded(reader, keys), ratesAdded(reader, all)) },
    ];
  });
  const note = `${cores} ${cores === 1 ? 'core' : 'cores'}`;
  const headline = { word: 'busy', read: busyShare(cpu) };
  const shared = { unit: 'percent', kind: 'stack', full: 1, rates: true } as const;
  return { id: 'cpu', topic: 'cpu', title: 'CPU', note, headline, ...shared, series };
}

function cpuCores(cpu: Labelled): Panel | undefined {
  const cores = [...new Set(cpu.map(({ labels }) => labels['cpu'] ?? ''))];
  if (cores.length < 2) return undefined;
  const { shown, ...note } = readable(cores);
  const series = shown.map((core, colour): PanelSeries => {
    const own = cpu.filter(({ labels }) => labels['cpu'] === core);
    return { label: `core ${core}`, colour, read: busyShare(own) };
  });
  const shared = { unit: 'percent', kind: 'lines', full: 1, rates: true } as const;
  return { id: 'cores', title: 'CPU by core', ...note, ...shared, series };
}

/** The share of the time of these series that was not idle. */
function busyShare(cpu: Labelled): (reader: ColumnReader) => Column {
  const all = cpu.map(({ key }) => key);
  const busy = cpu.filter(({ labels }) => !traitsOf(labels).idle).map(({ key }) => key);
  return (reader) => shareOf(ratesAdded(reader, busy), ratesAdded(reader, all));
}

function memory(index: SeriesIndex): Panel | undefined {
  const [total, available] = MEASURE_BY_ID.memory.agent.names.map((name) => index.take(name)[0]);
  const guessed = index.take('memory_available_estimated').length > 0;
  if (total === undefined) return undefined;
  const parts = (['cached', 'buffers', 'free'] as const).flatMap((part, i) => {
    const [found] = index.take(`memory_${part}_bytes`);
    return found === undefined ? [] : [{ label: part, colour: i + 2, key: found.key }];
  });
  const drawn = [...parts, { label: 'total', colour: 7, key: total.key }].map(({ label, colour, key }) => {
    return { label, colour, read: (reader: ColumnReader) => reader.read(key) };
  });
  // Kernels before 3.14 do not report available memory. Free plus reclaimable memory approximates it.
  const rests = available === undefined ? parts.map(({ key }) => key) : [available.key];
  const used: PanelSeries = {
    label: available === undefined || guessed ? 'used (estimate)' : 'used',
    colour: 0,
    area: true,
    read: (reader) => usedOf(reader.read(total.key), sumOf(rests.map((key) => reader.read(key)))),
  };
  const knowsFree = available !== undefined || parts.some(({ label }) => label === 'free');
  const series = knowsFree ? [used, ...drawn] : drawn;
  // The area of the used memory is read as a share of the total.
  return {
    id: 'memory',
    topic: 'memory',
    title: 'Memory',
    unit: 'bytes',
    kind: 'lines',
    axes: [axisFromZero('bytes')],
    series,
  };
}

/** A guest with a memory limit runs out of memory long before the machine's total is used. */
function memoryLimit(index: SeriesIndex): Panel | undefined {
  const [limit] = index.take('memory_limit_bytes');
  if (limit === undefined) return undefined;
  const used = index.take('memory_limit_used_bytes').map(({ key }): PanelSeries => {
    return { label: 'used', colour: 0, area: true, read: (reader) => reader.read(key) };
  });
  return {
    id: 'memory-limit',
    topic: 'memory',
    title: 'Memory limit',
    unit: 'bytes',
    kind: 'lines',
    axes: [axisFromZero('bytes')],
    series: [...used, { label: 'limit', colour: 7, read: (reader) => reader.read(limit.key) }],
  };
}

/** Returns the total minus the available memory, clamped at zero. */
function usedOf(total: Column, available: Column): Column {
  return total.map((all, i) => {
    const rest = available[i];
    return all === null || typeof rest !== 'number' ? null : Math.max(0, all - rest);
  });
}

function load(index: SeriesIndex): Panel | undefined {
  const series = ['load1', 'load5', 'load15'].flatMap((name, colour): PanelSeries[] => {
    const [found] = index.take(name);
    if (found === undefined) return [];
    return [{ label: `${name.slice('load'.length)} min`, colour, read: (reader) => reader.read(found.key) }];
  });
  return series.length === 0
    ? undefined
    : { id: 'load', topic: 'load', title: 'Load', unit: 'number', kind: 'lines', series };
}

/** Bytes per second, one line for each direction of each device; loopback is left in the index. */
function traffic(
  index: SeriesIndex,
  { id, title, agent }: Measure,
  directions: readonly string[],
): Panel | undefined {
  const found = agent.names.flatMap((name, i) =>
    index
      .take(name, ({ labels }) => !traitsOf(labels).loopback)
      .map(({ key, labels }) => ({ key, label: `${named(labels, 'device')} ${directions[i]}`.trim() })),
  );
  if (found.length === 0) return undefined;
  found.sort((a, b) => naturalOrder(a.label, b.label)); // Keep each device's directions together.
  const { shown, ...note } = readable(found);
  const series = shown.map(({ key, label }, colour): PanelSeries => {
    return { label, colour, read: (reader) => reader.rate(key) };
  });
  const topic = MEASURE_TOPICS[id];
  return { id, topic, title, ...note, unit: 'bytes-per-second', kind: 'lines', rates: true, series };
}

function filesystems(index: SeriesIndex): Panel | undefined {
  const { names } = MEASURE_BY_ID.space.agent;
  const [sizeName, availableName, freeName] = names;
  const [sizes = [], rests = [], frees = []] = names.map((name) => index.take(name));
  const found = sizes.flatMap(({ key, labels }, colour): PanelSeries[] => {
    const own = key.slice(sizeName.length);
    const rest = rests.find((other) => other.key === `${availableName}${own}`);
    const free = frees.find((other) => other.key === `${freeName}${own}`) ?? rest;
    if (rest === undefined || free === undefined) return [];
    const read = (reader: ColumnReader): Column => {
      const [available, unused] = [reader.read(rest.key), reader.read(free.key)];
      return reader.read(key).map((size, i) => {
        const [left, open] = [available[i], unused[i]];
        if (size === null || typeof left !== 'number') return null;
        return usedShare(size, left, open ?? left) ?? null;
      });
    };
    return [{ label: named(labels, 'mountpoint') || 'used', colour, read }];
  });
  if (found.length === 0) return undefined;
  const { shown, ...note } = readable(found);
  const shared = { unit: 'percent', kind: 'lines', full: 1 } as const;
  return { id: 'filesystems', topic: 'space', title: 'Disk space used', ...note, ...shared, series: shown };
}

/** Returns the value of the agent's `label`, or all label values for senders that use other labels. */
function named(labels: Readonly<Record<string, string>>, label: string): string {
  return labels[label] ?? Object.values(labels).join(' ');
}

function ratesAdded(reader: ColumnReader, keys: readonly string[]): Column {
  return reader.once(`rates of ${keys.join()}`, () => sumOf(keys.map((key) => reader.rate(key))));
}
