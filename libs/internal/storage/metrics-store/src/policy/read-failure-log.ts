/** Logs the failed reads of stores. A query turns such a failure into a gap, which only its client sees. */
import { Fault, type Clock, type Logger } from '@ringwatch/kernel';
import type { SummaryStore, Target } from '@ringwatch/replica';

/** Each storage tier logs at most one warning in this time, because an outage fails every query. */
export const WARNING_INTERVAL_MS = 60_000;

interface LastWarning {
  readonly atMs: number;
  /** Failures since then. The next warning reports their number. */
  suppressed: number;
}

export class ReadFailureLog {
  readonly #lastWarnings = new Map<string, LastWarning>();

  constructor(
    private readonly logger: Logger,
    private readonly clock: Pick<Clock, 'monotonicMs'>,
    private readonly onCorrupt?: (detail: string) => void,
  ) {}

  /** Returns `target` with reads that log a warning when they fail or find corrupt data. */
  observe(target: Target): Target {
    const { id, packed, samples, summaries, sampleRollups } = target;
    return {
      ...target,
      point: (...request) => this.#read(id, 'point', () => target.point(...request)),
      range: (...request) => this.#readRange(id, 'range', () => target.range(...request)),
      packed: packed && { chunks: (...request) => this.#read(id, 'chunks', () => packed.chunks(...request)) },
      samples: samples && {
        ...samples,
        pages: (...request) => this.#readRange(id, 'pages', () => samples.pages(...request)),
      },
      ...(sampleRollups && {
        sampleRollups: {
          ...sampleRollups,
          pages: (...request) => this.#readRange(id, 'rollup pages', () => sampleRollups.pages(...request)),
        },
      }),
      ...(summaries && { summaries: this.#observeSummaries(id, summaries) }),
    };
  }

  #observeSummaries(tier: string, summaries: SummaryStore): SummaryStore {
    return {
      ...summaries,
      read: (...request) => this.#read(tier, 'summaries', () => summaries.read(...request)),
      hours: (...request) => this.#read(tier, 'hours', () => summaries.hours(...request)),
      readRollups: (...request) => this.#read(tier, 'rollups', () => summaries.readRollups(...request)),
    };
  }

  async #read<T>(tier: string, operation: string, read: () => Promise<T>): Promise<T> {
    try {
      return await read();
    } catch (error) {
      this.#warn(tier, { operation, error });
      if (error instanceof Fault && error.code === 'data_loss') this.onCorrupt?.(error.detail);
      throw error;
    }
  }

  async #readRange<T extends { readonly unreadable?: readonly string[] }>(
    tier: string,
    operation: string,
    read: () => Promise<T>,
  ): Promise<T> {
    const stored = await this.#read(tier, operation, read);
    const detail = stored.unreadable?.[0];
    if (detail !== undefined) this.#warn(tier, { operation, detail });
    for (const unreadable of stored.unreadable ?? []) this.onCorrupt?.(unreadable);
    return stored;
  }

  #warn(tier: string, fields: object): void {
    const nowMs = this.clock.monotonicMs();
    const last = this.#lastWarnings.get(tier);
    if (last !== undefined && nowMs - last.atMs < WARNING_INTERVAL_MS) {
      last.suppressed++;
      return;
    }
    this.#lastWarnings.set(tier, { atMs: nowMs, suppressed: 0 });
    this.logger.warn(
      { tier, ...fields, suppressed: last?.suppressed ?? 0 },
      'cannot read from the store; query results may be partial',
    );
  }
}
