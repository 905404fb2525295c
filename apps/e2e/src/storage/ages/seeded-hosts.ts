/** Hosts that change their labels, lose programs, fall silent, retire, return and report late. */
import { randomBelow, type Random } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import type { Labels } from '@ringwatch/metrics';
import type { RangeMs } from '../../ageing/fleet-model.ts';
import { COMPLETE_KEY, FIRST, programKey, SECOND, type Arrival, type HostEvent } from './history.ts';

interface HostPlan {
  readonly hostId: string;
  readonly intervalMs: number;
  readonly jitterMs?: number;
  readonly omitsInterval?: true;
  /** It sends its labels only when they change. */
  readonly omitsLabels?: true;
  readonly episodes?: readonly RangeMs[];
  /** It retires once within each episode, and after it. */
  readonly retires?: true;
}

/** Reports at 3 s or faster get minute rollups. The first host's reports fall on the steps of queries. */
const HOSTS: readonly HostPlan[] = [
  { hostId: 'steady', intervalMs: 2_000 },
  { hostId: 'retiring', intervalMs: 2_500, jitterMs: 80, retires: true },
  { hostId: 'sparse', intervalMs: 15_000, jitterMs: 900, omitsLabels: true },
  { hostId: 'unstated', intervalMs: 5_000, omitsInterval: true },
  { hostId: 'slow', intervalMs: 70_000, jitterMs: 2_000 },
  { hostId: 'gone', intervalMs: 10_000, jitterMs: 40, episodes: [FIRST] },
  { hostId: 'new', intervalMs: 30_000, episodes: [SECOND], retires: true },
];

const LABEL_SETS: readonly Labels[] = [
  { env: 'staging', zone: 'a' },
  { env: 'production', zone: 'a' },
  { env: 'production', zone: 'b' },
  { env: 'test' },
];
const PROGRAMS = ['backup', 'java', 'nginx'];
/** Around three intervals, the delay of a series' end, and the lookback. */
const SILENCES_MS = [4_000, 8_000, 45_000, 58_000, 90_000, 240_000, 400_000];
const LATE_REPORTS = [1, 2, 5, 40];
/** The first and the last reports of an episode are undisturbed, so that an interval can be learned. */
const CALM_REPORTS = 5;

type Change = 'labels' | 'program' | 'failed source' | 'silence' | 'retirement' | Exclude<Arrival, 'in time'>;

export function createSeededHosts(seed: number): HostEvent[] {
  const random = new SeededRandom(seed);
  return HOSTS.flatMap((plan) => {
    const host = new SeededHost(plan, random);
    return (plan.episodes ?? [FIRST, SECOND]).flatMap((episode) => [...host.run(episode)]);
  });
}

export function pick<T>(random: Random, items: readonly T[]): T {
  return items[randomBelow(random, items.length)] as T;
}

class SeededHost {
  readonly #plan: HostPlan;
  readonly #random: Random;
  readonly #programs = new Set(PROGRAMS);
  #labels: Labels;
  #sentLabels: Labels | undefined;
  #reports = 0;
  #requests = 0;
  #failingReports = 0;
  #lateReports = 0;
  #lateArrival: Arrival = 'in time';

  constructor(plan: HostPlan, random: Random) {
    this.#plan = plan;
    this.#random = random;
    this.#labels = pick(random, LABEL_SETS);
  }

