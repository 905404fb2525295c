/**
 * Decides in one evaluation of any rule which vanished alerts keep firing.
 *
 * 1. A firing alert that is absent from the result is held while its machine is offline, and while the
 *    machine has only just returned. Its annotation `data_missing` says so.
 * 2. An alert that is present in the result follows Prometheus' semantics.
 * 3. A hold depends only on stored samples and committed alerts, so every leader computes the same hold.
 *
 * Tested by host-alerts.spec.ts.
 */
import { RETURN_SECONDS } from '../built-in/host-liveness.ts';
import { stateOf, type Alert, type Alerts } from '../rule-state.ts';
import { DATA_MISSING, type Rule } from '../rule.ts';
import { hostIdOf, type MachineStates } from './machine-states.ts';

const HOST_OFFLINE =
  'The data is missing, because the host has stopped reporting. The alert shows its last known state.';
const HOST_RETURNING =
  'The data is missing, because the host has only just returned. The alert shows its last known state.';
/** An expression that can fire because a machine is offline. */
const DETECTS_OUTAGES = /\b(?:up|absent|absent_over_time)\b/;

export class Hold {
  /** True once a decision has lacked the machines. The evaluation must then be repeated with them. */
  needsMachines = false;
  /** The annotation `data_missing` by alert id, or '' for a held alert that has its data. */
  readonly #reasons = new Map<string, string>();
  readonly #released = new Set<string>();

  constructor(
    private readonly rule: Rule,
    private readonly timeMs: number,
    private readonly machines?: MachineStates,
  ) {}

  /**
   * Returns whether an alert that is absent from the result keeps firing.
   * @param otherReason why the alert is held although its machine is online.
   */
  keeps(id: string, alert: Alert, otherReason?: string): boolean {
    if (stateOf(alert) !== 'firing') return false;
    const reason = this.#explainAbsence(alert) ?? otherReason;
    if (reason === undefined) this.#released.add(id);
    else this.#reasons.set(id, reason);
    return reason !== undefined;
  }

  isOffline(alert: Alert): boolean {
    return this.#stateOf(alert) === 'offline';
  }

  /** Adds `data_missing` to the held alerts, and removes it from those whose hold has ended. */
  annotate(alerts: Alerts): Alerts {
    if (this.#released.size + this.#reasons.size === 0) return alerts;
    const annotated = new Map(alerts);
    for (const id of [...this.#released, ...this.#reasons.keys()]) {
      const alert = alerts.get(id);
      if (alert === undefined) continue;
      const { [DATA_MISSING]: _previous, ...own } = alert.annotations;
      const reason = this.#reasons.get(id);
      const annotations = reason ? { ...own, [DATA_MISSING]: reason } : own;
      // The time without data does not count towards `keep_firing_for`.
      const keepFiringSinceMs = reason === undefined ? alert.keepFiringSinceMs : undefined;
      annotated.set(id, { ...alert, annotations, keepFiringSinceMs });
    }
    return annotated;
  }

  #explainAbsence(alert: Alert): string | undefined {
    const state = this.#stateOf(alert);
    if (state === 'offline') return HOST_OFFLINE;
    if (state !== 'returning') return undefined;
    if (DATA_MISSING in alert.annotations) return HOST_RETURNING;
    const precedesReturn = alert.activeAtMs <= this.timeMs - RETURN_SECONDS * 1_000;
    return precedesReturn && !DETECTS_OUTAGES.test(this.rule.expression) ? HOST_RETURNING : undefined;
  }

  #stateOf(alert: Alert): ReturnType<MachineStates['stateOf']> {
    if (this.rule.isolation === 'system' || hostIdOf(alert) === '') return undefined;
    this.needsMachines = this.machines === undefined;
    return this.machines?.stateOf(alert);
  }
}
