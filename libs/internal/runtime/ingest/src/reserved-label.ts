/** Keeps foreign data from passing for the parts of a histogram. Tested by reserved-label.spec.ts. */
import { Fault } from '@ringwatch/kernel';
import { preview, type Schema } from '@ringwatch/metrics';
import { HostSamples, isPartKey, reservedLabelFault } from '@ringwatch/samples';
import type { Checked } from './request-writer.ts';
import type { SampleRefusals } from './sample-refusals.ts';

/** The first key with the label, or '' if there is none. Requests share the objects of their schemas. */
const partKeys = new WeakMap<Schema, string>();

/** Returns the samples without the label, and records the others in `refusals`. */
export function refuseParts(host: HostSamples, refusals: SampleRefusals): HostSamples | undefined {
  const kept = new HostSamples(host.hostId);
  for (const [i, key] of host.keys.entries()) {
    if (isPartKey(key)) refusals.add(host.hostId, 1, () => reservedKeyFault(key), i);
    else kept.add(key, host.timesMs[i] as number, host.values[i] as number, host.isStaleAt(i));
  }
  return kept.size > 0 ? kept : undefined;
}

/** Gives a fault to each valid report that has a series with the label. */
export function refuseReportsWithParts({ block, schemas, positions, outcomes }: Checked): void {
  const keys = schemas.map((schema) => (schema instanceof Fault ? '' : findPartKey(schema)));
  if (keys.every((key) => key === '')) return;
  for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
    const key = keys[block.schemaAt(at)] ?? '';
    if (key !== '') outcomes[positions?.[i] ?? i] ??= reservedKeyFault(key);
  }
}

function findPartKey(schema: Schema): string {
  let key = partKeys.get(schema);
  if (key === undefined) {
    key = schema.keys.find(isPartKey) ?? '';
    partKeys.set(schema, key);
  }
  return key;
}

function reservedKeyFault(key: string): Fault {
  const { code, detail, reason } = reservedLabelFault();
  return new Fault(code, `series ${preview(key, 300)}: ${detail}`, { reason });
}
