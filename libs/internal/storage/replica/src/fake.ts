/**
 * Test fakes of a replica's ports: a log that commits immediately, and a store that can fail or be replaced.
 */
import { packValues, schemaOf, type Report } from '@ringwatch/metrics';

export { DISCARDED_SAMPLES, FakeTarget, makeLocal, MemoryTarget } from './fake-target.ts';
export { PartitionBench } from './fake-partition.ts';
export { MemoryLog } from './log/memory-log.ts';

const schema = schemaOf(['load1']);

/** Creates a report with a single metric. */
export function loadReport(hostId: string, timestamp: number, load = 1): Report {
  return {
    hostId,
    timestamp,
    intervalMs: 1_000,
    labels: undefined,
    schema,
    values: packValues([load]),
    late: false,
  };
}
