/** A table that the kernels decode from one host's chunks and log rows. NaN means absent. */
import type { Fault } from '@ringwatch/kernel';
import { chunkFault } from './chunk-faults.ts';
import { Kernel } from './kernel.ts';
import { sortRows } from './sort-rows.ts';
import { Table, type Layout } from './table.ts';

/** Consecutive chunks of one schema. */
export interface ChunkRun {
  readonly bytes: Uint8Array;
  readonly sizes: readonly number[];
  /** The sum of the row counts in the chunks' headers. */
  readonly rows: number;
  /** The number of columns of the schema. */
  readonly width: number;
  /** For each column of the table: its column in the chunks, or -1. */
  readonly sources: readonly number[];
  /** Only rows with start <= timestamp < end count, unless they have expired at `now`. Unix seconds. */
  readonly start: number;
  readonly end: number;
  readonly now: number;
  /** True if another table has verified the checksums of these bytes. */
  readonly isVerified?: boolean;
}

/** Decoded rows of `width` cells each. A row's first cell is its timestamp in Unix seconds. */
export interface RowRun {
  readonly cells: Float64Array;
  readonly rows: number;
  readonly width: number;
  /** For each column of the table: its position in a row, or -1. */
  readonly sources: readonly number[];
}

export class ChunkTable extends Table {
  #faults: Fault[] = [];
  #isAscending = true;

  /** @param unit of the table's timestamps. The range functions need `ms`, which rounds them. */
  constructor(
    private readonly runs: readonly (ChunkRun | RowRun)[],
    private readonly columns: number,
    private readonly unit: 'ms' | 's' = 'ms',
  ) {
    super();
  }

  /**
   * Decodes the table. A corrupt chunk adds a fault and no rows. The range functions require `isAscending`:
   * it is false if two rows share a timestamp, because the table cannot choose between them.
   */
  decode(): { readonly faults: readonly Fault[]; readonly isAscending: boolean } {
    this.layout();
    return { faults: this.#faults, isAscending: this.#isAscending };
  }

  /** A copy of the timestamps and all columns, each as long as the runs have rows. */
  cells(): Float64Array {
    const { kernel, stride } = this.layout();
    return kernel.doubles.slice(kernel.heap / 8, kernel.heap / 8 + (this.columns + 1) * stride);
  }

  protected load(): Layout {
    const { runs, columns } = this;
    let [stride, inputBytes] = [0, 0];
    for (const run of runs) {
      stride += run.rows;
      inputBytes = Math.max(inputBytes, ('bytes' in run ? run.bytes : run.cells).byteLength);
    }
    // The heap holds the table, the sources of a run, and the run. The scratch space reuses the last two.
    const [tableBytes, sourceBytes] = [(columns + 1) * stride * 8, columns * 8];
    const kernel = Kernel.acquire(this, tableBytes + Math.max(sourceBytes + inputBytes, 16 * stride));
    const { call, heap } = kernel;
    const sources = heap + tableBytes;
    const input = sources + sourceBytes;
    let rows = 0;
    this.#faults = [];
    for (const run of runs) {
      kernel.integers.set(run.sources, sources / 4);
      if ('cells' in run) {
        kernel.doubles.set(run.cells, input / 8);
        call.addRows(input, run.rows, run.width, sources, columns, heap, stride, rows);
        rows += run.rows;
        continue;
      }
      const { width, start, end, now, isVerified = false } = run;
      const limits = [start, end, now, Number(isVerified)];
      kernel.bytes.set(run.bytes, input);
      let at = input;
      for (const size of run.sizes) {
        const added = call.addChunk(at, size, width, sources, columns, heap, stride, rows, ...limits);
        if (added >= 0) rows += added;
        else this.#faults.push(chunkFault(-added, kernel.bytes[at]));
        at += size;
      }
    }
    const layout = { kernel, rows, stride, scratch: sources };
    this.#isAscending =
      call.finishTimes(heap, rows, Number(this.unit === 'ms')) === 1 || sortRows(layout, columns);
    return layout;
  }
}
