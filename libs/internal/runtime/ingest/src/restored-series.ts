/**
 * Returns restored results of rules to their reporting hosts. A backup has only the labels of a series, from
 * which decoders assign it like an imported series. Tested by series-claims.spec.ts.
 */
import { labelLookupOf, ownerOfSeries, SampleBatch } from '@ringwatch/samples';
import type { KnownMachines } from './known-machines.ts';

/** A restore sends reports before samples, so the reporting hosts are known. */
export async function assignRestoredSeries(
  batch: SampleBatch,
  machines: KnownMachines,
): Promise<SampleBatch> {
  const reporters = new Map<string, string>();
  for (const { hostId, keys } of batch.hosts) {
    for (const key of new Set(keys)) {
      const label = labelLookupOf(key);
      const isAggregate = label('job') === undefined && label('host_name') === undefined;
      const owner = ownerOfSeries(label, isAggregate ? true : undefined);
      if (owner !== hostId) reporters.set(key, owner);
    }
  }
  const known = await machines.filter(new Set(reporters.values()));
  if (known.size === 0) return batch;
  const assigned = new SampleBatch();
  for (const host of batch.hosts) {
    for (const [i, key] of host.keys.entries()) {
      const reporter = reporters.get(key);
      const owner = reporter !== undefined && known.has(reporter) ? reporter : host.hostId;
      assigned.of(owner).add(key, host.timesMs[i] as number, host.values[i] as number, host.isStaleAt(i));
    }
  }
  return assigned;
}
