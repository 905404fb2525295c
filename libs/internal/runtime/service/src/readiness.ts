/**
 * Tracks whether a process can accept work. It is ready unless a check has failed or it is draining. A
 * degraded check is reported but keeps the process ready: for example, brokers accept reports without Redis.
 */
import type { Check, CheckState } from '@ringwatch/kernel';

export type { Check, CheckState };

/** The body of a `/readyz` response. */
export interface ReadinessReport {
  readonly status: 'ready' | 'degraded' | 'failed' | 'draining';
  readonly checks: Readonly<Record<string, Check>>;
}

export class Readiness {
  readonly #checks = new Map<string, () => Check | undefined>();
  #draining = false;
  #readColdness = (): string | undefined => undefined;

  /** Adds or replaces a check that is evaluated for each request. `read` must be cheap and must not throw. */
  watch(name: string, read: () => Check): void {
    this.#checks.set(name, read);
  }

  /**
   * Like {@link watch}, for a check that is degraded while `read` returns a problem, and otherwise omitted.
   */
  watchProblem(name: string, read: () => string | undefined): void {
    this.#checks.set(name, () => {
      const detail = read();
      return detail === undefined ? undefined : { state: 'degraded', detail };
    });
  }

  /** Adds or replaces a check with a fixed state, for owners that know when it changes. */
  set(name: string, state: CheckState, detail?: string): void {
    const check: Check = detail === undefined ? { state } : { state, detail };
    this.#checks.set(name, () => check);
  }

  /** `read` returns why the process is not at its full speed yet, for {@link reportWarm}. */
  watchWarmth(read: () => string | undefined): void {
    this.#readColdness = read;
  }

  /**
   * As {@link report}, with the check `warm`, which fails until the process is at its full speed.
   */
  reportWarm(): ReadinessReport {
    const report = this.report();
    const detail = this.#readColdness();
    if (detail === undefined) return { ...report, checks: { ...report.checks, warm: { state: 'ok' } } };
    const status = this.#draining ? 'draining' : 'failed';
    return { status, checks: { ...report.checks, warm: { state: 'failed', detail } } };
  }

  /** Removes the check `name`. */
  clear(name: string): void {
    this.#checks.delete(name);
  }

  /** Marks the process as draining. This cannot be undone. */
  startDraining(): void {
    this.#draining = true;
  }

  get draining(): boolean {
    return this.#draining;
  }

  report(): ReadinessReport {
    const checks: Record<string, Check> = {};
    for (const [name, read] of this.#checks) {
      const check = read();
      if (check !== undefined) checks[name] = check;
    }
    return { status: this.#draining ? 'draining' : worst(Object.values(checks)), checks };
  }
}

function worst(checks: readonly Check[]): 'ready' | 'degraded' | 'failed' {
  if (checks.some((check) => check.state === 'failed')) return 'failed';
  return checks.some((check) => check.state === 'degraded') ? 'degraded' : 'ready';
}
