/**
 * The state machine of an alerting rule, with the semantics of Prometheus. It is a pure function from the
 * rule's alerts and one query result to its next alerts.
 *
 * 1. A label set that appears in the result is pending, and fires once it has been present for `forMs`.
 * 2. A pending alert that is absent from the result is dropped. A firing alert is resolved once it has been
 *    absent for `keepFiringForMs`, and is then retained so that its resolution can be sent again.
 * 3. Unlike in Prometheus, a rule that exceeds its limit keeps its alerts: a failure resolves nothing.
 * 4. An alert's times from the future become the time of the evaluation, so that its timers run again.
 * 5. With `pausesPending`, an absence only pauses `forMs`, so that intermittent trouble fires. The alert is
 *    dropped once one absence has lasted `keepFiringForMs`, or all of them more than twice `forMs`.
 */
import type { Histogram } from '@ringwatch/promql/internal/histograms';
import { alertIdOf, type StoredAlert } from '@ringwatch/cluster';
import { Fault, isFromFuture } from '@ringwatch/kernel';
import { formatLabels, formatSampleValue, METRIC_NAME } from '@ringwatch/promql';
import { namesMachine, ownerOfSeries } from '@ringwatch/samples';
import type { AlertIdentity, AlertLabels, Rule } from './rule.ts';

/** How long a resolved alert is retained. */
const RESOLVED_RETENTION_MS = 15 * 60_000;

export interface Alert extends StoredAlert {
  /** As in {@link RuleSample}. It is not committed, so a new leader learns it from its first evaluation. */
  readonly isReported?: boolean | undefined;
  /** As in {@link RuleSample}, and not committed either. */
  readonly hostId?: string | undefined;
  /** The first evaluation after the return of a held alert's machine. It is not committed. */
  readonly returnedAtMs?: number | undefined;
  /** The total of a pending alert's past absences. It is not committed, so a new leader may fire earlier. */
  readonly pausedMs?: number | undefined;
  /** The start of a pending alert's current absence. It is not committed. */
  readonly pausedSinceMs?: number | undefined;
}

/** The alerts of one rule, by {@link alertIdOf}. */
export type Alerts = ReadonlyMap<string, Alert>;

export interface RuleSample {
  readonly labels: AlertLabels;
  readonly value: number;
  /** Set if the result is a native histogram. `value` is then its count. */
  readonly histogram?: Histogram | undefined;
  /** Whether the value comes from the reports of the host in `instance`. Undefined if that is unknown. */
  readonly isReported?: boolean | undefined;
  /** The host whose share the sample uses, in a rule with the isolation `hosts`. */
  readonly hostId?: string | undefined;
  /** `due` from one interval after that host's last report, and `late` once it is no longer online. */
  readonly lateness?: 'due' | 'late' | undefined;
}

export interface RuleEvaluation {
  readonly timeMs: number;
  readonly samples: readonly RuleSample[];
  /** Expands a label or annotation template for a sample. Must not throw. */
  readonly expand: (template: string, sample: RuleSample) => string;
  /** Returns true if an alert's presence in `samples` proves nothing. A pending alert then stays pending. */
  readonly isUnconfirmed?: (id: string) => boolean;
  readonly queried?: Alert['queried'];
  /** Returns true if an alert's absence from `samples` proves nothing. That alert stays unchanged. */
  readonly isHeld?: (id: string) => boolean;
  /** Returns true if an absent alert cannot return, so that `keepFiringForMs` does not apply. */
  readonly isOver?: (id: string) => boolean;
  /** Invariant 5. */
  readonly pausesPending?: boolean | undefined;
}

/** Returns `sample.isReported`, unless the rule's labels have replaced the `instance` that it describes. */
export function isReportedAs(labels: AlertLabels, sample: RuleSample): boolean | undefined {
  return labels['instance'] === sample.labels['instance'] ? sample.isReported : undefined;
}

/** The labels that a reader of only the alert's host may see. */
export function ownLabelsOf({ labels, queried }: AlertIdentity): AlertLabels {
  if (queried === undefined) return labels;
  return Object.fromEntries(Object.entries(labels).filter(([name]) => !queried.labels.includes(name)));
}

/** Returns undefined for an alert that names no machine, and may thus aggregate any hosts. */
export function hostOf({ labels, isReported }: AlertIdentity): string | undefined {
  const label = (name: string): string | undefined => labels[name];
  return namesMachine(label) ? ownerOfSeries(label, isReported) : undefined;
}

