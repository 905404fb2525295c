import type { ReferenceSystem } from './reference-system.ts';
import type { Trial } from './trial.ts';

/** An observer of the running system. It reports problems with `Trial.fail`. */
export interface Check {
  /** Runs before the kill, while every process can still be read. */
  beforeKill?(): Promise<void> | void;
  /** Starts right after the kill, and does not prolong the outage. */
  afterKill?(): Promise<void>;
  /** Runs after the elections, until the check's subject works again. The last check ends the outage. */
  recover?(): Promise<void>;
  /** Resolves when the check has observed enough after the outage. */
  settle?(): Promise<void>;
  /** Makes the last assertions and prints the figures. The system is still running. */
  finish(): Promise<void> | void;
}

export type StartCheck = (trial: Trial, system: ReferenceSystem) => Check | Promise<Check>;
