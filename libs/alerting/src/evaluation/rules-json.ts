/** Encodes rules and alerts as the field `data` of Prometheus' `/api/v1/rules`. */
import { compareText } from '@ringwatch/promql';
import { namesMachine, ownerOfSeries } from '@ringwatch/samples/internal';
import { ownLabelsOf, stateOf, type Alert } from '../rule-state.ts';
import { byOrder, groupIdOf } from '../rule.ts';
import type { RuleStatus } from './rule-evaluator.ts';

export interface RulesJsonOptions {
  /** Whether the caller may read a host. Undefined if the caller may read all hosts. */
  readonly mayRead: ((hostId: string) => boolean) | undefined;
  /** Alerts that do not fit are omitted, pending alerts first. */
  readonly bytesMax: number;
}

/** The part of a response that rules may fill. The rest is left for their alerts. */
const RULES_PART = 0.75;
/** The JSON of a group without its names and rules. */
const GROUP_BYTES = 150;
/** Prometheus' time of a rule that was never evaluated. */
const NEVER = '0001-01-01T00:00:00Z';
/** The text of an evaluation error may contain the labels of any host. */
const HIDDEN_ERROR = 'the evaluation failed; only a token for all hosts can read the error';

const HIDDEN_ANNOTATION = 'only a token for all hosts can read this annotation, because it runs a query';

interface Listed {
  readonly status: RuleStatus;
  readonly alerts: readonly Alert[];
  readonly json: ReturnType<typeof ruleJson>;
}

export function encodeRules(
  statuses: readonly RuleStatus[],
  { mayRead, bytesMax }: RulesJsonOptions,
): { readonly data: string; readonly omitted: number; readonly omittedRules: number } {
  const isVisible = (alert: Alert): boolean => {
    if (stateOf(alert) === 'resolved') return false;
    if (mayRead === undefined) return true;
    const label = (name: string): string | undefined => alert.labels[name];
    // An alert that names no machine may aggregate any hosts.
    return namesMachine(label) && mayRead(ownerOfSeries(label, alert.isReported));
  };
  const ordered = statuses.toSorted((a, b) => byOrder(a.rule, b.rule));
  const all = ordered.map((status): Listed => {
    const stored = status.rule.isRecording ? [] : [...status.alerts.values()];
    const alerts = (mayRead === undefined ? stored : stored.map(withoutQueried)).filter(isVisible);
    return { status, alerts, json: ruleJson(status, alerts, mayRead !== undefined) };
  });
  const listed = fittingRules(all, bytesMax * RULES_PART);
  const groups = groupsJson(listed);
  let freeBytes = bytesMax - Buffer.byteLength(JSON.stringify({ groups }));
  let omitted = 0;
  for (const state of ['firing', 'pending']) {
    for (const { alerts, json } of listed) {
      for (const alert of alerts.filter((one) => stateOf(one) === state).map(alertJson)) {
        freeBytes -= Buffer.byteLength(JSON.stringify(alert)) + 1;
        if (freeBytes >= 0) json.alerts?.push(alert);
        else omitted++;
      }
    }
  }
  return { data: JSON.stringify({ groups }), omitted, omittedRules: all.length - listed.length };
}

function withoutQueried(alert: Alert): Alert {
  if (alert.queried === undefined) return alert;
  const hidden = Object.fromEntries(alert.queried.annotations.map((name) => [name, HIDDEN_ANNOTATION]));
  return { ...alert, labels: ownLabelsOf(alert), annotations: { ...alert.annotations, ...hidden } };
}

/** Prefers the rules with alerts, and then the failing rules. */
function fittingRules(all: readonly Listed[], bytesMax: number): readonly Listed[] {
  const urgency = ({ alerts, json }: Listed): number =>
    alerts.length > 0 ? 2 : Number(json['health'] === 'err');
  const kept = new Set<Listed>();
  const groups = new Set<string>();
  let bytes = 0;
  for (const item of all.toSorted((a, b) => urgency(b) - urgency(a))) {
    const group = groupIdOf(item.status.rule);
    if (!groups.has(group)) bytes += GROUP_BYTES + Buffer.byteLength(group);
    groups.add(group);
    bytes += Buffer.byteLength(JSON.stringify(item.json));
    if (bytes > bytesMax && kept.size > 0) break;
    kept.add(item);
  }
  return all.filter((item) => kept.has(item));
}

function groupsJson(listed: readonly Listed[]): object[] {
  const groups = new Map<string, Listed[]>();
  for (const item of listed) {
    const id = groupIdOf(item.status.rule);
    const members = groups.get(id) ?? [];
    members.push(item);
    groups.set(id, members);
  }
  return [...groups]
    .sort(([a], [b]) => compareText(a, b))
    .map(([, members]) => {
      const { group: name, file = 'alert-rules' } = (members[0] as Listed).status.rule;
      const evaluations = members.flatMap(({ status }) => status.last ?? []);
      const lastMs = evaluations.reduce((latest, { timeMs }) => Math.max(latest, timeMs), 0);
      return {
        name,
        file: members.every(({ status }) => status.rule.isBuiltIn) ? 'built-in' : file,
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
