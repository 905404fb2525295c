import type { MeasureId } from '@ringwatch/host-measures';

/** The values of `chart=` in the URL of a host's page. Notifications link to them, so they are stable. */
export const CHART_TOPICS = [
  'cpu',
  'memory',
  'swap',
  'load',
  'pressure',
  'space',
  'inodes',
  'readonly',
  'disk-io',
  'network',
  'network-errors',
  'conntrack',
  'open-files',
  'temperature',
  'units',
  'raid',
  'clock',
  'oom',
  'programs',
] as const;

/** The subject of one or more charts. It is the same for an agent and for node exporter. */
export type ChartTopic = (typeof CHART_TOPICS)[number];

/** The topics of the standard charts. */
export const MEASURE_TOPICS: Readonly<Record<MeasureId, ChartTopic | undefined>> = {
  cpu: 'cpu',
  memory: 'memory',
  load: 'load',
  network: 'network',
  space: 'space',
  disk: 'disk-io',
  uptime: undefined,
};
