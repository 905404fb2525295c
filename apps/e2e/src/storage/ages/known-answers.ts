/** Hosts with a simple past, and queries whose results follow from it without a model. */
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../ageing/fleet-model.ts';
import { COMPLETE_KEY, FIRST, programKey, SECOND, type HostReport } from './history.ts';

export interface KnownAnswer {
  readonly expression: string;
  readonly timeMs: number;
  /** By the formatted labels of each series. */
  readonly values: Readonly<Record<string, number>>;
  /** It reads only the last two hours. */
  readonly isRecent: boolean;
  /** Expiry does not change it. */
  readonly outlivesSamples: boolean;
}

const { startMs: START_MS, endMs: END_MS } = SECOND;
const HALF_MS = START_MS + HOUR_MS / 2;
const EXIT_MS = START_MS + 20 * MINUTE_MS;
const PROGRAM_BYTES = 8e9;
const ERRORS = 999;

type Content = Pick<HostReport, 'metrics' | 'intervalMs' | 'labels'>;

function report(
  hostId: string,
  [firstMs, lastMs, everyMs]: readonly [number, number, number],
  contentAt: (timeMs: number) => Content,
): HostReport[] {
  return Array.from({ length: Math.floor((lastMs - firstMs) / everyMs) + 1 }, (_, i) => {
    const timeMs = firstMs + i * everyMs;
    return { kind: 'report', hostId, timeMs, arrival: 'in time', ...contentAt(timeMs) };
  });
}

export function createKnownHosts(): HostReport[] {
  const beat = { metrics: { beat: 1 } };
  const minutely = (firstMs: number, endMs: number): HostReport[] =>
    report('outage', [firstMs + MINUTE_MS / 2, endMs, MINUTE_MS], () => ({ ...beat, intervalMs: MINUTE_MS }));
  return [
    ...report('promoted', [START_MS + 1_000, END_MS, 1_000], (timeMs) => ({
      intervalMs: 1_000,
      labels: { env: timeMs <= HALF_MS ? 'staging' : 'production' },
      metrics: { errors: timeMs <= START_MS + ERRORS * 1_000 ? 1 : 0 },
    })),
    ...report('swapped', [START_MS + 1_000, END_MS, 2_000], (timeMs) => ({
      intervalMs: 2_000,
      metrics: { [COMPLETE_KEY]: 1, [programKey(timeMs < EXIT_MS ? 'old' : 'new')]: PROGRAM_BYTES },
    })),
    ...minutely(END_MS - 10 * DAY_MS, FIRST.endMs),
    ...minutely(START_MS, END_MS),
    ...report('half', [START_MS + 5_000, HALF_MS, 5_000], () => beat),
    ...report('job', [HALF_MS, HALF_MS, 1], () => beat),
  ];
}

const RECENT = { isRecent: true, outlivesSamples: false };
const OF_UP = { isRecent: true, outlivesSamples: true };
const MEMORY = 'sum(program_resident_bytes{instance="swapped"})';

export const KNOWN_ANSWERS: readonly KnownAnswer[] = [
  {
    ...RECENT,
    expression: 'sum by (env) (sum_over_time(errors[30m]))',
    timeMs: HALF_MS,
    values: { '{env="staging"}': ERRORS },
  },
  {
    ...RECENT,
    expression: 'sum by (env) (sum_over_time(errors[1h]))',
    timeMs: END_MS,
    values: { '{env="staging"}': ERRORS, '{env="production"}': 0 },
  },
  { ...RECENT, expression: MEMORY, timeMs: EXIT_MS + MINUTE_MS, values: { '{}': PROGRAM_BYTES } },
  { ...RECENT, expression: MEMORY, timeMs: END_MS, values: { '{}': PROGRAM_BYTES }, outlivesSamples: true },
  {
    ...OF_UP,
    expression: 'sum(avg_over_time(up{instance="outage"}[10d:1m]))',
    timeMs: END_MS,
    // The host is down only after three intervals, so the first two minutes of the outage count as available.
    values: { '{}': 0.7 + (2 * MINUTE_MS) / (10 * DAY_MS) },
    isRecent: false,
  },
  {
    ...OF_UP,
    expression: 'sum(avg_over_time(up{instance="half"}[1h:1m]))',
    timeMs: END_MS,
    values: { '{}': 0.5 },
  },
  { ...OF_UP, expression: 'sum(min_over_time(up{instance="job"}[1h]))', timeMs: END_MS, values: { '{}': 1 } },
  { ...OF_UP, expression: 'up{instance="job"}', timeMs: HALF_MS + 3 * MINUTE_MS, values: {} },
];
