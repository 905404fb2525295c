/** Times the evaluations of an alerting rule over the whole fleet, as the broker's rules API reports them. */
import { listRules } from '../../src/alerts/alert-history.ts';
import { configure } from '../../src/chaos/configuration.ts';
import { until } from '../../src/until.ts';
import { QUERY_TIMEOUT_MS, type Page } from './client.ts';
import type { ServedSystem } from './served-system.ts';

const RULE = 'FleetCpu';
const INTERVAL_MS = 2_000;
const POLL = { timeoutMs: 2 * QUERY_TIMEOUT_MS, intervalMs: 500 };

export interface RuleLatencies {
  readonly aloneMs: readonly number[];
  readonly crowdedMs: readonly number[];
}

/**
 * @param end the end of the history. The rule reads the five minutes before it, and raises no alert.
 * @param crowd queries that are repeated without a pause during the second measurement.
 */
export async function measureRule(
  system: ServedSystem,
  end: number,
  crowd: readonly Page[],
  rounds: number,
): Promise<RuleLatencies> {
  const expression = `avg by (instance) (rate(cpu_seconds_total[5m] @ ${end})) < 0`;
  const rule = { expression, severity: 'info', intervalMs: INTERVAL_MS };
  await configure(system.configSync, `alert-rules/${RULE}`, rule);
  const over = new AbortController();
  const repeat = async (query: Page): Promise<never> => {
    for (;;) await query(system, over.signal);
  };
  try {
    const aloneMs = await timeEvaluations(system, rounds, over.signal);
    const crowdedMs = await Promise.race([
      timeEvaluations(system, rounds, over.signal),
      ...crowd.map(repeat),
    ]);
    return { aloneMs, crowdedMs };
  } finally {
    over.abort();
    await configure(system.configSync, `alert-rules/${RULE}`);
  }
}

/** The first two evaluations that the API lists may have begun before the call, so they do not count. */
async function timeEvaluations(system: ServedSystem, rounds: number, signal: AbortSignal): Promise<number[]> {
  const durationsMs = new Map<string, number>();
  const hasNext = async (): Promise<boolean> => {
    const rule = (await listRules(system.prometheusUrl)).find(({ name }) => name === RULE);
    if (rule?.health === 'err') throw new Error(`the rule ${RULE} failed: ${rule.lastError}`);
    if (rule?.health !== 'ok' || durationsMs.has(rule.lastEvaluation)) return false;
    if (!rule.samplesRead) throw new Error(`the rule ${RULE} has read no samples`);
    durationsMs.set(rule.lastEvaluation, 1_000 * rule.evaluationTime);
    return true;
  };
  while (durationsMs.size < rounds + 2) await until('a rule evaluation', hasNext, { ...POLL, signal });
  return [...durationsMs.values()].slice(2);
}
