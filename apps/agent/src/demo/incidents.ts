/**
 * The faults of a demo. Each is a function of the time since the demo's start, so the history leads up to the
 * live values. No fault changes after the start, so a restarted demo continues where it stopped.
 */

export type Resource = 'cpu' | 'memory' | 'network' | 'space';

interface Incident {
  readonly hostNumber: number;
  readonly resource: Resource;
  /** A utilization from 0 to 1, or bytes per second. */
  readonly peak: number;
  /** The times are minutes before the demo's start. */
  readonly beganMinutesAgo: number;
  readonly peakedMinutesAgo: number;
  readonly endedMinutesAgo?: number;
}

const INCIDENTS: readonly Incident[] = [
  { hostNumber: 6, resource: 'cpu', peak: 1, beganMinutesAgo: 41, peakedMinutesAgo: 40 },
  { hostNumber: 7, resource: 'space', peak: 0.97, beganMinutesAgo: 720, peakedMinutesAgo: 15 },
  { hostNumber: 8, resource: 'memory', peak: 0.96, beganMinutesAgo: 300, peakedMinutesAgo: 10 },
  {
    hostNumber: 9,
    resource: 'network',
    peak: 1.1e8,
    beganMinutesAgo: 180,
    peakedMinutesAgo: 178,
    endedMinutesAgo: 150,
  },
];

/** A small part of the normal value remains, so that the peak is not a flat line. */
const PEAK_WEIGHT = 0.97;

/** Returns a host's value at `seconds` after the demo's start, given its value without an incident. */
export function withIncident(
  hostNumber: number,
  resource: Resource,
  seconds: number,
  normal: number,
): number {
  const incident = INCIDENTS.find((each) => each.hostNumber === hostNumber && each.resource === resource);
  if (incident === undefined) return normal;
  const { peak, beganMinutesAgo, peakedMinutesAgo, endedMinutesAgo = -Infinity } = incident;
  const minutesAgo = -seconds / 60;
  if (minutesAgo > beganMinutesAgo || minutesAgo < endedMinutesAgo) return normal;
  const progress = Math.min(1, (beganMinutesAgo - minutesAgo) / (beganMinutesAgo - peakedMinutesAgo));
  return normal + (peak - normal) * progress * PEAK_WEIGHT;
}
