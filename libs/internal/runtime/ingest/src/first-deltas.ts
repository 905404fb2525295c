/**
 * Refuses a delta if another sender has written its series and timestamp. The store would keep only the first
 * value, and would mix the buckets of two histograms. A repeat with the same value is a retry, and passes.
 *
 * The leader sees all senders. Its record is not replicated, and holds only the recent deltas.
 */
import { Fault } from '@ringwatch/kernel';
import { preview } from '@ringwatch/metrics';
import type { SampleOutcome, SampleWrite } from '@ringwatch/replica';
import { copyCells, isDeltaKey, listHistograms, type CellRange, type HostSamples } from '@ringwatch/samples';
import { crc32 } from 'node:zlib';

/** The limit of each of the record's two generations. One holds about 40,000 series. */
const GENERATION_CHARS_MAX = 16_000_000;
/** They stand for the memory of a series besides its key, and of a sample. */
const SERIES_CHARS = 200;
const SAMPLE_CHARS = 40;

/** By series key and timestamp, the value or the checksum of a histogram. */
type Generation = Map<string, Map<number, number>>;

export class FirstDeltas {
  #current: Generation = new Map();
  #previous: Generation = new Map();
  #chars = 0;

  /** Calls `submit` with the write, without the deltas that conflict. */
  async submit(
    write: SampleWrite,
    submit: (write: SampleWrite) => Promise<SampleOutcome>,
  ): Promise<SampleOutcome> {
    const refusals: SampleOutcome['refusals'][number][] = [];
    let lost = 0;
    const hosts = write.hosts.flatMap((host) => {
      const { admitted, repeats, conflictKey } = this.#check(host, write.areHistograms === true);
      if (conflictKey === undefined) return host;
      const kept = copyCells(host, admitted);
      // A write with a conflict is no retry, so its values that equal the stored ones are lost too.
      lost += repeats;
      const count = host.size - kept.size + repeats;
      refusals.push({ hostId: host.hostId, count, fault: conflictFault(conflictKey) });
      return kept.size > 0 ? kept : [];
    });
    const outcome = await submit({ ...write, hosts });
    const accepted = Math.max(0, outcome.accepted - lost);
    return { ...outcome, accepted, refusals: [...outcome.refusals, ...refusals] };
  }

  #check(
    host: HostSamples,
    areHistograms: boolean,
  ): { admitted: CellRange[]; repeats: number; conflictKey: string | undefined } {
    const samples = areHistograms ? listHistograms(host) : host.keys.map((_, i) => ({ from: i, to: i + 1 }));
    let repeats = 0;
    let conflictKey: string | undefined;
    const admitted = samples.filter((cells) => {
      const last = cells.to - 1;
      const key = host.keys[last] as string;
      if (!isDeltaKey(key) || host.isStaleAt(last)) return true;
      const value = areHistograms ? checksumOf(host, cells) : (host.values[last] as number);
      const first = this.#record(key, host.timesMs[last] as number, value);
      if (first === undefined) return true;
      const isRepeat = Object.is(first, value);
      if (isRepeat) repeats++;
      else conflictKey ??= key;
      return isRepeat;
    });
    return { admitted, repeats, conflictKey };
  }

  /** Records a value, unless its timestamp has one. @returns that earlier value. */
  #record(key: string, timeMs: number, value: number): number | undefined {
    const first = this.#current.get(key)?.get(timeMs) ?? this.#previous.get(key)?.get(timeMs);
    if (first !== undefined) return first;
    if (this.#chars > GENERATION_CHARS_MAX) {
      this.#previous = this.#current;
      this.#current = new Map();
      this.#chars = 0;
    }
    const values = this.#current.getOrInsertComputed(key, () => new Map());
    this.#chars += SAMPLE_CHARS + (values.size === 0 ? key.length + SERIES_CHARS : 0);
    values.set(timeMs, value);
    return undefined;
  }
}

function checksumOf({ keys, values }: HostSamples, { from, to }: CellRange): number {
  const ofValues = crc32(Float64Array.from(values.slice(from, to)));
  return keys.slice(from, to).reduce((checksum, key) => crc32(key, checksum), ofValues);
}

function conflictFault(key: string): Fault {
  const detail =
    `cannot add a delta to the series ${preview(key, 300)}: another sender has written its timestamp; ` +
    'give each process its own service.instance.id (in OTEL_RESOURCE_ATTRIBUTES)';
  return new Fault('invalid_argument', detail, { reason: 'delta_conflict' });
}
