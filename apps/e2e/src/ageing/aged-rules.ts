/** The trial's own rules, which read history blocks, and the checks of all rules. */
import type { ChildApp } from '@ringwatch/testing';
import { listRules, type ApiRule } from '../alerts/alert-history.ts';
import { requestOf } from '../json-request.ts';
import type { ResultSeries } from '../prometheus/compare-responses.ts';
import { until } from '../until.ts';
import type { AgedSystem } from './aged-system.ts';
import { BrokerReader } from './broker-reader.ts';
import { sum } from './fleet-checks.ts';
import { DAY_MS, floorTo, HOUR_MS, MINUTE_MS, type FleetModel } from './fleet-model.ts';

const RECORDED = 'fleet:queue_length:sum2d';
const ALERT = 'BatchWasLarge';
/** About half of the batches are larger. */
const BATCH_ROWS_MAX = 40 * 2 ** 23;
/** The rules read only data that the feed has delivered. */
const OFFSET_MS = 5 * MINUTE_MS;
const RULES = {
  [RECORDED]: { record: RECORDED, expression: 'sum(sum_over_time(queue_length{queue="q0"}[2d] offset 5m))' },
  [ALERT]: { expression: `sum_over_time(batch_rows[2d] offset 5m) > ${BATCH_ROWS_MAX}` },
};
/** A leap does skip evaluations. No such alert may fire. */
const PENDING_AFTER_A_LEAP = new Set(['RingwatchRuleEvaluationsMissed']);
/** These alerts are false even while a step has not settled. */
const NEVER = 'Ringwatch(History|Store|Sealing|Rollups|Snapshots|Values).*';

export class AgedRules {
  readonly #system: AgedSystem;
  /** The maximum of the recorded series in each finished hour, as it was first read. */
  #recordedHours = '';

  private constructor(system: AgedSystem) {
    this.#system = system;
  }

  static async create(system: AgedSystem): Promise<AgedRules> {
    for (const [i, rule] of Object.values(RULES).entries()) {
      const init = requestOf('PUT', {
        severity: 'info',
        ...rule,
        ...(!('record' in rule) && { name: ALERT }),
      });
      const url = `${system.configSync.http}/api/v1/config/alert-rules/ageing-${i}`;
      const headers = { 'content-type': 'application/json', 'if-none-match': '*' };
      const response = await fetch(url, { ...init, headers });
      if (!response.ok) throw new Error(`cannot create a rule: ${await response.text()}`);
    }
    return new AgedRules(system);
  }

  /**
   * Waits until the rules have seen the settled system, and checks their results.
   * @param filledMs the time at which the feed had caught up.
   * @param settledMs the time at which the step had settled.
   */
  async check(filledMs: number, settledMs: number): Promise<void> {
    const reportedMs = await this.#waitForSelfReports(settledMs);
    // Only the rules about ringwatch's processes read self-reports.
    const isCurrent = ({ query, lastEvaluation }: ApiRule): boolean =>
      Date.parse(lastEvaluation) >= (query.includes('ringwatch_') ? reportedMs : filledMs);
    let rules: ApiRule[] = [];
    const areCurrent = async (): Promise<boolean> => {
      rules = await listRules(`${this.#system.gateway.http}/prometheus`);
      return rules.some(({ name }) => name === ALERT) && rules.every(isCurrent);
    };
    await until('an evaluation of each rule', areCurrent, { intervalMs: 1_000 });
    for (const rule of rules) {
      if (rule.health !== 'ok') throw new Error(`the rule ${rule.name} fails: ${rule.lastError}`);
      if (rule.name === ALERT) checkOwnAlerts(rule, this.#system.feed.model);
      else if (rule.name !== RECORDED) checkBuiltInAlerts(rule);
    }
    await BrokerReader.with(this.#system.brokers[0] as ChildApp, (reader) => this.#checkSeries(reader));
  }

  /** @returns a time at which every broker had reported since `sinceMs`. */
  async #waitForSelfReports(sinceMs: number): Promise<number> {
    const { brokers, clock } = this.#system;
    const expression = `timestamp(ringwatch_sealing_failing) >= ${sinceMs / 1_000}`;
    await BrokerReader.with(brokers[0] as ChildApp, (reader) => {
      const haveReported = async (): Promise<boolean> =>
        (await select(reader, { expression })).length === brokers.length;
      return until('the self-reports', haveReported, { intervalMs: 1_000 });
    });
    return clock.nowMs();
  }

  async #checkSeries(reader: BrokerReader): Promise<void> {
    const { clock, feed } = this.#system;
    const { model } = feed;
    const [recorded] = await select(reader, { expression: `${RECORDED}[5m]` });
    const [time = 0, value] = recorded?.values?.at(-1) ?? [];
    const read = model.select(toRuleRange(time * 1_000), 'queue_length', { queue: 'q0' });
    const expected = sum(read.map(({ values }) => sum(values)));
    if (Number(value) !== expected)
      throw new Error(`${RECORDED} is ${value} at ${time}, expected ${expected}`);

    const steps = { kind: 'query_range', startMs: model.startMs, stepMs: HOUR_MS };
    const endMs = floorTo(clock.nowMs() - OFFSET_MS, HOUR_MS);
    const [hours] = await select(reader, { ...steps, endMs, expression: `max_over_time(${RECORDED}[1h])` });
    const recordedHours = hours?.values?.join(' ') ?? '';
    if (!recordedHours.startsWith(this.#recordedHours))
      throw new Error(
        `the hours of ${RECORDED} have changed from ${this.#recordedHours} to ${recordedHours}`,
      );
    this.#recordedHours = recordedHours;

    const [raised] = await select(reader, {
      expression: `count_over_time(ALERTS{alertname=~"${NEVER}"}[2d])`,
    });
    if (raised !== undefined) throw new Error(`a false alert was raised: ${JSON.stringify(raised.metric)}`);
  }
}

async function select(
  reader: BrokerReader,
  request: Parameters<BrokerReader['query']>[0],
): Promise<ResultSeries[]> {
  return (await reader.query<{ result: ResultSeries[] }>(request)).data.result;
}

/** The range of PromQL excludes its start, and includes its end. */
function toRuleRange(evaluatedMs: number): { readonly startMs: number; readonly endMs: number } {
  const endMs = Math.round(evaluatedMs) - OFFSET_MS + 1;
  return { startMs: endMs - 2 * DAY_MS, endMs };
}

function checkOwnAlerts({ alerts, lastEvaluation }: ApiRule, model: FleetModel): void {
  const batches = model.select(toRuleRange(Date.parse(lastEvaluation)), 'batch_rows');
  const large = batches.filter(({ values }) => sum(values) > BATCH_ROWS_MAX);
  const expected = large.map(({ hostId }) => `${hostId}:8080 firing`).sort();
  const actual = alerts.map(({ labels, state }) => `${labels['instance']} ${state}`).sort();
  if (actual.join() !== expected.join())
    throw new Error(`${ALERT} has the alerts [${actual.join()}], expected [${expected.join()}]`);
}

function checkBuiltInAlerts({ name, alerts }: ApiRule): void {
  const [alert] = alerts.filter(({ state }) => state !== 'pending' || !PENDING_AFTER_A_LEAP.has(name));
  if (alert !== undefined) throw new Error(`the built-in alert ${name} is false: ${JSON.stringify(alert)}`);
}
