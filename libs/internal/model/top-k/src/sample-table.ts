import { Kernel } from './kernel.ts';
import { Table, type Layout } from './table.ts';

/** A table of one decoded series. NaN is an ordinary value. */
export class SampleTable extends Table {
  /** @param timesMs strictly ascending, one for each sample. */
  constructor(
    private timesMs: Float64Array,
    private samples: Float64Array,
  ) {
    super();
  }

  /** Holds another series. With the same array of timestamps, the kernel keeps its plan of the steps. */
  replace(timesMs: Float64Array, samples: Float64Array): void {
    const kernel = timesMs === this.timesMs ? this.loadedKernel : undefined;
    this.timesMs = timesMs;
    this.samples = samples;
    if (kernel === undefined) this.unload();
    else kernel.doubles.set(samples, kernel.heap / 8 + samples.length);
  }

  protected load(): Layout {
    const rows = this.samples.length;
    const kernel = Kernel.acquire(this, 16 * rows);
    kernel.doubles.set(this.timesMs, kernel.heap / 8);
    kernel.doubles.set(this.samples, kernel.heap / 8 + rows);
    return { kernel, rows, stride: rows, scratch: 0 };
  }
}
