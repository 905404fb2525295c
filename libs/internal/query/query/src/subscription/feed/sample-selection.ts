/** Compiles the filter of a subscription to samples. */
import { HostScope, PATTERNS_MAX } from '@ringwatch/access';
import type { SampleFilter } from '@ringwatch/contracts';
import { Fault, TokenBucket, type Clock } from '@ringwatch/kernel';
import { compileFilter, encodeFrame, parseClientFrame, PATTERN_LENGTH_MAX } from '@ringwatch/live';
import { parseSeriesKey, queriedSeriesKey } from '@ringwatch/metrics';
import type { SampleSelection } from '@ringwatch/replica';
import { isPartKey, PART_LABEL, PART_LABEL_PROBLEM } from '@ringwatch/samples';

/** The time per second that a broker spends on selecting samples, for all subscriptions and relays. */
const BUDGET_MS_PER_SECOND = 250;
const BUDGET_BURST_MS = 10;

/** A process has one clock, and therefore one budget. */
const budgets = new WeakMap<Clock, TokenBucket>();

/** @throws {Fault} `invalid_argument` if the filter exceeds a limit of the live protocol, or names parts. */
export function compileSelection(wire: SampleFilter, clock: Clock): SampleSelection {
  const hosts = { ids: wire.hostIds, globs: wire.hostGlobs, labels: wire.labels };
  const metrics = { names: wire.metricNames, globs: wire.metricGlobs, series: wire.seriesKeys };
  parseClientFrame(encodeFrame({ type: 'subscribe', id: 'check', hosts, metrics }));
  if (PART_LABEL in wire.labels || wire.seriesKeys.map(queriedSeriesKey).some(isPartKey))
    throw new Fault('invalid_argument', PART_LABEL_PROBLEM);
  const filter = compileFilter({ hosts, metrics });
  const scope = compileScope(wire.scope);
  const hasLabels = Object.keys(wire.labels).length > 0;
  const budget =
    budgets.get(clock) ?? new TokenBucket(BUDGET_MS_PER_SECOND, clock.monotonicMs(), BUDGET_BURST_MS);
  budgets.set(clock, budget);
  return {
    budget,
    matchesHost: (hostId) => scope.has(hostId) && filter.matchesId(hostId),
    matchesSeries: (key, hostLabels) => {
      if (!filter.matchesSeries(key) || isPartKey(key)) return false;
      // A host that only an exporter describes has no labels, so the labels of the series count too.
      return (
        !hasLabels ||
        filter.matchesLabels({ ...hostLabels, ...Object.fromEntries(parseSeriesKey(key).labels) })
      );
    },
  };
}

function compileScope(globs: readonly string[]): HostScope {
  const areShort = globs.every(({ length }) => length <= PATTERN_LENGTH_MAX);
  if (globs.length > 0 && globs.length <= PATTERNS_MAX && areShort) return new HostScope(globs);
  const remedy = `give 1 to ${PATTERNS_MAX} globs of at most ${PATTERN_LENGTH_MAX} characters, or "*"`;
  throw new Fault('invalid_argument', `cannot subscribe with a scope of ${globs.length} globs; ${remedy}`);
}