export function stateOf(alert: Alert): 'pending' | 'firing' | 'resolved' {
  if (alert.resolvedAtMs !== undefined) return 'resolved';
  return alert.firedAtMs === undefined ? 'pending' : 'firing';
}

/**
 * Returns the rule's alerts after one evaluation. The first evaluation starts from an empty map.
 * @throws {Fault} `out_of_range` above the rule's limit; `failed_precondition` if two alerts have equal
 *   labels in a rule without isolation.
 */
export function stepRule(rule: Rule, stored: Alerts, evaluation: RuleEvaluation): Alerts {
  const { timeMs, samples, isHeld, isOver, pausesPending, queried } = evaluation;
  const before = clampAlerts(stored, timeMs);
  if (samples.length > rule.limit) {
    const detail =
      `the rule yields more alerts than its limit of ${rule.limit}; ` +
      'aggregate or narrow the expression, or raise the limit';
    throw new Fault('out_of_range', detail, { reason: 'alert_limit' });
  }
  const after = new Map<string, Alert>();
  for (const sample of samples) {
    const labels = labelsOf(rule, sample, evaluation);
    const id = alertIdOf(labels);
    // A sender's series may differ only in a label that the rule overwrites, such as `severity`.
    if (after.has(id) && rule.isolation !== undefined) continue;
    if (after.has(id)) throw duplicateLabels(labels);
    const known = before.get(id);
    const active = known?.resolvedAtMs === undefined ? known : undefined;
    const activeAtMs = active?.activeAtMs ?? timeMs;
    const pausedMs = active === undefined ? 0 : sumPauses(active, timeMs);
    const isDue = active?.firedAtMs === undefined && timeMs - activeAtMs - pausedMs >= rule.forMs;
    const isWaiting = isDue && active !== undefined && evaluation.isUnconfirmed?.(id) === true;
    const firedAtMs = isDue && !isWaiting ? timeMs : active?.firedAtMs;
    const annotations = Object.fromEntries(expandAll(rule.annotations, sample, evaluation));
    const previous = firedAtMs === undefined ? resolutionOf(known, timeMs) : undefined;
    const value = formatSampleValue(sample.value);
    const isReported = isReportedAs(labels, sample);
    const firstFiredAtMs = known?.firstFiredAtMs ?? resolutionOf(known, timeMs)?.firedAtMs;

    // The known object keeps the values that are cached for it.
    after.set(id, {
      labels: known?.labels ?? labels,
      annotations,
      value,
      activeAtMs,
      firedAtMs,
      firstFiredAtMs,
      previous,
      isReported,
      hostId: sample.hostId,
      pausedMs: pausedMs > 0 ? pausedMs : undefined,
      queried,
    });
  }
  for (const [id, alert] of before) {
    if (after.has(id)) continue;
    if (alert.resolvedAtMs === undefined && isHeld?.(id) === true) {
      after.set(id, alert);
      continue;
    }
    const keepFiringForMs = rule.keepFiringForMs > 0 && isOver?.(id) === true ? 0 : rule.keepFiringForMs;
    const paused = pausesPending ? pause(rule, alert, timeMs) : undefined;
    const next = paused ?? stepAbsent(alert, timeMs, keepFiringForMs);
    if (next !== undefined) after.set(id, next);
  }
  return withoutOldestResolved(after, timeMs, rule.limit);
}

/** Returns the alerts of a rule that was deleted or disabled: firing alerts are resolved at once. */
export function retireAlerts(before: Alerts, timeMs: number): Alerts {
  const after = new Map<string, Alert>();
  for (const [id, alert] of clampAlerts(before, timeMs)) {
    const next = stepAbsent(alert, timeMs, 0);
    if (next !== undefined) after.set(id, next);
  }
  return after;
}

