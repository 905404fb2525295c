/** Joins the parts of one series, as `mergeSeries` does. Hot path. */
import { inTimeOrder } from '@ringwatch/samples';
import type { Samples } from '@ringwatch/series-index';

interface JoinedTimes {
  readonly parts: readonly Float64Array[];
  readonly timestamps: Float64Array;
  readonly isAscending: boolean;
}

/** The series of a host, and the panels of a dashboard, usually have the same timestamps. */
let previous: JoinedTimes | undefined;

export class JoinedSamples {
  readonly #values: Float64Array;
  readonly #times: Float64Array[] = [];
  #stale: Uint8Array | undefined;
  #length = 0;

  constructor(private readonly capacity: number) {
    this.#values = uninitialized(capacity);
  }

  /** The caller may then reuse the array of values, but not the timestamps. */
  append({ timestamps, values, stale }: Samples): void {
    if (values.length === 0) return;
    const at = this.#length;
    this.#times.push(timestamps);
    this.#values.set(values, at);
    this.#length += values.length;
    if (stale === undefined) return;
    this.#stale ??= new Uint8Array(this.capacity);
    this.#stale.set(stale, at);
  }

  finish(): Samples | undefined {
    const length = this.#length;
    if (length === 0) return undefined;
    if (previous === undefined || !areEqual(previous.parts, this.#times))
      previous = join(this.#times, length);
    const samples = {
      timestamps: previous.timestamps,
      values: this.#values.subarray(0, length),
      stale: this.#stale?.subarray(0, length),
    };
    return previous.isAscending ? samples : inTimeOrder({ ...samples, key: '' });
  }
}

function join(parts: readonly Float64Array[], length: number): JoinedTimes {
  const timestamps = uninitialized(length);
  let isAscending = true;
  let at = 0;
  for (const part of parts) {
    if (at > 0 && (part[0] as number) <= (timestamps[at - 1] as number)) isAscending = false;
    timestamps.set(part, at);
    at += part.length;
  }
  return { parts, timestamps, isAscending };
}

function areEqual(a: readonly Float64Array[], b: readonly Float64Array[]): boolean {
  return a.length === b.length && a.every((part, i) => hasSameTimes(part, b[i] as Float64Array));
}

function hasSameTimes(a: Float64Array, b: Float64Array): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

function uninitialized(cells: number): Float64Array {
  return new Float64Array(Buffer.allocUnsafeSlow(8 * cells).buffer);
}
