/**
 * Every rule is evaluated without an error outside the outage, also by the next leader. No broker misses an
 * evaluation. Timeouts are only printed.
 */
import { listRules, type ApiRule } from '../../alerts/alert-history.ts';
import { send } from '../../prometheus/api-client.ts';
import { findDifference, resultOf } from '../../prometheus/compare-responses.ts';
import { scrape } from '../../scrape.ts';
import type { Check } from '../check.ts';
import { RECORDED_METRIC } from '../host-rules.ts';
import type { ReferenceSystem } from '../reference-system.ts';
import type { Trial } from '../trial.ts';
import { QUERY_TIMEOUT_MS } from './queries.ts';

const CHECK = 'rules';
const POLL_MS = 2_000;

export function checkRules(trial: Trial, system: ReferenceSystem): Check {
  const evaluated = new Set<string>();
  const timedOut = new Set<string>();
  let counters: string[] = [];

  trial.repeat(CHECK, POLL_MS, async () => {
    const rules = await pollRules(trial, system);
    for (const { name, health } of rules) if (health !== 'unknown') evaluated.add(name);
    for (const { name, query, health, lastError, lastEvaluation, evaluationTime } of rules) {
      if (health !== 'err' || trial.overlapsOutage(Date.parse(lastEvaluation))) continue;
      // The timeout of a recording rule also fails the later rules of its group that read its metric.
      const readsTimedOut = [...timedOut].some((metric) => query.includes(metric));
      if (evaluationTime * 1_000 >= QUERY_TIMEOUT_MS || readsTimedOut) timedOut.add(name);
      else trial.fail(CHECK, `${name} failed: ${lastError}`);
    }
  });

  return {
    async beforeKill() {
      const rules = [...(await listRules(system.api)), ...(await listRules(system.prometheus.url))];
      await trial.until('an evaluation of every rule', () => rules.every(({ name }) => evaluated.has(name)));
      counters = await describeCounters(system);
      await checkMissed(trial, system);
    },
    async settle() {
      if (trial.killedPid === undefined) return;
      const params = { query: `timestamp(${RECORDED_METRIC}) > ${trial.recoveredAtMs / 1_000}` };
      await trial.until('a recorded sample of the next leader', async () => {
        return resultOf(await send(system.api, { path: 'query', params })).length > 0;
      });
    },
    async finish() {
      await checkMissed(trial, system);
      // The number of CPUs is constant, so the evaluation times do not matter.
      const params = { query: `max_over_time(${RECORDED_METRIC}[5m])`, time: Math.floor(Date.now() / 1_000) };
      const request = { path: 'query', params };
      const theirs = await send(system.prometheus.url, request);
      const difference = findDifference(request, await send(system.api, request), theirs);
      if (difference !== undefined) trial.fail(CHECK, `${RECORDED_METRIC}: ${difference}`);
      trial.print(
        `rules: ${(await listRules(system.api)).length}, including the built-in rules. Before the kill:`,
      );
      for (const line of counters) trial.print(`  ${line}`);
      for (const name of timedOut) trial.print(`  timed out: ${name}`);
    },
  };
}

/** Lists ringwatch's rules. During the outage the request may fail, and the list is then empty. */
export async function pollRules(trial: Trial, { api }: ReferenceSystem): Promise<ApiRule[]> {
  const sentAtMs = Date.now();
  try {
    return await listRules(api);
  } catch (error) {
    if (trial.overlapsOutage(sentAtMs)) return [];
    throw error;
  }
}

/** The killed broker loses its counter, so this check runs before the kill and at the end. */
async function checkMissed(trial: Trial, { brokers }: ReferenceSystem): Promise<void> {
  for (const { url, pid } of brokers) {
    if (pid === trial.killedPid) continue;
    const [missed] = await scrape(url, 'ringwatch_rule_evaluations_missed_total');
    if (missed !== 0) trial.fail(CHECK, `the broker at ${url} missed ${missed} rule evaluations (limit 0)`);
  }
}

async function describeCounters({ brokers, prometheus }: ReferenceSystem): Promise<string[]> {
  const total = async (servers: readonly { url: string }[], name: string): Promise<number> => {
    const values = await Promise.all(servers.map(({ url }) => scrape(url, name)));
    return values.flat().reduce((sum, value) => sum + value, 0);
  };
  const ours = await total(brokers, 'ringwatch_rule_evaluations_total');
  const oursMissed = await total(brokers, 'ringwatch_rule_evaluations_missed_total');
  const theirs = await total([prometheus], 'prometheus_rule_evaluations_total');
  const theirsMissed = await total([prometheus], 'prometheus_rule_group_iterations_missed_total');
  return [
    `ringwatch: ${ours} evaluations, ${oursMissed} missed`,
    `Prometheus: ${theirs} evaluations, ${theirsMissed} missed iterations of a group`,
  ];
}