/** Invariant 4. */
function clampAlerts(alerts: Alerts, timeMs: number): Alerts {
  const clamp = (atMs: number | undefined): number | undefined => atMs && Math.min(atMs, timeMs);
  let clamped: Map<string, Alert> | undefined;
  for (const [id, alert] of alerts) {
    const { activeAtMs, firedAtMs, keepFiringSinceMs, resolvedAtMs, previous } = alert;
    if (!isFromFuture(resolvedAtMs ?? keepFiringSinceMs ?? firedAtMs ?? activeAtMs, timeMs)) continue;
    clamped ??= new Map(alerts);
    clamped.set(id, {
      ...alert,
      activeAtMs: Math.min(activeAtMs, timeMs),
      firedAtMs: clamp(firedAtMs),
      firstFiredAtMs: clamp(alert.firstFiredAtMs),
      keepFiringSinceMs: clamp(keepFiringSinceMs),
      resolvedAtMs: clamp(resolvedAtMs),
      previous: previous && {
        firedAtMs: Math.min(previous.firedAtMs, timeMs),
        resolvedAtMs: Math.min(previous.resolvedAtMs, timeMs),
      },
    });
  }
  return clamped ?? alerts;
}

/** Invariant 5. Returns undefined for an alert that is not pending, or that must be dropped. */
function pause({ forMs, keepFiringForMs }: Rule, alert: Alert, timeMs: number): Alert | undefined {
  const pausedSinceMs = Math.min(alert.pausedSinceMs ?? timeMs, timeMs);
  const isBrief = timeMs - pausedSinceMs < keepFiringForMs && sumPauses(alert, timeMs) <= 2 * forMs;
  return stateOf(alert) === 'pending' && isBrief ? { ...alert, pausedSinceMs } : undefined;
}

function sumPauses({ pausedMs = 0, pausedSinceMs = Infinity }: Alert, timeMs: number): number {
  return pausedMs + Math.max(0, timeMs - pausedSinceMs);
}

function stepAbsent(alert: Alert, timeMs: number, keepFiringForMs: number): Alert | undefined {
  const { firedAtMs, resolvedAtMs, keepFiringSinceMs = timeMs } = alert;
  if (firedAtMs === undefined || resolvedAtMs !== undefined) {
    const resolution = resolutionOf(alert, timeMs);
    return resolution && { ...alert, ...resolution, previous: undefined };
  }
  if (keepFiringForMs > 0 && timeMs - keepFiringSinceMs < keepFiringForMs)
    return { ...alert, keepFiringSinceMs };
  // The previous evaluator's clock may have been ahead, and Alertmanager rejects an end before the start.
  return { ...alert, keepFiringSinceMs: undefined, resolvedAtMs: Math.max(timeMs, firedAtMs) };
}

/** Returns the latest resolution of a label set, while it is retained. */
function resolutionOf(alert: Alert | undefined, timeMs: number): Alert['previous'] {
  const { firedAtMs, resolvedAtMs } = alert?.previous ?? alert ?? {};
  if (firedAtMs === undefined || resolvedAtMs === undefined) return undefined;
  return timeMs - resolvedAtMs > RESOLVED_RETENTION_MS ? undefined : { firedAtMs, resolvedAtMs };
}

/** Bounds the resolved alerts of a rule whose labels keep changing. New resolutions always stay. */
function withoutOldestResolved(alerts: Map<string, Alert>, timeMs: number, limit: number): Alerts {
  if (alerts.size <= limit) return alerts;
  const earlier = [...alerts].flatMap(([id, { resolvedAtMs = timeMs }]) =>
    resolvedAtMs < timeMs ? [{ id, resolvedAtMs }] : [],
  );
  for (const { id } of earlier.sort((a, b) => b.resolvedAtMs - a.resolvedAtMs).slice(limit))
    alerts.delete(id);
  return alerts;
}

/** The rule's labels override the sample's, and an empty value removes a label. */
function labelsOf(rule: Rule, sample: RuleSample, evaluation: RuleEvaluation): AlertLabels {
  const labels = new Map(Object.entries(sample.labels));
  labels.delete(METRIC_NAME);
  for (const [name, value] of expandAll(rule.labels, sample, evaluation)) {
    if (value === '') labels.delete(name);
    else labels.set(name, value);
  }
  return Object.fromEntries(labels.set('alertname', rule.name));
}

function expandAll(
  templates: AlertLabels,
  sample: RuleSample,
  { expand }: RuleEvaluation,
): (readonly [string, string])[] {
  return Object.entries(templates).map(([name, template]) => [name, expand(template, sample)]);
}

function duplicateLabels(labels: AlertLabels): Fault {
  const detail =
    `the rule yields several alerts with the labels ${formatLabels(labels)}; ` +
    'keep a label that distinguishes the series';
  return new Fault('failed_precondition', detail, { reason: 'duplicate_alert' });
}
