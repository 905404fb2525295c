/** Encodes rules and alerts as the field `data` of Prometheus' `/api/v1/rules`. */
import { compareText } from '@ringwatch/promql';
import { namesMachine, ownerOfSeries } from '@ringwatch/samples/internal';
import { stateOf, type Alert } from '../rule-state.ts';
import { byOrder } from '../rule.ts';
import type { RuleStatus } from './rule-evaluator.ts';

export interface RulesJsonOptions {
  /** Whether the caller may read a host. Undefined if the caller may read all hosts. */
  readonly mayRead: ((hostId: string) => boolean) | undefined;
  /** Alerts that do not fit are omitted, pending alerts first. */
  readonly bytesMax: number;
}

/** Prometheus' time of a rule that was never evaluated. */
const NEVER = '0001-01-01T00:00:00Z';
/** The text of an evaluation error may contain the labels of any host. */
const HIDDEN_ERROR = 'the evaluation failed; only a token for all hosts can read the error';

export function encodeRules(
  statuses: readonly RuleStatus[],
  { mayRead, bytesMax }: RulesJsonOptions,
): { readonly data: string; readonly omitted: number } {
  const isVisible = (alert: Alert): boolean => {
    if (stateOf(alert) === 'resolved') return false;
    if (mayRead === undefined) return true;
    const label = (name: string): string | undefined => alert.labels[name];
    // An alert that names no machine may aggregate any hosts.
    return namesMachine(label) && mayRead(ownerOfSeries(label, alert.isReported));
  };
  const ordered = statuses.toSorted((a, b) => byOrder(a.rule, b.rule));
  const listed = ordered.map((status) => {
    const alerts = status.rule.isRecording ? [] : [...status.alerts.values()].filter(isVisible);
    return { status, alerts, json: ruleJson(status, alerts, mayRead !== undefined) };
  });
  const groups = groupsJson(listed);
  let [freeBytes, omitted] = [bytesMax - Buffer.byteLength(JSON.stringify({ groups })), 0];
  for (const state of ['firing', 'pending']) {
    for (const { alerts, json } of listed) {
      for (const alert of alerts.filter((one) => stateOf(one) === state).map(alertJson)) {
        freeBytes -= Buffer.byteLength(JSON.stringify(alert)) + 1;
        if (freeBytes >= 0) json.alerts?.push(alert);
        else omitted++;
      }
    }
  }
  return { data: JSON.stringify({ groups }), omitted };
}

function groupsJson(listed: readonly { readonly status: RuleStatus; readonly json: object }[]): object[] {
  const groups = new Map<string, (typeof listed)[number][]>();
  for (const item of listed) {
    const { group } = item.status.rule;
    if (groups.get(group)?.push(item) === undefined) groups.set(group, [item]);
  }
  return [...groups]
    .sort(([a], [b]) => compareText(a, b))
    .map(([name, members]) => {
      const evaluations = members.flatMap(({ status }) => status.last ?? []);
      const lastMs = evaluations.reduce((latest, { timeMs }) => Math.max(latest, timeMs), 0);
      return {
        name,
        file: members.every(({ status }) => status.rule.isBuiltIn) ? 'built-in' : 'alert-rules',
        rules: members.map(({ json }) => json),
        interval: Math.min(...members.map(({ status }) => status.rule.intervalMs)) / 1_000,
        limit: 0,
        evaluationTime: evaluations.reduce((sum, { durationMs }) => sum + durationMs, 0) / 1_000,
        lastEvaluation: lastMs === 0 ? NEVER : timeText(lastMs),
      };
    });
}

function ruleJson(
  { rule, last }: RuleStatus,
  alerts: readonly Alert[],
  hidesErrors: boolean,
): Record<string, unknown> & { readonly alerts?: object[] } {
  const lastError = rule.broken ?? (last?.fault && (hidesErrors ? HIDDEN_ERROR : last.fault.detail));
  const health = last === undefined ? 'unknown' : 'ok';
  const common = {
    name: rule.name,
    query: rule.expression,
    labels: rule.labels,
    health: lastError === undefined ? health : 'err',
    ...(lastError !== undefined && { lastError }),
    evaluationTime: (last?.durationMs ?? 0) / 1_000,
    lastEvaluation: last === undefined ? NEVER : timeText(last.timeMs),
  };
  if (rule.isRecording) return { ...common, type: 'recording' };
  const activeState = alerts.some((alert) => stateOf(alert) === 'firing') ? 'firing' : 'pending';
  return {
    state: alerts.length === 0 ? 'inactive' : activeState,
    ...common,
    duration: rule.forMs / 1_000,
    keepFiringFor: rule.keepFiringForMs / 1_000,
    annotations: rule.annotations,
    alerts: [],
    type: 'alerting',
  };
}

function alertJson(alert: Alert): object {
  const { labels, annotations, activeAtMs, keepFiringSinceMs, value } = alert;
  const keepFiring = keepFiringSinceMs !== undefined && { keepFiringSince: timeText(keepFiringSinceMs) };
  return { labels, annotations, state: stateOf(alert), activeAt: timeText(activeAtMs), ...keepFiring, value };
}

function timeText(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
