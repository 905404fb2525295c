/** Encodes rules and alerts as the field `data` of Prometheus' `/api/v1/rules`. */
import { TimeSlices, type Clock } from '@ringwatch/kernel';
import { compareText } from '@ringwatch/promql';
import { builtInRule } from '../built-in-rules.ts';
import type { AlertRoute, AlertRoutes } from '../delivery/alert-routes.ts';
import { hostOf, ownLabelsOf, stateOf, type Alert } from '../rule-state.ts';
import { byOrder, groupIdOf } from '../rule.ts';
import type { SilenceIndex } from '../silences/silence-index.ts';
import type { RuleStatus } from './rule-evaluator.ts';

export interface RulesJsonOptions {
  /** Whether the caller may read a host. Undefined if the caller may read all hosts. */
  readonly mayRead: ((hostId: string) => boolean) | undefined;
  /** Alerts that do not fit are omitted: resolved alerts first, and then pending alerts. */
  readonly bytesMax: number;
  readonly clock: Clock;
  /** Lists only the rules with alerts or errors, and adds their resolved alerts and `isSilenced`. */
  readonly overview?: Pick<SilenceIndex, 'findSilenced'> | undefined;
  /** Adds the routes of the alerts, and the facts about the receivers, to an overview. */
  readonly routes?: AlertRoutes | undefined;
  readonly omitsAlerts?: boolean | undefined;
}

/** The limit on a listing before its compression. */
export const LISTING_BYTES_MAX = 32 * 1024 * 1024;
/** The part of a response that rules may fill. The rest is left for their alerts. */
const RULES_PART = 0.75;
/** The JSON of a group without its names and rules. */
const GROUP_BYTES = 150;
/** Prometheus' time of a rule that was never evaluated. */
const NEVER = '0001-01-01T00:00:00Z';
/** The text of an evaluation error may contain the labels of any host. */
const HIDDEN_ERROR = 'the evaluation failed; only a token for all hosts can read the error';

const HIDDEN_ANNOTATION = 'only a token for all hosts can read this annotation, because it runs a query';

export interface EncodedRules {
  readonly data: string;
  readonly omitted: number;
  readonly omittedRules: number;
}

interface Listed {
  readonly status: RuleStatus;
  readonly alerts: readonly Alert[];
  /** The JSON of the rule without its alerts. */
  readonly json: string;
  /** The JSON of each alert that fits. */
  readonly alertTexts: string[];
}

/** Works in time slices, because its thread also serves writes. */
export async function encodeRules(
  statuses: readonly RuleStatus[],
  options: RulesJsonOptions,
): Promise<EncodedRules> {
  const { mayRead, bytesMax, overview, omitsAlerts = false } = options;
  const slices = new TimeSlices(options.clock, () => true);
  const all: Listed[] = [];
  for (const status of statuses.toSorted((a, b) => byOrder(a.rule, b.rule))) {
    const alerts = visibleAlerts(status, options);
    if (overview !== undefined && alerts.length === 0 && !isFailing(status)) continue;
    const json = JSON.stringify(ruleJson(status, alerts, mayRead !== undefined));
    all.push({ status, alerts: omitsAlerts ? [] : alerts, json, alertTexts: [] });
    await slices.pause();
  }
  const listed = fittingRules(all, bytesMax * RULES_PART);
  const listedAlerts = listed.flatMap(({ alerts }) => alerts);
  const silenced = await overview?.findSilenced(listedAlerts);
  const routes = overview && (await options.routes?.describe(listedAlerts));
  const delivery = overview && options.routes;
  let freeBytes = bytesMax - Buffer.byteLength(encodeGroups(listed, delivery));
  let omitted = 0;
  for (const state of ['firing', 'pending', 'resolved']) {
    for (const { alerts, alertTexts } of listed) {
      for (const alert of alerts.filter((one) => stateOf(one) === state)) {
        const shown = mayRead === undefined ? alert : withoutQueried(alert);
        const route = routes?.get(alert);
        const shownRoute = mayRead === undefined ? route : route && withoutOtherHosts(route);
        const isUnrouted = (route && delivery?.isUnrouted(alert)) || undefined;
        const text = JSON.stringify({ ...alertJson(shown, silenced?.has(alert)), ...shownRoute, isUnrouted });
        freeBytes -= Buffer.byteLength(text) + 1;
        if (freeBytes >= 0) alertTexts.push(text);
        else omitted++;
        await slices.pause();
      }
    }
  }
  return { data: encodeGroups(listed, delivery), omitted, omittedRules: all.length - listed.length };
}

function visibleAlerts({ rule, alerts }: RuleStatus, { mayRead, overview }: RulesJsonOptions): Alert[] {
  if (rule.isRecording) return [];
  return [...alerts.values()].filter((alert) => {
    if (overview === undefined && stateOf(alert) === 'resolved') return false;
    if (mayRead === undefined) return true;
    const hostId = hostOf({ labels: ownLabelsOf(alert), isReported: alert.isReported });
    return hostId !== undefined && mayRead(hostId);
  });
}

function isFailing({ rule, last }: RuleStatus): boolean {
  return rule.broken !== undefined || last?.fault !== undefined;
}

