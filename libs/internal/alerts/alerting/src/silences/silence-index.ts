/** Finds the silences of alerts. The work is done in time slices, because its thread also serves writes. */
import { HostScope } from '@ringwatch/access';
import type { Silence } from '@ringwatch/cluster';
import { TimeSlices, type Clock } from '@ringwatch/kernel';
import { hostOf, ownLabelsOf } from '../rule-state.ts';
import type { AlertIdentity, AlertLabels, AlertNotice } from '../rule.ts';
import { withHostLabel } from './host-label.ts';
import { LabelFilter, labelOf, type LabelTest } from './label-filter.ts';

interface CompiledSilence {
  readonly silence: Silence;
  readonly filter: LabelFilter;
  readonly scope: HostScope;
  /** The matcher under which the silence is indexed. */
  readonly key: LabelTest;
}

/** The silences whose key tests one label. */
interface LabelIndex {
  readonly silences: CompiledSilence[];
  /** A cache of the silences whose key accepts a value. */
  readonly byValue: Map<string, readonly CompiledSilence[]>;
}

const CACHED_VALUES_MAX = 50_000;
/** A firing notice may still be delivered this long after the evaluation that resolves its alert. */
const RESOLUTION_DELAY_MS_MAX = 120_000;

export class SilenceIndex {
  readonly #compiled = new WeakMap<Silence, CompiledSilence>();
  #indexed:
    | { readonly source: readonly Silence[]; readonly byName: Promise<Map<string, LabelIndex>> }
    | undefined;

  /** @param source returns the same array until a silence changes. */
  constructor(
    private readonly source: () => readonly Silence[],
    private readonly clock: Clock,
    private readonly externalLabels: AlertLabels = {},
  ) {}

  /** Returns the alerts that an active silence covers. */
  findSilenced<A extends AlertIdentity>(alerts: readonly A[]): Promise<ReadonlySet<A>> {
    const nowMs = this.clock.nowMs();
    return this.#findCovered(alerts, () => [nowMs, nowMs]);
  }

  /**
   * Returns the notices that direct receivers must not get. A resolution is withheld only if the alert was
   * silenced for as long as it fired, so a receiver that got the alert from any leader learns of its end.
   * @param hasEnded whether the receiver knows that the earlier periods of a flapping alert have ended. If
   *   not, they count too.
   */
  findWithheld<A extends AlertNotice>(
    notices: readonly A[],
    hasEnded: (notice: A) => boolean,
  ): Promise<ReadonlySet<A>> {
    const nowMs = this.clock.nowMs();
    return this.#findCovered(notices, (notice) => {
      const { isResolved, startsAtMs, firstFiredAtMs = startsAtMs, endsAtMs } = notice;
      if (!isResolved) return [nowMs, nowMs];
      const fromMs = firstFiredAtMs < startsAtMs && !hasEnded(notice) ? firstFiredAtMs : startsAtMs;
      return [fromMs, Math.min(nowMs, endsAtMs + RESOLUTION_DELAY_MS_MAX)];
    });
  }

  async #findCovered<A extends AlertIdentity>(
    alerts: readonly A[],
    periodOf: (alert: A) => readonly [fromMs: number, toMs: number],
  ): Promise<ReadonlySet<A>> {
    const covered = new Set<A>();
    const source = this.source();
    const earliestMs = alerts.reduce((least, alert) => Math.min(least, periodOf(alert)[1]), Infinity);
    if (source.every(({ endsAtMs }) => endsAtMs <= earliestMs)) return covered;
    if (this.#indexed?.source !== source) this.#indexed = { source, byName: this.#buildIndex(source) };
    const byName = await this.#indexed.byName;
    const slices = new TimeSlices(this.clock);
    for (const alert of alerts) {
      const [fromMs, toMs] = periodOf(alert);
      const labels = withHostLabel({ ...alert, labels: { ...this.externalLabels, ...alert.labels } });
      const matching: Silence[] = [];
      for (const [name, index] of byName) {
        const value = labelOf(labels, name);
        const candidates = index.byValue.get(value) ?? (await findCandidates(index, value, slices));
        for (const candidate of candidates) {
          if (candidate.silence.endsAtMs <= fromMs) continue;
          const isMatch = isInScope(candidate, alert) && (await matchesRest(candidate, labels, slices));
          if (isMatch) matching.push(candidate.silence);
          await slices.pause();
        }
      }
      if (coversPeriod(matching, fromMs, toMs)) covered.add(alert);
      await slices.pause();
    }
    return covered;
  }

  async #buildIndex(silences: readonly Silence[]): Promise<Map<string, LabelIndex>> {
    const byName = new Map<string, LabelIndex>();
    const slices = new TimeSlices(this.clock);
    for (const silence of silences) {
      const compiled = this.#compiled.getOrInsertComputed(silence, () => compileSilence(silence));
      const index: LabelIndex = byName.get(compiled.key.name) ?? { silences: [], byValue: new Map() };
      index.silences.push(compiled);
      byName.set(compiled.key.name, index);
      await slices.pause();
    }
    return byName;
  }
}

function compileSilence(silence: Silence): CompiledSilence {
  const filter = new LabelFilter(silence.matchers);
  const { tests } = filter;
  const key =
    tests.find(({ name }) => name === 'instance') ?? tests.find(({ type }) => type === '=') ?? tests[0];
  return { silence, filter, scope: new HostScope(silence.hosts), key: key as LabelTest };
}

async function findCandidates(
  { silences, byValue }: LabelIndex,
  value: string,
  slices: TimeSlices,
): Promise<readonly CompiledSilence[]> {
  const candidates: CompiledSilence[] = [];
  for (const silence of silences) {
    if (silence.key.accepts(value)) candidates.push(silence);
    if (silence.key.isRegex) await slices.pause();
  }
  if (byValue.size >= CACHED_VALUES_MAX) byValue.clear();
  byValue.set(value, candidates);
  return candidates;
}

function coversPeriod(silences: readonly Silence[], fromMs: number, toMs: number): boolean {
  let untilMs = fromMs;
  for (const { startsAtMs, endsAtMs } of silences.toSorted((a, b) => a.startsAtMs - b.startsAtMs))
    if (startsAtMs <= untilMs) untilMs = Math.max(untilMs, endsAtMs);
  return untilMs > Math.max(fromMs, toMs);
}

/** Tests the matchers other than the key. */
async function matchesRest(
  { filter, key }: CompiledSilence,
  labels: AlertLabels,
  slices: TimeSlices,
): Promise<boolean> {
  for (const test of filter.tests) {
    if (test === key) continue;
    if (!test.accepts(labelOf(labels, test.name))) return false;
    if (test.isRegex) await slices.pause();
  }
  return true;
}

function isInScope({ filter, scope }: CompiledSilence, alert: AlertIdentity): boolean {
  if (scope.isAll) return true;
  // A match on a label that the author cannot read would reveal its value.
  if (filter.tests.some(({ name }) => alert.queried?.labels.includes(name))) return false;
  const hostId = hostOf({ ...alert, labels: ownLabelsOf(alert) });
  return hostId !== undefined && scope.has(hostId);
}
