import { Kernel } from './kernel.ts';
import { Table, type Layout } from './table.ts';

/** A table of one decoded series. NaN is an ordinary value. */
export class SampleTable extends Table {
  /** @param timesMs strictly ascending, one for each sample. */
  constructor(
    private readonly timesMs: Float64Array,
    private readonly samples: Float64Array,
  ) {
    super();
  }

  protected load(): Layout {
    const rows = this.samples.length;
    const kernel = Kernel.acquire(this, 16 * rows);
    kernel.doubles.set(this.timesMs, kernel.heap / 8);
    kernel.doubles.set(this.samples, kernel.heap / 8 + rows);
    return { kernel, rows, stride: rows, scratch: 0 };
  }
}
