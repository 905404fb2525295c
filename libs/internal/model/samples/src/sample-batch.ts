/** Samples on their way to the log, grouped by host. Every input format is decoded into a batch. */

/** The samples of one host in arrival order. The arrays are parallel: they have one element per sample. */
export class HostSamples {
  /** Canonical series keys, with all labels. */
  readonly keys: string[] = [];
  /** Whole Unix milliseconds. */
  readonly timesMs: number[] = [];
  /** NaN and the infinities are ordinary values. */
  readonly values: number[] = [];
  /** The positions of staleness markers. JavaScript does not preserve their NaN payload. */
  stale: Set<number> | undefined;

  constructor(readonly hostId: string) {}

  get size(): number {
    return this.keys.length;
  }

  add(key: string, timeMs: number, value: number, isStale = false): void {
    if (isStale) (this.stale ??= new Set()).add(this.keys.length);
    this.keys.push(key);
    this.timesMs.push(timeMs);
    this.values.push(isStale ? Number.NaN : value);
  }

  isStaleAt(position: number): boolean {
    return this.stale?.has(position) === true;
  }
}

export class SampleBatch {
  readonly #hosts = new Map<string, HostSamples>();
  #last: HostSamples | undefined;
  /** The order of arrival: the host of each run of samples, and that host's size when the run ended. */
  readonly #runHosts: HostSamples[] = [];
  readonly #runEnds: number[] = [];

  get hosts(): readonly HostSamples[] {
    return [...this.#hosts.values()];
  }

  get size(): number {
    return this.hosts.reduce((sum, { size }) => sum + size, 0);
  }

  /** Returns the samples of a host, which are empty at first. Consecutive calls for one host are cheap. */
  of(hostId: string): HostSamples {
    if (this.#last?.hostId === hostId) return this.#last;
    if (this.#last !== undefined) this.#runEnds.push(this.#last.size);
    this.#last = this.#hosts.get(hostId);
    if (this.#last === undefined) this.#hosts.set(hostId, (this.#last = new HostSamples(hostId)));
    this.#runHosts.push(this.#last);
    return this.#last;
  }

  /**
   * Finds the marked sample that arrived first, provided that each sample was added right after {@link of}.
   * @param positionOf returns the position of a host's first marked sample, if it has one.
   * @returns the sample's host, and the number of samples that arrived before it.
   */
  earliest(
    positionOf: (hostId: string) => number | undefined,
  ): { hostId: string; arrival: number } | undefined {
    const starts = new Map<HostSamples, number>();
    let arrival = 0;
    for (const [run, host] of this.#runHosts.entries()) {
      const [from, to] = [starts.get(host) ?? 0, this.#runEnds[run] ?? host.size];
      const position = positionOf(host.hostId) ?? Infinity;
      if (position < to) return { hostId: host.hostId, arrival: arrival + position - from };
      arrival += to - from;
      starts.set(host, to);
    }
    return undefined;
  }
}
