import {
  alertExpr,
  availableExpr,
  EXPORTER_MARKER,
  HOST_KEY,
  IMPORTED,
  LAST_SCRAPE,
  MEASURE_BY_ID,
  mergedByHost,
  SILENCE_MAX_SECONDS,
  TARGET_UP,
  withHostId,
  type Select,
  type SourceMetrics,
} from '@ringwatch/host-measures';
import { INSTANCE, MINUTE, PERCENT, SECOND, type Definition } from './definition.ts';
import { AVAILABLE_MEMORY_SHARE } from './available-memory.ts';
import { FULL_SHARE, WHILE_UNWRITABLE } from './file-systems.ts';

/** A built-in rule reads only the `ALERTS` series of this rule, and its own. */
export const HOST_OFFLINE = 'HostOffline';

/** Synthetic hosts stop reporting when a demo ends. */
export const AGENT_UP = 'up{job="ringwatch", synthetic!="true"}';
const IS_SCRAPED = `(${LAST_SCRAPE}) > bool time() - ${SILENCE_MAX_SECONDS}`;
/** The single scrapes that succeed in a series of outages are no return. */
const IS_UNSTABLE = `changes(${TARGET_UP}[10m]) >= 4 and avg_over_time(${TARGET_UP}[5m]) < 0.6`;
const IS_REACHED = `0 * (${IS_UNSTABLE} and ${EXPORTER_MARKER}) or ${IS_SCRAPED}`;
/** A machine is up if any sender reaches it. Unlike `max`, `topk` keeps the labels of the target. */
const EXPORTER_UP = `topk by (instance) (1, ${mergedByHost('max', IS_REACHED)})`;
/** A range ignores staleness markers, and an instant selector does not. */
const REMOVED_TARGETS = `last_over_time(${TARGET_UP}[4m]) unless ${TARGET_UP}`;
/** The series of an offline machine leave the rule's ranges within minutes, so the alert sustains itself. */
const STILL_OFFLINE =
  '0 * max without (alertname, alertstate, severity) ' +
  `(ALERTS{alertname="HostOffline", alertstate="firing", ${IMPORTED}}) ` +
  `unless on (job, instance) ${withHostId(REMOVED_TARGETS)}`;

const TARGET_DOWN = `${TARGET_UP} == 0`;
const TARGETS_OF_OFFLINE_HOSTS =
  `${withHostId(TARGET_DOWN, HOST_KEY)} and on (${HOST_KEY}) ` +
  `label_join(ALERTS{alertname="HostOffline"}, "${HOST_KEY}", "", "instance")`;

/** The second condition excludes new hosts, whose few samples extrapolate the writes of their startup. */
function secondsUntilFull({ names: [, name = ''] }: SourceMetrics, select: Select): string {
  const available = select(name);
  return `${available} / clamp_min(0 - deriv(${available}[10m]), 0) and ${available} offset 9m`;
}

/** The measure itself omits only node exporter's read-only mounts. */
function writableSpaceExpr(write: typeof availableExpr): string {
  return alertExpr(MEASURE_BY_ID.space, (metrics, select, source) => {
    const expr = write(metrics, select);
    if (source === 'exporter') return expr;
    return `${expr} unless ignoring (device) ${select('filesystem_readonly')} == 1`;
  });
}

export const HOSTS: readonly Definition[] = [
  {
    name: HOST_OFFLINE,
    expression: `(${AGENT_UP} or on (instance) ${EXPORTER_UP} or on (instance) (${STILL_OFFLINE})) == 0`,
    forMs: 30 * SECOND,
    severity: 'critical',
    summary: `Host ${INSTANCE} is offline`,
    description:
      'The host has stopped reporting. Check the machine, its network, and its agent or its node ' +
      'exporter and scraper. If the host was removed on purpose, run `ringwatch hosts retire`, ' +
      'which keeps its history.',
    host: { chart: 'page', firesWhileOffline: true },
  },
  {
    name: 'RingwatchTargetDown',
    // The alert is pending only for the second half of its minute, when `ALERTS` has an offline host.
    expression:
      `${TARGET_DOWN} and ${TARGET_UP} offset 30s == 0 ` +
      `unless ignoring (${HOST_KEY}) (${TARGETS_OF_OFFLINE_HOSTS})`,
    forMs: 30 * SECOND,
    keepFiringForMs: 2 * MINUTE,
    severity: 'warning',
    summary: `Target ${INSTANCE} of job {{ $labels.job }} is down`,
    description:
      'Scrapes of the target fail, so rules about its metrics cannot fire. The agent or Prometheus that ' +
      'scrapes it has the cause. Restart the exporter, or remove the target from the scrape configuration.',
    host: { firesWhileOffline: true },
  },
  {
    name: 'RingwatchScrapeConfigInvalid',
    expression: 'agent_scrape_config_valid == 0',
    forMs: 0,
    severity: 'warning',
    summary: `The agent on ${INSTANCE} cannot reload its Prometheus configuration`,
    description:
      'The agent keeps its previous jobs, and would fail to start. Run `ringwatch check-config` on the ' +
      'file, correct it, and send SIGHUP to the agent.',
  },
];

export const HOST_RESOURCES: readonly Definition[] = [
  {
    name: 'HostDiskNearlyFull',
    expression: `${writableSpaceExpr(availableExpr)} < 0.1`,
    forMs: 2 * MINUTE,
    severity: 'critical',
    summary: `File system {{ $labels.mountpoint }} on ${INSTANCE} has ${PERCENT} of its space available`,
    description: 'Writes fail when the file system is full. Delete files or enlarge it.',
    host: { chart: 'space', subjectHolds: WHILE_UNWRITABLE },
  },
  {
    name: 'HostDiskFullWithinADay',
    expression: `${writableSpaceExpr(secondsUntilFull)} < 86400`,
    forMs: 30 * MINUTE,
    keepFiringForMs: 10 * MINUTE,
    severity: 'warning',
    summary:
      `File system {{ $labels.mountpoint }} on ${INSTANCE} will be full in ` +
      '{{ $value | humanizeDuration }}',
    description:
      'The estimate extrapolates the last 10 minutes. Find the growing files, or enlarge the file system.',
    host: {
      chart: 'space',
      isForecast: true,
      subjectHolds: [
        ...WHILE_UNWRITABLE,
        { expression: `${writableSpaceExpr(availableExpr)} < ${FULL_SHARE}` },
      ],
    },
  },
  {
    name: 'HostMemoryLow',
    expression: `${AVAILABLE_MEMORY_SHARE} < 0.1`,
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: `Host ${INSTANCE} has ${PERCENT} of its memory available`,
    description: 'The kernel may soon swap or kill processes. Reduce the load or add memory.',
    host: { chart: 'memory', consumer: 'memory' },
  },
];
