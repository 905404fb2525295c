/** Describes the gaps of a result in the warnings of a Prometheus response. */
import type { Missing } from '@ringwatch/replica';

/** The end of an unbounded range, in Unix seconds. */
export const END_OF_TIME = 2 ** 40;
const ROLLUP_REMEDY =
  'older data has only hourly rollups, for selectors, rate, increase and simple _over_time functions';
const PARTITION = /\bpartition (\d+)/;

/** Gaps that differ only in their partition are one warning, because a lost quorum affects all partitions. */
export function describeGaps(gaps: readonly Missing[]): string[] {
  const groups = new Map<string, Missing[]>();
  for (const gap of gaps) {
    const key = PARTITION.test(gap.why) ? gap.why.replace(PARTITION, '') : String(groups.size);
    groups.getOrInsert(key, []).push(gap);
  }
  return Array.from(groups.values(), (group) => describeGap(mergeGaps(group)));
}

function mergeGaps(group: readonly Missing[]): Missing {
  const first = group[0] as Missing;
  const [, ...others] = new Set(group.map(({ why }) => PARTITION.exec(why)?.[1]));
  const likewise = `; likewise ${others.length === 1 ? 'partition' : 'partitions'} ${others.join(', ')}`;
  return {
    ...first,
    from: Math.min(...group.map(({ from = 0 }) => from)),
    to: Math.max(...group.map(({ to = END_OF_TIME }) => to)),
    why: others.length === 0 ? first.why : first.why + likewise,
  };
}

function describeGap({ from = 0, to = END_OF_TIME, why, cause }: Missing): string {
  const iso = (seconds: number): string => new Date(seconds * 1_000).toISOString();
  const since = from > 0 && from < END_OF_TIME ? ` from ${iso(from)}` : '';
  const until = to > 0 && to < END_OF_TIME ? ` until ${iso(to)}` : '';
  const remedy = cause === 'expired' ? `; ${ROLLUP_REMEDY}` : '';
  return `partial response: data${since}${until} may be missing: ${why}${remedy}`;
}
