/** The PromQL equivalents of a host's charts, for "Open in Explore". */
import { usedSpace, type Select } from '../chart/measures.ts';
import { promqlString, selectorOf } from '../chart/promql-text.ts';
import type { Panel } from './panel.ts';

const CPU = 'cpu_seconds_total';
const NOT_LOOPBACK = 'device!~"lo|lo0"';

/** The queries of the standard charts, by panel id. */
const STANDARD: Readonly<Record<string, (value: Select, rate: Select) => readonly string[]>> = {
  cpu: (_value, rate) => [`sum by (mode) (${rate(CPU, 'mode!="idle"')}) / scalar(sum(${rate(CPU)}))`],
  cores: (_value, rate) => [
    `sum by (cpu) (${rate(CPU, 'mode!~"idle|iowait"')}) / sum by (cpu) (${rate(CPU)})`,
  ],
  memory: (value) => [
    `${value('memory_total_bytes')} - ${value('memory_available_bytes')}`,
    ...['cached', 'buffers', 'free', 'total'].map((part) => value(`memory_${part}_bytes`)),
  ],
  load: (value) => ['load1', 'load5', 'load15'].map((name) => value(name)),
  network: (_value, rate) =>
    ['receive', 'transmit'].map((way) => rate(`network_${way}_bytes_total`, NOT_LOOPBACK)),
  disk: (_value, rate) => ['read', 'written'].map((way) => rate(`disk_${way}_bytes_total`)),
  filesystems: (value) => [usedSpace(value)],
  inodes: (value) => [`1 - ${value('filesystem_inodes_free')} / ${value('filesystem_inodes')}`],
};

/** @param window the range of `rate`, such as `60s`. */
export function panelQueries(
  { id, metric, rates }: Panel,
  hostId: string,
  window: string,
): readonly string[] {
  const value: Select = (name, ...matchers) =>
    selectorOf(name, `instance=${promqlString(hostId)}`, ...matchers);
  const rate: Select = (name, ...matchers) => `rate(${value(name, ...matchers)}[${window}])`;
  if (metric !== undefined) return [rates ? rate(metric) : value(metric)];
  return STANDARD[id]?.(value, rate) ?? [];
}
