import { Kernel } from './kernel.ts';
import { Table, type Layout } from './table.ts';

/** A table of one decoded or condensed series. NaN is an ordinary value. */
export class SampleTable extends Table {
  #counts: Float64Array | undefined;

  /** @param timesMs strictly ascending, one for each sample. */
  constructor(
    private timesMs: Float64Array,
    private samples: Float64Array,
  ) {
    super();
  }

  /**
   * Holds another series. With the same array of timestamps, the kernel keeps its plan of the steps.
   * @param counts see `Condensed`.
   */
  replace(timesMs: Float64Array, samples: Float64Array, counts?: Float64Array): void {
    const kernel = timesMs === this.timesMs && counts === this.#counts ? this.loadedKernel : undefined;
    this.timesMs = timesMs;
    this.samples = samples;
    this.#counts = counts;
    if (kernel === undefined) this.unload();
    else kernel.doubles.set(samples, kernel.heap / 8 + samples.length);
  }

  protected load(): Layout {
    const rows = this.samples.length;
    const kernel = Kernel.acquire(this, (this.#counts === undefined ? 16 : 24) * rows);
    kernel.doubles.set(this.timesMs, kernel.heap / 8);
    kernel.doubles.set(this.samples, kernel.heap / 8 + rows);
    if (this.#counts === undefined) return { kernel, rows, stride: rows, scratch: 0 };
    kernel.doubles.set(this.#counts, kernel.heap / 8 + 2 * rows);
    return { kernel, rows, stride: rows, scratch: 0, counts: kernel.heap + 16 * rows };
  }
}
