/** Evaluates the checks for each of their consumers. */
import type { Clock } from '@ringwatch/kernel';
import { CHECKS, FAILING_METRIC, type Check } from './checks.ts';
import type { Evidence, FiringAlert, Severity } from './evidence.ts';

/** A process that has just started has no leaders or connections yet. */
const SETTLE_MS = 10_000;

type CheckSample = readonly [labels: { readonly check: string }, value: number];

interface GaugeRegistry {
  gauges(name: string, help: string, labelNames: readonly 'check'[], read: () => CheckSample[]): void;
}

export interface Finding {
  /** The id of a check, or the name of an alert that no check owns. */
  readonly check: string;
  readonly severity: Severity;
  readonly title: string;
  readonly text: string;
  /** True for an alert that no check owns. Its text has no remedy. */
  readonly isAlert: boolean;
  /** True if data or a function is unavailable. */
  readonly isOutage: boolean;
}

/** Returns the findings of the checks, and then the alerts that no check owns. */
export function listFindings(evidence: Evidence): Finding[] {
  const owned = new Set(CHECKS.map(({ alert }) => alert?.name));
  const others = (evidence.alerts ?? []).filter(({ rule }) => !owned.has(rule));
  return [...CHECKS.flatMap((check) => evaluate(check, evidence)), ...others.map(toFinding)];
}

/** Returns the lines that `ringwatch start` prints. */
export function listStartWarnings(evidence: Evidence): string[] {
  const lasting = CHECKS.filter(({ isTransient = false }) => !isTransient);
  return lasting.flatMap(({ find, findAtStart = find }) => findAtStart(evidence) ?? []);
}

/**
 * Exports {@link FAILING_METRIC}. The set of its series is constant.
 * @param readEvidence returns the state of this process.
 */
export function publishChecks(
  metrics: GaugeRegistry,
  clock: Pick<Clock, 'monotonicMs'>,
  readEvidence: () => Evidence,
): void {
  const startMs = clock.monotonicMs();
  metrics.gauges(FAILING_METRIC, 'Whether a health check fails in this process', ['check'], () => {
    const evidence = readEvidence();
    const isSettled = clock.monotonicMs() - startMs >= SETTLE_MS;
    return CHECKS.flatMap(({ id, severity, find, isTransient = false }) => {
      const lines = find(evidence);
      if (lines === undefined || severity === 'notice') return [];
      return [[{ check: id }, Number(lines.length > 0 && (isSettled || !isTransient))] as const];
    });
  });
}

function evaluate(check: Check, evidence: Evidence): Finding[] {
  const { id, severity, isOutage = severity === 'problem' } = check;
  const title = check.summarize?.(evidence) ?? check.title;
  const create = (text: string): Finding => ({
    check: id,
    severity,
    title,
    text,
    isAlert: false,
    isOutage,
  });
  const lines = check.find(evidence);
  if (lines !== undefined) return lines.map((line) => create(line));
  const alerts = (evidence.alerts ?? []).filter(({ rule }) => rule === check.alert?.name);
  if (alerts.length > 0) return alerts.map(({ text }) => create(`${text}. ${check.advice}`));
  const reporters = (evidence.reported ?? []).filter((report) => report.check === id);
  if (reporters.length === 0) return [];
  return [create(`${check.advice} Reported by ${reporters.map(({ process }) => process).join(', ')}.`)];
}

function toFinding({ rule, severity, text }: FiringAlert): Finding {
  return {
    check: rule,
    severity,
    title: 'alert firing',
    text,
    isAlert: true,
    isOutage: severity === 'problem',
  };
}
