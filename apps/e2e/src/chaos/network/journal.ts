/** Collects the probes' observations, and appends the notable events to `events.jsonl`. */
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { longestPauseMs } from './judge.ts';

export const PAUSE_MAX_MS = 20_000;
export const PROBE_KINDS = ['writes', 'queries', 'live'] as const;

const PROBE_INTERVAL_MS = 1_000;
/** Progress is steady if no probe has paused for longer than this within the last {@link STEADY_MS}. */
export const STEADY_PAUSE_MS = 3_000;
export const STEADY_MS = 5_000;

export interface Probe {
  readonly kind: (typeof PROBE_KINDS)[number];
  readonly name: string;
  readonly successesMs: number[];
}

export class Journal {
  readonly probes: Probe[] = [];
  /** The silently wrong responses that no result has reported yet. */
  readonly wrong: string[] = [];
  readonly #file: string;

  constructor(folder: string) {
    this.#file = join(folder, 'events.jsonl');
  }

  log(event: string, fields: object): void {
    appendFileSync(this.#file, `${JSON.stringify({ time: new Date(), event, ...fields })}\n`);
  }

  recordWrong(probe: string, reports: readonly string[]): void {
    this.wrong.push(`${probe} lacks or alters ${reports.length} reports, such as ${reports[0]}`);
    this.log('wrong', { probe, reports });
  }

  /** @returns a function that records a success. */
  addProbe(kind: Probe['kind'], name: string): () => void {
    const successesMs: number[] = [];
    this.probes.push({ kind, name, successesMs });
    return () => {
      const pauseMs = Date.now() - (successesMs.at(-1) ?? Date.now());
      if (pauseMs > STEADY_PAUSE_MS) this.log('resumed', { kind, probe: name, pauseMs });
      successesMs.push(Date.now());
    };
  }

  /** Repeats `attempt` until the process exits, one call at a time. It returns whether it made progress. */
  async poll(kind: Probe['kind'], name: string, attempt: () => Promise<boolean>): Promise<never> {
    const recordSuccess = this.addProbe(kind, name);
    for (;;) {
      const interval = delay(PROBE_INTERVAL_MS);
      try {
        if (await attempt()) recordSuccess();
      } catch (error) {
        this.log('failed', { kind, probe: name, error: (error as Error).message });
      }
      await interval;
    }
  }

  assertSteady(): void {
    const window = { startMs: Date.now() - STEADY_MS, endMs: Date.now() };
    const paused = this.probes.filter(
      ({ successesMs }) => longestPauseMs(successesMs, window) > STEADY_PAUSE_MS,
    );
    assert(paused.length === 0, `${paused.length} probes pause, such as ${paused[0]?.name}`);
  }
}