function withoutQueried(alert: Alert): Alert {
  if (alert.queried === undefined) return alert;
  const hidden = Object.fromEntries(alert.queried.annotations.map((name) => [name, HIDDEN_ANNOTATION]));
  return { ...alert, labels: ownLabelsOf(alert), annotations: { ...alert.annotations, ...hidden } };
}

/** A source may belong to any host, and relabelling may copy a label that ran a query. */
function withoutOtherHosts({ inhibitedBy, isForwarded }: AlertRoute): AlertRoute {
  return { isForwarded, inhibitedBy: inhibitedBy && { alertname: inhibitedBy['alertname'] ?? '' } };
}

/** Prefers the rules with alerts, and then the failing rules. */
function fittingRules(all: readonly Listed[], bytesMax: number): readonly Listed[] {
  const urgency = ({ alerts, status }: Listed): number => (alerts.length > 0 ? 2 : Number(isFailing(status)));
  const kept = new Set<Listed>();
  const groups = new Set<string>();
  let bytes = 0;
  for (const item of all.toSorted((a, b) => urgency(b) - urgency(a))) {
    const group = groupIdOf(item.status.rule);
    if (!groups.has(group)) bytes += GROUP_BYTES + Buffer.byteLength(group);
    groups.add(group);
    bytes += Buffer.byteLength(item.json);
    if (bytes > bytesMax && kept.size > 0) break;
    kept.add(item);
  }
  return all.filter((item) => kept.has(item));
}

function encodeGroups(listed: readonly Listed[], delivery: AlertRoutes | undefined): string {
  const groups = new Map<string, Listed[]>();
  for (const item of listed) {
    const id = groupIdOf(item.status.rule);
    groups.getOrInsert(id, []).push(item);
  }
  const texts = [...groups]
    .sort(([a], [b]) => compareText(a, b))
    .map(([, members]) => {
      const { group: name, file = 'alert-rules' } = (members[0] as Listed).status.rule;
      const evaluations = members.flatMap(({ status }) => status.last ?? []);
      const lastMs = evaluations.reduce((latest, { timeMs }) => Math.max(latest, timeMs), 0);
      const fields = {
        name,
        file: members.every(({ status }) => status.rule.isBuiltIn) ? 'built-in' : file,

        interval: Math.min(...members.map(({ status }) => status.rule.intervalMs)) / 1_000,
        limit: 0,
        evaluationTime: evaluations.reduce((sum, { durationMs }) => sum + durationMs, 0) / 1_000,
        lastEvaluation: lastMs === 0 ? NEVER : timeText(lastMs),
      };
      const rules = members.map(({ status, json, alertTexts }) =>
        status.rule.isRecording ? json : withArray(json, 'alerts', alertTexts),
      );
      return withArray(JSON.stringify(fields), 'rules', rules);
    });
  if (delivery === undefined) return `{"groups":[${texts.join(',')}]}`;
  const { hasReceivers, hasAlertmanager, alertmanagerUrl } = delivery;
  return withArray(JSON.stringify({ hasReceivers, hasAlertmanager, alertmanagerUrl }), 'groups', texts);
}

/** Adds an array of JSON texts to the JSON of an object that is not empty. */
function withArray(object: string, name: string, items: readonly string[]): string {
  return `${object.slice(0, -1)},"${name}":[${items.join(',')}]}`;
}

function ruleJson({ rule, last }: RuleStatus, alerts: readonly Alert[], hidesErrors: boolean): object {
  const lastError = rule.broken ?? (last?.fault && (hidesErrors ? HIDDEN_ERROR : last.fault.detail));
  const health = last === undefined ? 'unknown' : 'ok';
  const common = {
    name: rule.name,
    // The heartbeat and a gateway's rules have no document that an operator could edit.
    key: rule.isBuiltIn ? builtInRule(rule.key)?.key : rule.key,
    query: rule.expression,
    labels: rule.labels,
    health: lastError === undefined ? health : 'err',
    ...(lastError !== undefined && { lastError }),
    evaluationTime: (last?.durationMs ?? 0) / 1_000,
    samplesRead: hidesErrors ? undefined : last?.samplesRead,
    lastEvaluation: last === undefined ? NEVER : timeText(last.timeMs),
  };
  if (rule.isRecording) return { ...common, type: 'recording' };
  const states = new Set(alerts.map(stateOf));
  return {
    state: (['firing', 'pending'] as const).find((state) => states.has(state)) ?? 'inactive',
    ...common,
    duration: rule.forMs / 1_000,
    keepFiringFor: rule.keepFiringForMs / 1_000,
    annotations: rule.annotations,
    type: 'alerting',
  };
}

function alertJson(alert: Alert, isSilenced: boolean | undefined): object {
  const { labels, annotations, activeAtMs, keepFiringSinceMs, resolvedAtMs, value } = alert;
  const keepFiring = keepFiringSinceMs !== undefined && { keepFiringSince: timeText(keepFiringSinceMs) };
  return {
    labels,
    annotations,
    state: stateOf(alert),
    activeAt: timeText(activeAtMs),
    ...keepFiring,
    value,
    ...(resolvedAtMs !== undefined && { resolvedAt: timeText(resolvedAtMs) }),
    isSilenced,
  };
}

function timeText(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
