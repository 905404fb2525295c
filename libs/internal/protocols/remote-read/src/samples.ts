/** Samples, and the bits with which Prometheus represents their values. */
import type { SampleSeries } from '@ringwatch/samples';

export type Samples = Omit<SampleSeries, 'key'>;

/** The two words of the NaN that is a staleness marker. */
export const STALE_HIGH = 0x7ff0_0000;
export const STALE_LOW = 2;

/** Writes the value of a row in little-endian order. A JavaScript number may not keep the bits of a NaN. */
export function writeValue(view: DataView, at: number, { values, stale }: Samples, row: number): void {
  if (stale?.[row] === 1) {
    view.setInt32(at, STALE_LOW, true);
    view.setInt32(at + 4, STALE_HIGH, true);
    return;
  }
  const value = values[row] as number;
  view.setFloat64(at, Number.isNaN(value) ? Number.NaN : value, true);
}

/** Yields views of up to `size` consecutive samples. */
export function* splitSamples({ timestamps, values, stale }: Samples, size: number): Generator<Samples> {
  for (let from = 0; from < values.length; from += size) {
    yield {
      timestamps: timestamps.subarray(from, from + size),
      values: values.subarray(from, from + size),
      stale: stale?.subarray(from, from + size),
    };
  }
}
