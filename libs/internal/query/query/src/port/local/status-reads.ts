/** The read `partitions`, which returns the status of one replica of each partition. */
import type { MetricMetadata } from '@ringwatch/samples';
import type { AppliedRetention, SeriesDeletionRecord } from '@ringwatch/partition';
import type { PartitionStatus, StatusBatch, StatusRequest } from '../status-batch.ts';
import type { LocalRead } from './local-read.ts';

export async function* readStatuses(request: StatusRequest, read: LocalRead): AsyncGenerator<StatusBatch> {
  const statuses: PartitionStatus[] = [];
  for (const [partition, { state, hostRetention, flush }] of read.byPartition) {
    await read.pause();
    statuses.push({
      partition,
      ...read.hostingOf(partition),
      appliedIndex: state.appliedIndex,
      timeMs: state.timeMs,
      hosts: hostRetention.listedCount,
      logBytes: flush.retainedBytes,
      lostUntil: flush.lostUntil,
      deletions: request.needsDeletions === true ? state.deletions : undefined,
      ...(request.needsDeletions === true && { seriesDeletions: state.seriesDeletions.records }),
      ...(request.needsDeletions === true && { retentions: state.appliedRetentions.flatMap(toAuditRecord) }),
    });
  }
  const { metadataOf } = request;
  const metadata = metadataOf === undefined ? undefined : await distinctMetadata(metadataOf, read);
  yield { statuses, ...(metadata && { metadata }), gaps: read.gaps, stalenessMs: 0 };
}

function toAuditRecord({ id, by, timeMs, rules, isAutomatic }: AppliedRetention): SeriesDeletionRecord[] {
  const description = rules.map(({ hosts, historyMs }) => `${hosts}: ${historyMs} ms`).join(', ');
  return isAutomatic ? [] : [{ id, by, timeMs, description }];
}

async function distinctMetadata(name: string, { replicas, pause }: LocalRead): Promise<MetricMetadata[]> {
  const byName = new Map<string, MetricMetadata[]>();
  for (const { state } of replicas) {
    await pause();
    for (const one of name === '' ? state.metadata.values() : [state.metadata.get(name) ?? []].flat()) {
      const known = byName.get(one.name) ?? [];
      if (!known.some(({ type, help, unit }) => type === one.type && help === one.help && unit === one.unit))
        byName.set(one.name, [...known, one]);
    }
  }
  return [...byName.values()].flat();
}
