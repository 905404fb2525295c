import { copyCells, findCut } from './histograms/whole-samples.ts';
import type { MetricMetadata } from './metric-metadata.ts';
import type { HostSamples } from './sample-batch.ts';

export interface SamplePortion {
  readonly hosts: HostSamples[];
  readonly metadata: MetricMetadata[];
}

/**
 * A character needs up to three bytes, so a portion fits a log entry of 2 MiB and a gRPC message of 4 MiB. A
 * histogram sample may add as many characters, which only the message stores in full.
 */
const PORTION_CHARS_MAX = 512 * 1024;
/** An upper bound on the encoded size of a sample, a host or a description, without its text. */
const OVERHEAD = 24;

/** Splits samples and metadata, in order, into portions that each fit one message and one log entry. */
export function splitSamples(
  hosts: readonly HostSamples[],
  metadata: readonly MetricMetadata[],
): SamplePortion[] {
  const portions: SamplePortion[] = [];
  let chars = PORTION_CHARS_MAX;
  const portionWithRoom = (): SamplePortion => {
    if (chars >= PORTION_CHARS_MAX) {
      portions.push({ hosts: [], metadata: [] });
      chars = 0;
    }
    return portions.at(-1) as SamplePortion;
  };
  for (const item of metadata) {
    portionWithRoom().metadata.push(item);
    chars += OVERHEAD + item.name.length + item.type.length + item.help.length + item.unit.length;
  }
  for (const host of hosts) {
    for (let from = 0, to = 0; from < host.size; from = to) {
      const portion = portionWithRoom();
      chars += OVERHEAD + host.hostId.length;
      do {
        // Messages and log entries have the key of consecutive samples once.
        const key = host.keys[to] as string;
        chars += OVERHEAD + (to > from && key === host.keys[to - 1] ? 0 : key.length);
        to++;
      } while (to < host.size && chars < PORTION_CHARS_MAX);
      to = findCut(host, to);
      portion.hosts.push(to - from === host.size ? host : copyCells(host, [{ from, to }]));
    }
  }
  return portions;
}
