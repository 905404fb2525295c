/** Writes the samples of log entries to a target, as one column per series. */
import type { TimeSlices } from '@ringwatch/kernel';
import { dataIndexOf, type HostRecord } from '@ringwatch/partition';
import type { HostSeries } from '@ringwatch/samples';
import { gatherUndeleted, type LoggedGroup } from '../deletion/mask-log.ts';
import { gone, type RetainedEntry } from '../log/retained-log.ts';
import { acceptedGroups } from '../log/sample-index.ts';
import type { TargetWrite } from '../ports.ts';
import type { FlusherOptions } from './flusher-options.ts';

/**
 * Samples of hosts that have been deleted since are skipped: their series numbers are gone, and the target
 * receives the deletion anyway.
 * @throws {Fault} `out_of_range` if the entries are trimmed before they are decoded; or the target's fault.
 */
export async function flushSamples(
  entries: readonly RetainedEntry[],
  { samples, target, logger, state: deletions }: FlusherOptions,
  write: TargetWrite,
  slices: TimeSlices,
): Promise<void> {
  const first = entries.find(({ entry }) => entry.kind === 'samples');
  if (first === undefined || samples === undefined || target.samples === undefined) return;
  const { state, takes } = samples;
  const byHost = new Map<HostRecord, LoggedGroup[]>();
  for (const entry of entries) {
    for (const group of acceptedGroups(entry)) {
      const host = state.hosts.get(group.hostId);
      if (host === undefined || host.sinceIndex > entry.index) continue;
      if (!takes(host.hostId, entry.index)) continue;
      const groups = byHost.get(host);
      const logged = { group, dataIndex: dataIndexOf(entry) };
      if (groups === undefined) byHost.set(host, [logged]);
      else groups.push(logged);
    }
    await slices.pause();
  }
  const hosts: HostSeries[] = [];
  for (const [host, groups] of byHost) {
    if (first.index < state.firstIndex) throw gone(first.index);
    const table = state.series.tableOf(host);
    const series = table === undefined ? [] : gatherUndeleted(deletions, host, { table, groups });
    if (series.length > 0) hosts.push({ hostId: host.hostId, series });
    await slices.pause();
  }
  if (hosts.length === 0) return;
  const { conflicts } = await target.samples.write(hosts, write);
  for (const [host, groups] of byHost)
    samples.onWritten?.(
      host,
      groups.reduce((oldestMs, { group }) => Math.min(oldestMs, group.firstMs), Infinity),
    );
  if (conflicts > 0)
    logger.warn({ count: conflicts }, 'the store kept its earlier values for samples with equal timestamps');
}
