/**
 * Interns the bytes of the label that determines a series' host. The cache has one entry per target, not per
 * series, so its size and hit rate do not depend on the number of active series.
 */
import { hostOfSeries } from '@ringwatch/samples';
import { isText, VALUE_FROM, VALUE_TO, type LabelSpans } from './label-spans.ts';

/** In the order in which `hostOfSeries` tries them. */
const HOST_LABELS = ['host_name', 'instance', 'host', 'job'];
const UNLABELLED_HOST = hostOfSeries(() => undefined);
/** The cache is direct-mapped: a collision replaces the entry. */
const SLOTS = 1 << 16;
const VALUE_BYTES_MAX = 128;

interface Entry {
  readonly label: string;
  /** The bytes of the label's value, as Latin-1. */
  readonly value: string;
  readonly hostId: string;
}

export class HostCache {
  readonly #entries = Array.from<Entry | undefined>({ length: SLOTS });

  /** @param labels valid and distinct. */
  hostOf(bytes: Buffer, labels: LabelSpans): string {
    const { spans } = labels;
    for (const label of HOST_LABELS) {
      const span = labels.find(bytes, label);
      if (span < 0) continue;
      const from = spans[span + VALUE_FROM] as number;
      const hostId = this.#intern(label, bytes, from, spans[span + VALUE_TO] as number);
      if (hostId !== '') return hostId;
    }
    return UNLABELLED_HOST;
  }

  /** @returns '' if the label does not name a host, such as an `instance` that has only a port. */
  #intern(label: string, bytes: Buffer, from: number, to: number): string {
    let hash = label.length;
    for (let i = from; i < to; i++) hash = Math.imul(hash ^ (bytes[i] as number), 0x01000193);
    const slot = (hash ^ (hash >>> 16)) & (SLOTS - 1);
    const entry = this.#entries[slot];
    if (entry?.label === label && isText(bytes, from, to, entry.value)) return entry.hostId;
    const hostId = hostOfLabel(label, bytes.toString('utf8', from, to));
    if (to - from <= VALUE_BYTES_MAX)
      this.#entries[slot] = { label, value: bytes.toString('latin1', from, to), hostId };
    return hostId;
  }
}

function hostOfLabel(label: string, value: string): string {
  let isDecisive = true;
  const hostId = hostOfSeries((name) => {
    // The rule reads `job` only if no other label names a host.
    if (name === 'job' && label !== 'job') isDecisive = false;
    return name === label ? value : undefined;
  });
  return isDecisive ? hostId : '';
}
