/**
 * Classifies series for fleet-wide sums. Results are cached by key, because they are needed for every series
 * of every host each second.
 */
import { IDLE_MODES, LOOPBACK_DEVICES } from '@ringwatch/host-measures';
import { parseSeriesKey } from '@ringwatch/metrics';

export interface SeriesTraits {
  /** True for idle CPU time. */
  readonly idle: boolean;
  /** True for loopback traffic. */
  readonly loopback: boolean;
}

const KEYS_MAX = 10_000;
const known = new Map<string, SeriesTraits>();

/** Returns the traits of a series from its parsed labels. */
export function traitsOf(labels: Readonly<Record<string, string>>): SeriesTraits {
  return {
    idle: IDLE_MODES.includes(labels['mode'] ?? ''),
    loopback: LOOPBACK_DEVICES.includes(labels['device'] ?? ''),
  };
}

/** The traits of a series by its key. */
export function traitsOfKey(key: string): SeriesTraits {
  const remembered = known.get(key);
  if (remembered !== undefined) return remembered;
  if (known.size >= KEYS_MAX) known.clear();
  const traits = traitsOf(Object.fromEntries(parseSeriesKey(key).labels));
  known.set(key, traits);
  return traits;
}
