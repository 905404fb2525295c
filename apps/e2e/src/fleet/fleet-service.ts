/** Observes the service that a fleet's users get: acknowledgements, rule evaluations, queries and alerts. */
import { setTimeout as delay } from 'node:timers/promises';
import { listRules } from '../alerts/alert-history.ts';
import { configure } from '../chaos/configuration.ts';
import { send } from '../prometheus/api-client.ts';
import { until } from '../until.ts';
import type { RunningFleet } from './running-fleet.ts';

export interface FleetService {
  /** The longest wait of an agent for an acknowledgement. */
  readonly writeMs: number;
  /** The longest time between two evaluations of a rule with an interval of one second. */
  readonly ruleMs: number;
  /** The longest time from a small query to the next complete response. */
  readonly queryMs: number;
  /** The queries that failed, or had a gap. */
  readonly incomplete: number;
  /** The name and the labels `broker` and `resource` of each alert that fired. */
  readonly alerts: readonly string[];
}

const RULE = 'EverySecond';
const RECORDING = { record: 'fleet:load1:avg', expression: 'avg(load1)', intervalMs: 5_000 };
const QUERY_EVERY_MS = 250;
/** Every so many small queries, a chart of 15 minutes follows. */
const CHART_EVERY = 8;
const CHART = 'avg by (mode) (rate(cpu_seconds_total{mode="idle"}[1m]))';

/** Adds the rules that {@link observeService} and {@link countMissedEvaluations} need. */
export async function addTimedRules({ configSync, prometheusUrl }: RunningFleet): Promise<void> {
  const rule = { expression: 'avg(load1) < 0', severity: 'info', intervalMs: 1_000 };
  await configure(configSync, `alert-rules/${RULE}`, rule);
  // The rules of one group share their evaluation time, which would shift a late sample.
  await configure(configSync, 'alert-rules/FleetLoad', { ...RECORDING, group: 'fleet', severity: 'info' });
  await until('the first evaluation', async () =>
    (await listRules(prometheusUrl)).some(({ name, health }) => name === RULE && health === 'ok'),
  );
}

/** Counts the samples that a recording rule lacks since `startMs`, on the servers' clock. */
export async function countMissedEvaluations(fleet: RunningFleet, startMs: number): Promise<number> {
  const { record, intervalMs } = RECORDING;
  // The latest evaluation may still be running.
  const endMs = fleet.nowMs() - intervalMs;
  const due = Math.ceil((endMs - startMs) / intervalMs);
  const params = { query: `count_over_time(${record}[${due * intervalMs}ms])`, time: endMs / 1_000 };
  const { body } = await send(fleet.prometheusUrl, { path: 'query', params });
  const { result } = body.data as { result: { value: [number, string] }[] };
  return due - Number(result[0]?.value[1] ?? 0);
}

export async function observeService(
  fleet: RunningFleet,
  during: () => Promise<void>,
): Promise<FleetService> {
  const observer = new Observer(fleet);
  const over = new AbortController();
  await Promise.all([observer.run(over.signal), during().finally(() => over.abort())]);
  return observer.service;
}

class Observer {
  #writeMs = 0;
  /** On the servers' clock. */
  readonly #evaluationsMs = new Set<number>();
  readonly #queries: { readonly startMs: number; readonly completeMs: number }[] = [];
  readonly #alerts = new Set<string>();
  readonly #fleet: RunningFleet;

  constructor(fleet: RunningFleet) {
    this.#fleet = fleet;
  }

  get service(): FleetService {
    const times = [...this.#evaluationsMs].toSorted((a, b) => a - b);
    const waitOf = ({ startMs, completeMs }: { startMs: number; completeMs: number }): number => {
      if (completeMs < Infinity) return completeMs - startMs;
      const later = this.#queries.filter((other) => other.startMs > startMs);
      return Math.min(...later.map((other) => other.completeMs)) - startMs;
    };
    return {
      writeMs: this.#writeMs,
      ruleMs: Math.max(...times.slice(1).map((timeMs, i) => timeMs - (times[i] as number))),
      queryMs: Math.max(...this.#queries.map(waitOf)),
      incomplete: this.#queries.filter(({ completeMs }) => completeMs === Infinity).length,
      alerts: [...this.#alerts],
    };
  }

  async run(signal: AbortSignal): Promise<void> {
    const fleet = this.#fleet;
    fleet.onAcknowledged = (waitedMs) => (this.#writeMs = Math.max(this.#writeMs, waitedMs));
    const requests: Promise<unknown>[] = [];
    for (let tick = 0; !signal.aborted; tick++) {
      requests.push(this.#timeSmallQuery());
      if (tick % 2 === 0) requests.push(this.#readRules());
      if (tick % CHART_EVERY === 0) requests.push(this.#queryChart());
      await delay(QUERY_EVERY_MS);
    }
    this.#evaluationsMs.add(fleet.nowMs());
    await Promise.all([...requests, fleet.caughtUp()]);
  }

  async #timeSmallQuery(): Promise<void> {
    const startMs = performance.now();
    const isComplete = await this.#query('query', { query: 'avg(load1)' });
    this.#queries.push({ startMs, completeMs: isComplete ? performance.now() : Infinity });
  }

  #queryChart(): Promise<boolean> {
    const end = 5 * Math.floor(this.#fleet.nowMs() / 5_000);
    return this.#query('query_range', { query: CHART, start: `${end - 900}`, end: `${end}`, step: '5' });
  }

  /** @returns whether the response is complete. */
  async #query(path: string, parameters: Record<string, string>): Promise<boolean> {
    const search = new URLSearchParams({ ...parameters, nocache: '1' }).toString();
    const response = await fetch(`${this.#fleet.prometheusUrl}/api/v1/${path}?${search}`);
    const { warnings = [] } = (await response.json()) as { warnings?: unknown[] };
    return response.ok && warnings.length === 0;
  }

  async #readRules(): Promise<void> {
    // The listing fails while no broker leads the evaluation.
    const rules = await listRules(this.#fleet.prometheusUrl).catch(() => []);
    for (const { name, health, lastEvaluation, alerts } of rules) {
      if (name === RULE && health === 'ok') this.#evaluationsMs.add(Date.parse(lastEvaluation));
      for (const { labels } of alerts.filter(({ state }) => state === 'firing'))
        this.#alerts.add([name, labels['broker'], labels['resource']].join(' ').trim());
    }
  }
}