  *run(episode: RangeMs): Generator<HostEvent> {
    const { hostId, intervalMs, jitterMs = 0, retires } = this.#plan;
    const calmMs = CALM_REPORTS * intervalMs;
    const changes = this.#planChanges(episode, calmMs);
    this.#lateReports = 0;
    // A host may return with other labels.
    this.#labels = pick(this.#random, LABEL_SETS);
    let lastMs = episode.startMs;
    for (let dueMs = episode.startMs + intervalMs; dueMs < episode.endMs - jitterMs; dueMs += intervalMs) {
      while ((changes[0]?.atMs ?? Infinity) <= dueMs) {
        const { change } = changes.shift() as (typeof changes)[number];
        this.#apply(change);
        if (change !== 'silence' && change !== 'retirement') continue;
        const silenceMs = Math.ceil(pick(this.#random, SILENCES_MS) / intervalMs) * intervalMs;
        if (dueMs + silenceMs > episode.endMs - calmMs) continue;
        const timeMs = dueMs + randomBelow(this.#random, silenceMs);
        if (change === 'retirement') yield { kind: 'retirement', hostId, timeMs, arrival: 'in time' };
        dueMs += silenceMs;
      }
      if (dueMs > episode.endMs - calmMs) this.#lateReports = 0;
      lastMs = dueMs + randomBelow(this.#random, jitterMs + 1);
      yield this.#report(lastMs);
    }
    if (retires) yield { kind: 'retirement', hostId, timeMs: lastMs + 1, arrival: 'in time' };
  }

  /** Changes come in pairs at one time too, so that a late report may carry a change. */
  #planChanges({ startMs, endMs }: RangeMs, calmMs: number): { atMs: number; change: Change }[] {
    const late: Change[] = startMs === SECOND.startMs ? ['logged', 'flushed', 'sealed'] : ['logged'];
    const singles: Change[] = ['labels', 'labels', 'failed source', 'silence', 'silence'];
    const groups: Change[][] = [
      ...singles.map((change) => [change]),
      ...Array.from({ length: 5 }, (): Change[] => ['program']),
      ...late.map((change) => [change, pick<Change>(this.#random, ['labels', 'program', 'silence'])]),
      ['silence', pick<Change>(this.#random, ['labels', 'program'])],
      this.#plan.retires ? ['retirement'] : [],
    ];
    return groups
      .flatMap((group) => {
        const atMs = startMs + calmMs + randomBelow(this.#random, endMs - startMs - 2 * calmMs);
        return group.map((change) => ({ atMs, change }));
      })
      .sort((a, b) => a.atMs - b.atMs);
  }

  #apply(change: Change): void {
    switch (change) {
      case 'labels': {
        const others = LABEL_SETS.filter((labels) => labels !== this.#labels);
        this.#labels = pick(this.#random, others);
        return;
      }
      case 'program': {
        const program = pick(this.#random, PROGRAMS);
        if (!this.#programs.delete(program)) this.#programs.add(program);
        return;
      }
      case 'failed source':
        this.#failingReports = pick(this.#random, [1, 3, 10]);
        return;
      case 'silence':
      case 'retirement':
        // The counter restarts with its host.
        if (this.#random.next() < 0.5) this.#requests = 0;
        return;
      case 'logged':
      case 'flushed':
      case 'sealed':
        this.#lateReports = pick(this.#random, LATE_REPORTS);
        this.#lateArrival = change;
    }
  }

  #report(timeMs: number): HostEvent {
    const { hostId, intervalMs, omitsInterval, omitsLabels } = this.#plan;
    this.#reports++;
    this.#requests += randomBelow(this.#random, 20);
    const isFailing = this.#failingReports > 0;
    const metrics: Record<string, number> = {
      load1: randomBelow(this.#random, 100),
      requests_total: this.#requests,
      [COMPLETE_KEY]: isFailing ? 0 : 1,
    };
    for (const program of isFailing ? [] : this.#programs)
      metrics[programKey(program)] = 1_000 + randomBelow(this.#random, 1_000);
    // The first reports of such a host have no labels either.
    const hasLabels = !omitsLabels || (this.#reports > 2 && this.#labels !== this.#sentLabels);
    if (hasLabels) this.#sentLabels = this.#labels;
    const arrival = this.#lateReports > 0 ? this.#lateArrival : 'in time';
    this.#failingReports--;
    this.#lateReports--;
    return {
      kind: 'report',
      hostId,
      timeMs,
      intervalMs: omitsInterval ? undefined : intervalMs,
      labels: hasLabels ? this.#labels : undefined,
      metrics,
      arrival,
    };
  }
}
