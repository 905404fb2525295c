/**
 * Keeps a client with a host scope from replacing or evicting the metric metadata of other senders.
 *
 * 1. Such a client may add a description while the partition's table has capacity.
 * 2. It may change a description that it has added, until another sender repeats that description.
 *
 * The log does not record senders, so the ownership ends with the leader's process.
 */
import { METADATA_MAX, type PartitionState } from '@ringwatch/partition';
import type { SampleOutcome, SampleWrite } from '@ringwatch/replica';
import type { MetricMetadata } from '@ringwatch/samples';

type Table = Pick<PartitionState['metadata'], 'get' | 'size'>;

/** The only sender of each stored description. A change stores a new object, which has no owner. */
const owners = new WeakMap<MetricMetadata, string>();

/** Calls `submit` with the write, without the descriptions that its sender may not set. */
export async function submitOwnMetadata(
  table: Table,
  write: SampleWrite,
  isLimited: boolean,
  submit: (write: SampleWrite) => Promise<SampleOutcome>,
): Promise<SampleOutcome> {
  const { sender } = write;
  for (const given of write.metadata) {
    const stored = findEqual(table, given);
    if (stored !== undefined && owners.get(stored) !== sender) owners.delete(stored);
  }
  if (!isLimited) return submit(write);
  const added = write.metadata.filter(({ name }) => table.get(name) === undefined);
  const owned = write.metadata.filter(({ name }) => {
    const stored = table.get(name);
    return stored !== undefined && sender !== undefined && owners.get(stored) === sender;
  });
  const metadata = [...owned, ...added.slice(0, METADATA_MAX - table.size)];
  const outcome = await submit({ ...write, metadata });
  for (const given of metadata) {
    const stored = findEqual(table, given);
    if (stored !== undefined && sender !== undefined) owners.set(stored, sender);
  }
  return outcome;
}

function findEqual(table: Table, { name, type, help, unit }: MetricMetadata): MetricMetadata | undefined {
  const stored = table.get(name);
  return stored?.type === type && stored.help === help && stored.unit === unit ? stored : undefined;
}
