/** Prepares the gaps of a response for display. The gateway describes a gap as `range: cause: detail`. */
import { formatInstant } from '../format/instant.ts';

const SEPARATOR = ': ';
const ISO_TIME = /\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z/g;

/** Returns one text per cause. Each read reports an outage with its own range and its own driver error. */
export function mergeGaps(gaps: readonly string[]): string[] {
  const byCause = new Map<string, { first: string; ranges: Set<string> }>();
  for (const gap of gaps.map(withShownTimes)) {
    const [range = '', cause = gap] = gap.split(SEPARATOR);
    const group = byCause.get(cause) ?? { first: gap, ranges: new Set<string>() };
    group.ranges.add(range);
    byCause.set(cause, group);
  }
  return [...byCause.values()].map(({ first, ranges }) => {
    const others = ranges.size - 1;
    if (others === 0) return first;
    return `${first} (also in ${others} other ${others === 1 ? 'range' : 'ranges'})`;
  });
}

function withShownTimes(gap: string): string {
  return gap.replaceAll(ISO_TIME, (time) => formatInstant(Date.parse(time) / 1_000));
}
