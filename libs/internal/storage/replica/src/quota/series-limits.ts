/** The limits on the active series of a partition, and the messages about them. */
import type { Limits } from '@ringwatch/metrics';

export type SeriesLimits = Required<Pick<Limits, 'seriesPerHostMax' | 'seriesPerPartitionMax'>>;

/** The total length of a partition's active keys. */
export const KEYS_LENGTH_MAX = 512 * 2 ** 20;
const QUOTED_LENGTH_MAX = 200;

/** The start of the message about a refused series. */
export function cannotAdd(hostId: string, key: string): string {
  return `cannot add series ${key.slice(0, QUOTED_LENGTH_MAX)} of host ${JSON.stringify(hostId)}`;
}

/** The cause and the remedy of a refusal by a limit. */
export function explainLimit(excess: keyof SeriesLimits | 'keys', limits: SeriesLimits): string {
  if (excess === 'keys')
    return `the keys of its partition's active series exceed ${KEYS_LENGTH_MAX / 2 ** 20} MiB; drop labels`;
  const owner = excess === 'seriesPerHostMax' ? 'the host' : 'its partition';
  return (
    `${owner} has reached the limit of ${limits[excess]} active series; ` +
    `drop series at the sender or raise limits.${excess}`
  );
}
