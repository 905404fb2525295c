/** The geometry and colours of the partition ring. Partitions are evenly spaced, clockwise from the top. */
import type { ClusterPartition } from '@ringwatch/contracts';
import type { BrokerRow } from './broker-rows.ts';

/** The number of series colours in the theme. */
export const COLOURS_MAX = 12;
export const OUTER_RADIUS = 150;
const LEADER_WIDTH = 30;
/** The width that the bands of the other voters share. */
const FOLLOWERS_WIDTH = 36;
const FOLLOWER_BANDS_MIN = 2;
const BAND_GAP = 2;
/** The gap between partitions at the outer edge, and its limit as a fraction of a partition. */
const SECTOR_GAP = 2;
const SECTOR_GAP_FRACTION = 0.15;

/** Returns a broker's colour, or undefined if there are too many brokers to tell colours apart. */
export function colourOf(rows: readonly BrokerRow[], id: string): string | undefined {
  const index = rows.findIndex((row) => row.id === id);
  return rows.length > COLOURS_MAX || index < 0 ? undefined : `var(--series-${index + 1})`;
}

/** Returns an SVG path with the sectors of each broker, by id. The id '' has the missing leaders. */
export function sectorsByBroker(partitions: readonly ClusterPartition[]): ReadonlyMap<string, string> {
  const bands = partitions.map(({ leader = '', replicas }) => [
    leader,
    ...replicas.filter((id) => id !== leader),
  ]);
  const followers = bands.reduce((most, { length }) => Math.max(most, length - 1), FOLLOWER_BANDS_MIN);
  const width = FOLLOWERS_WIDTH / followers;
  const paths = new Map<string, string>();
  for (const [partition, ids] of bands.entries()) {
    for (const [band, id] of ids.entries()) {
      const outer = band === 0 ? OUTER_RADIUS : OUTER_RADIUS - LEADER_WIDTH - (band - 1) * width;
      const inner = outer - (band === 0 ? LEADER_WIDTH : width) + BAND_GAP;
      paths.set(id, (paths.get(id) ?? '') + sector(partition, partitions.length, inner, outer));
    }
  }
  return paths;
}

/** Returns the SVG path of a partition's sector between two radii. */
export function sector(partition: number, count: number, inner: number, outer: number): string {
  const gap = Math.min((SECTOR_GAP * count) / (2 * Math.PI * OUTER_RADIUS), SECTOR_GAP_FRACTION) / 2;
  const [from, to] = [(partition + gap) / count, (partition + 1 - gap) / count];
  const at = (turns: number, radius: number): string => pointAt(turns, radius).join(' ');
  const large = Number(count === 1);
  const outerArc = `A${outer} ${outer} 0 ${large} 1 ${at(to, outer)}`;
  const innerArc = `A${inner} ${inner} 0 ${large} 0 ${at(from, inner)}`;
  return `M${at(from, outer)}${outerArc}L${at(to, inner)}${innerArc}Z`;
}

/** Returns `[x, y]` relative to the centre. `turns` is the fraction of the circle. */
export function pointAt(turns: number, radius: number): readonly [number, number] {
  const round = (value: number): number => Math.round(value * 100) / 100;
  const angle = 2 * Math.PI * turns;
  return [round(radius * Math.sin(angle)), round(-radius * Math.cos(angle))];
}
