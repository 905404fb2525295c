/** The retention rule of a restore, for reports and samples: expired data is counted instead of sent. */

export interface Retentions {
  /** The retention of a host in this system and in the original, milliseconds. */
  readonly keptMs: (hostId: string) => number;
  readonly originalKeptMs: (hostId: string) => number;
  readonly nowMs: () => number;
}

/** A host's data before these times has expired in this system, and in the original. Unix seconds. */
export interface Cutoffs {
  readonly keptSince: number;
  readonly originalKeptSince: number;
}

export abstract class Replay {
  /** Reports or samples that were not sent because they have expired. */
  expired = 0;
  /** The part of `expired` that the original system's retention would still keep. */
  cutShort = 0;

  constructor(private readonly retentions: Retentions) {}

  /** @param marginMs data that expires within this time counts as expired. */
  protected cutoffsOf(hostId: string, marginMs = 0): Cutoffs {
    const { keptMs, originalKeptMs, nowMs } = this.retentions;
    const atMs = nowMs() + marginMs;
    return {
      keptSince: (atMs - keptMs(hostId)) / 1_000,
      originalKeptSince: (atMs - originalKeptMs(hostId)) / 1_000,
    };
  }

  protected countExpired(timestamp: number, { originalKeptSince }: Cutoffs): void {
    this.expired++;
    if (timestamp >= originalKeptSince) this.cutShort++;
  }
}
