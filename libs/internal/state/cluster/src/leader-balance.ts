/**
 * Chooses preferred leaders by the measured load of their partitions.
 *
 * 1. Only the order within replica sets changes, so no data moves.
 * 2. The numbers of led partitions stay balanced. The next map therefore keeps the choice, whichever broker
 *    computes it.
 * 3. A plan must pay off in every sample, not only on average, so noise and bursts move nothing.
 */
import type { ControlEntry } from './control-entry.ts';
import type { ControlState } from './control-state.ts';
import { planOf } from './duties.ts';

/** The bytes per second that each partition appended to its log during one period. */
export type LoadSample = readonly number[];

export interface BalanceThresholds {
  /** Leaders change only if the busiest member has this multiple of its share. */
  readonly startRatio: number;
  /** A plan ends once the busiest member is below this multiple. */
  readonly targetRatio: number;
  /** A plan must lower the highest load by this fraction. */
  readonly gainMin: number;
  /** The load of the cluster, in bytes per second, below which leaders never change. */
  readonly loadMin: number;
}

export const BALANCE_THRESHOLDS: BalanceThresholds = {
  startRatio: 1.2,
  targetRatio: 1.05,
  gainMin: 0.1,
  loadMin: 4_096,
};

/** Each exchange transfers the leadership of at most two partitions. */
const EXCHANGES_MAX = 16;

/** The busiest member hands `given` to `to`, and takes over `taken` from it. */
interface Exchange {
  readonly to: string;
  readonly given: number;
  readonly taken?: number;
}

/** Returns the map entry with better leaders, or undefined if they should stay. */
export function planLeaders(
  state: ControlState,
  samples: readonly LoadSample[],
  { startRatio, targetRatio, gainMin, loadMin }: BalanceThresholds,
): ControlEntry | undefined {
  const current = new Leaders(state);
  if (samples.some((sample) => sumOf(sample) <= loadMin || current.peakRatio(sample) < startRatio))
    return undefined;
  const totals = state.map.replicas.map((_, partition) => sumOf(samples.map((one) => one[partition] ?? 0)));
  const next = new Leaders(state);
  for (let count = 0; count < EXCHANGES_MAX && next.peakRatio(totals) > targetRatio; count++) {
    const hasImproved = next.relieveBusiest(totals);
    if (!hasImproved) break;
  }
  if (samples.some((sample) => next.peakRatio(sample) >= (1 - gainMin) * current.peakRatio(sample)))
    return undefined;
  const entry: ControlEntry = { kind: 'map', epoch: state.map.epoch + 1, replicas: next.replicas };
  return planOf(state, entry).changes.length === 0 ? entry : undefined;
}

class Leaders {
  /** The member id, by partition. */
  readonly #leaders: string[];

  constructor(private readonly state: ControlState) {
    this.#leaders = state.map.replicas.map(([leader = '']) => leader);
  }

  get replicas(): string[][] {
    return this.#leaders.map((leader, partition) => [
      leader,
      ...this.#votersOf(partition).filter((id) => id !== leader),
    ]);
  }

  /** The load of the busiest member, as a multiple of its share by weight. */
  peakRatio(sample: LoadSample): number {
    const weights = sumOf(Array.from(this.state.members.values(), ({ weight }) => weight));
    return (Math.max(...this.#loadsPerWeight(sample).values()) * weights) / sumOf(sample);
  }

  /** Makes the exchange that leaves the busier of its two members with the least load, if any helps. */
  relieveBusiest(sample: LoadSample): boolean {
    const loads = this.#loadsPerWeight(sample);
    const [from, peak] = [...loads].reduce((a, b) => (b[1] > a[1] ? b : a));
    let best: Exchange | undefined;
    let bestPeak = peak;
    for (const exchange of this.#exchangesOf(from)) {
      const { to, given, taken } = exchange;
      const shifted = (sample[given] as number) - (taken === undefined ? 0 : (sample[taken] as number));
      const received = (loads.get(to) ?? 0) + shifted / this.#weightOf(to);
      const pairPeak = Math.max(peak - shifted / this.#weightOf(from), received);
      if (pairPeak >= bestPeak) continue;
      best = exchange;
      bestPeak = pairPeak;
    }
    if (best === undefined) return false;
    this.#leaders[best.given] = best.to;
    if (best.taken !== undefined) this.#leaders[best.taken] = from;
    return true;
  }

  *#exchangesOf(from: string): Generator<Exchange> {
    const own = this.#ledBy(from);
    for (const to of this.state.members.keys()) {
      if (to === from) continue;
      const others = this.#ledBy(to);
      const hasCapacity = others.length < own.length && this.#weightOf(to) === this.#weightOf(from);
      const takeable = others.filter((partition) => this.#votersOf(partition).includes(from));
      for (const given of own.filter((partition) => this.#votersOf(partition).includes(to))) {
        if (hasCapacity) yield { to, given };
        for (const taken of takeable) yield { to, given, taken };
      }
    }
  }

  #loadsPerWeight(sample: LoadSample): Map<string, number> {
    const loads = new Map<string, number>();
    for (const [partition, id] of this.#leaders.entries())
      loads.set(id, (loads.get(id) ?? 0) + (sample[partition] as number) / this.#weightOf(id));
    return loads;
  }

  #ledBy(id: string): number[] {
    return [...this.#leaders.keys()].filter((partition) => this.#leaders[partition] === id);
  }

  #votersOf(partition: number): readonly string[] {
    return this.state.map.replicas[partition] ?? [];
  }

  #weightOf(id: string): number {
    return this.state.members.get(id)?.weight ?? 1;
  }
}

function sumOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0);
}
