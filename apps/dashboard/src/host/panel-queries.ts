/** The PromQL equivalents of a host's charts, for "Open in Explore". */
import {
  availableExpr,
  IDLE_MODES,
  MEASURE_BY_ID,
  promqlString,
  selectorOf,
  type Measure,
  type Select,
} from '@ringwatch/host-measures';
import type { Panel } from './panel.ts';

const [CPU] = MEASURE_BY_ID.cpu.agent.names;
const BUSY = `mode!~"${IDLE_MODES.join('|')}"`;

function selectAll({ agent }: Measure, select: Select): string[] {
  return agent.names.map((name) => select(name, ...(agent.matchers ?? [])));
}

/** The queries of the standard charts, by panel id. */
const STANDARD: Readonly<Record<string, (value: Select, rate: Select) => readonly string[]>> = {
  cpu: (_value, rate) => [`sum by (mode) (${rate(CPU, 'mode!="idle"')}) / scalar(sum(${rate(CPU)}))`],
  cores: (_value, rate) => [`sum by (cpu) (${rate(CPU, BUSY)}) / sum by (cpu) (${rate(CPU)})`],
  memory: (value) => [
    selectAll(MEASURE_BY_ID.memory, value).join(' - '),
    ...['cached', 'buffers', 'free', 'total'].map((part) => value(`memory_${part}_bytes`)),
  ],
  'memory-limit': (value) => [value('memory_limit_used_bytes'), value('memory_limit_bytes')],
  load: (value) => ['load1', 'load5', 'load15'].map((name) => value(name)),
  network: (_value, rate) => selectAll(MEASURE_BY_ID.network, rate),
  disk: (_value, rate) => selectAll(MEASURE_BY_ID.disk, rate),
  filesystems: (value) => [`1 - ${availableExpr(MEASURE_BY_ID.space.agent, value)}`],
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
