/** What queries have in common. */
import { HostScope, PATTERNS_MAX } from '@ringwatch/access';
import type { HostPatterns } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { timeUnitFault, type Labels } from '@ringwatch/metrics';
import type { HostRecord, PartitionState } from '@ringwatch/partition';

/** @throws {Fault} `invalid_argument` for what is no time in Unix seconds. */
export function checkTime(seconds: number): void {
  const otherUnit = timeUnitFault(seconds);
  if (otherUnit !== undefined) throw otherUnit;
  if (Number.isFinite(seconds) && seconds >= 0) return;
  throw new Fault('invalid_argument', 'a time is not a finite number of Unix seconds', {
    reason: 'time_invalid',
  });
}

/** True when a host has all of `wanted`. */
export function hasLabels(labels: Labels, wanted: Labels): boolean {
  return Object.keys(wanted).every((name) => Object.hasOwn(labels, name) && labels[name] === wanted[name]);
}

/** The hosts that an answer is about. @throws {Fault} `invalid_argument` for too many patterns. */
export function askedScope(only: HostPatterns | undefined): HostScope {
  if (only === undefined) return HostScope.ALL;
  const { patterns } = only;
  if (patterns.length <= PATTERNS_MAX) return new HostScope(patterns);
  const detail = `${patterns.length} patterns of hosts, at most ${PATTERNS_MAX}`;
  throw new Fault('invalid_argument', detail, { reason: 'too_many_patterns' });
}

/** Those of a partition that are in `scope`. */
export function hostsIn({ hosts }: Pick<PartitionState, 'hosts'>, scope: HostScope): readonly HostRecord[] {
  const all = [...hosts.values()];
  return scope.isAll ? all : all.filter(({ hostId }) => scope.has(hostId));
}
