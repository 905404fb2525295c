/** The health of one part of a process, which `/readyz` reports. */
export type CheckState = 'ok' | 'degraded' | 'failed';

export interface Check {
  readonly state: CheckState;
  /** A human-readable explanation. Optional when the state is `ok`. */
  readonly detail?: string;
}
