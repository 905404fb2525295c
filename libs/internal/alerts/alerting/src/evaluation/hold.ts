/**
 * Decides in one evaluation of any rule which vanished alerts keep firing.
 *
 * 1. A firing alert that is absent from the result is held while its machine is offline. A rule with a range
 *    loses its value earlier, so a late machine holds its alerts too. So does a machine whose next sample
 *    is only due, as after a return.
 * 2. After the machine's return, the hold lasts until the rule has a value for the machine again, and at most
 *    for RETURN_SECONDS plus the rule's reach. A new leader restarts that time.
 * 3. The annotation `data_missing` of a held alert gives the reason, and is committed.
 * 4. An alert that is present in the result follows Prometheus' semantics.
 *
 * Tested by hold.spec.ts.
 */
import { REPORT_JOB } from '@ringwatch/samples';
import { RETURN_SECONDS } from '../built-in/host-liveness.ts';
import { hostOf, stateOf, type Alert, type Alerts, type RuleSample } from '../rule-state.ts';
import { DATA_MISSING, type Rule } from '../rule.ts';
import { hostIdOf, type MachineState, type MachineStates } from './machine-states.ts';
import { findInputs, type RuleInputs } from './rule-inputs.ts';

const HOST_SILENT =
  'The data is missing, because the host has stopped reporting. The alert shows its last known state.';
const HOST_RETURNING =
  'The data is missing, because the host has only just returned. The alert shows its last known state.';
/** Bounds the hold of a series that does not return with its machine. */
const REACH_MS_MAX = 3_600_000;

const inputsByRule = new WeakMap<Rule, RuleInputs>();

export function inputsOf(rule: Rule): RuleInputs {
  return inputsByRule.getOrInsertComputed(rule, () => findInputs(rule.expression));
}

/** Each part costs a query, so it is read only when a decision needs it. */
export interface HoldEvidence {
  readonly machines?: MachineStates;
  /** The result of {@link RuleInputs.unfiltered}. */
  readonly values?: readonly RuleSample[];
}

interface Reason {
  /** The annotation `data_missing`, or '' for a held alert that has its data. */
  readonly text: string;
  readonly returnedAtMs?: number;
}

export class Hold {
  /** The evidence that a decision has lacked. The evaluation must be repeated with it. */
  lacking: keyof HoldEvidence | undefined;
  /** By alert id. Undefined for an alert that is not held. */
  readonly #reasons = new Map<string, Reason | undefined>();
  #valuesByHost: ReadonlyMap<string | undefined, readonly RuleSample[]> | undefined;

  constructor(
    private readonly rule: Rule,
    private readonly timeMs: number,
    private readonly evidence: HoldEvidence,
  ) {}

  /**
   * Returns whether an alert that is absent from the result keeps firing.
   * @param otherText why the alert is held although its machine is online.
   */
  keeps(id: string, alert: Alert, otherText?: string): boolean {
    if (stateOf(alert) !== 'firing') return false;
    const other = otherText === undefined ? undefined : { text: otherText };
    const reason = this.#explainAbsence(alert) ?? other;
    this.#reasons.set(id, reason);
    return reason !== undefined;
  }

  isSilent(alert: Alert): boolean {
    const state = this.#stateOf(alert);
    return state === 'offline' || state === 'late';
  }

  /** Returns whether the machine of a firing alert was retired or deleted. Other senders have no state. */
  isRemoved(alert: Alert): boolean {
    const hadMachine = alert.labels['job'] === REPORT_JOB || DATA_MISSING in alert.annotations;
    return hadMachine && stateOf(alert) === 'firing' && this.#stateOf(alert) === undefined;
  }

  /** Adds `data_missing` to the held alerts, and removes it from those whose hold has ended. */
  annotate(alerts: Alerts): Alerts {
    if (this.#reasons.size === 0) return alerts;
    const annotated = new Map(alerts);
    for (const [id, reason] of this.#reasons) {
      const alert = alerts.get(id);
      if (alert === undefined) continue;
      const { [DATA_MISSING]: _previous, ...own } = alert.annotations;
      const annotations = reason?.text ? { ...own, [DATA_MISSING]: reason.text } : own;
      // The time without data does not count towards `keep_firing_for`.
      const keepFiringSinceMs = reason === undefined ? alert.keepFiringSinceMs : undefined;
      annotated.set(id, { ...alert, annotations, keepFiringSinceMs, returnedAtMs: reason?.returnedAtMs });
    }
    return annotated;
  }

  #explainAbsence(alert: Alert): Reason | undefined {
    const state = this.#stateOf(alert);
    if (state === undefined) return undefined;
    if (state === 'offline') return { text: HOST_SILENT };
    const { reachMs, detectsAbsence } = inputsOf(this.rule);
    if (state === 'late' && reachMs > 0) return { text: HOST_SILENT };

    const text = alert.annotations[DATA_MISSING];
    const isDue = state === 'late' || (state === 'due' && reachMs > 0);
    const hasReturned = state === 'returning' || text === HOST_SILENT || text === HOST_RETURNING;
    if (!hasReturned && !isDue) return undefined;
    if (detectsAbsence || alert.keepFiringSinceMs !== undefined) return undefined;
    const returnedAtMs = Math.min(alert.returnedAtMs ?? Infinity, this.timeMs);
    const untilMs = returnedAtMs + RETURN_SECONDS * 1_000 + Math.min(reachMs, REACH_MS_MAX);
    if (this.timeMs >= untilMs || this.#hasValue(alert)) return undefined;
    return { text: isDue ? HOST_SILENT : HOST_RETURNING, returnedAtMs };
  }

  /** Any series of the host with the alert's label names counts, because the host's labels may be new. */
  #hasValue(alert: Alert): boolean {
    const { values } = this.evidence;
    if (values === undefined) {
      this.lacking = 'values';
      return false;
    }
    this.#valuesByHost ??= Map.groupBy(values, ({ labels }) => hostOf({ labels }));
    const names = Object.keys(alert.labels).filter(
      (name) => name !== 'alertname' && !(name in this.rule.labels),
    );
    const ofHost = this.#valuesByHost.get(hostOf({ labels: alert.labels })) ?? [];
    return ofHost.some(({ labels }) => names.every((name) => name in labels));
  }

  #stateOf(alert: Alert): MachineState | undefined {
    if (this.rule.isolation === 'system' || hostIdOf(alert) === '') return undefined;
    const { machines } = this.evidence;
    if (machines === undefined) this.lacking = 'machines';
    return machines?.stateOf(alert);
  }
}
