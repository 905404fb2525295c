/**
 * Probes a set of endpoints periodically. New, passing and critical endpoints have separate concurrency
 * limits, so that thousands of unreachable storages do not delay the probes of healthy storages.
 */
import type { Health } from '@ringwatch/consul-client';
import { Semaphore, type Clock } from '@ringwatch/kernel';
import type { Endpoint, Probe } from './probe.ts';

const PROBE_INTERVAL_MS = 4_000;
/** Concurrent probes of each group. */
export const PROBES_MAX = 64;

/** The state of one endpoint, shared by all services with that endpoint. */
export interface ProbedEndpoint {
  readonly endpoint: Endpoint;
  /** Undefined until the first probe has finished. */
  health: Health | undefined;
  /** Monotonic time of the next probe; Infinity while a probe is queued or in flight. */
  dueAtMs: number;
}

export class ProbeSchedule {
  #endpoints = new Map<string, ProbedEndpoint>();
  readonly #groups = new Map<Health['status'] | undefined, Semaphore>();
  readonly #end = new AbortController();

  /** @param onChange called when the status of an endpoint changes. */
  constructor(
    private readonly probe: Probe,
    private readonly clock: Clock,
    private readonly onChange: () => void,
  ) {}

  /** Replaces the set of endpoints, and returns their states in the same order. */
  follow(endpoints: readonly Endpoint[]): readonly ProbedEndpoint[] {
    const previous = this.#endpoints;
    this.#endpoints = new Map();
    return endpoints.map((endpoint) => {
      const id = JSON.stringify(endpoint);
      const state = this.#endpoints.get(id) ??
        previous.get(id) ?? { endpoint, health: undefined, dueAtMs: -Infinity };
      this.#endpoints.set(id, state);
      return state;
    });
  }

  /** Queues the probes that are due. An endpoint has at most one queued probe. */
  startDue(): void {
    const nowMs = this.clock.monotonicMs();
    for (const [id, state] of this.#endpoints) {
      if (state.dueAtMs > nowMs) continue;
      state.dueAtMs = Infinity;
      const group = this.#groups.getOrInsertComputed(state.health?.status, () => new Semaphore(PROBES_MAX));
      void group.run(() => this.#probeOnce(id, state));
    }
  }

  /** Cancels all probes. */
  close(): void {
    this.#end.abort();
  }

  async #probeOnce(id: string, state: ProbedEndpoint): Promise<void> {
    const { signal } = this.#end;
    if (signal.aborted || this.#endpoints.get(id) !== state) return;
    const previous = state.health?.status;
    const health = await this.probe(state.endpoint, signal);
    if (signal.aborted) return;
    state.health = health;
    state.dueAtMs = this.clock.monotonicMs() + PROBE_INTERVAL_MS;
    if (health.status !== previous) this.onChange();
  }
}
