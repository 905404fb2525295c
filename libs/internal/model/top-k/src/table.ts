/**
 * Series that share their timestamps, and the range functions over them.
 *
 * The kernel's memory holds one table at a time. A table loads itself again when another table has displaced
 * it, so callers may pause between calls, and tables need no cleanup.
 */
import { assert } from '@ringwatch/kernel';
import type { Kernel } from './kernel.ts';
import {
  GROUP_FUNCTIONS,
  RANGE_FUNCTIONS,
  STEPS_MAX,
  type GroupFunction,
  type RangeSpec,
} from './operations.ts';
import type { Totals } from './totals.ts';

/** One call visits about this many samples, plus four times the table's rows. */
const WORK_PER_CALL = 100_000;
/** A loop copies this many cells faster than `set` does. */
const LOOP_CELLS_MAX = 16;

/** Where a loaded table is. Its timestamps start at `kernel.heap`, and each column is `stride` cells long. */
export interface Layout {
  readonly kernel: Kernel;
  readonly rows: number;
  readonly stride: number;
  /** The address of 2 × `rows` free cells if NaN means absent, or 0 if NaN is a value. */
  readonly scratch: number;
  /** The address of the counts of a condensed series. */
  readonly counts?: number;
}

/** The progress of a range function over one column. Start with `{ step: 0, hasValue: false }`. */
export interface Progress {
  /** The next step. The column is done when this equals the number of steps. */
  step: number;
  /** True if any step so far has a value. */
  hasValue: boolean;
}

export abstract class Table {
  #layout: Layout | undefined;
  #spec: RangeSpec | undefined;

  get rows(): number {
    return (this.#layout ?? this.layout()).rows;
  }

  /** Computes the next steps of a range function, and writes them to `result`. */
  apply(
    column: number,
    spec: RangeSpec,
    result: { readonly values: Float64Array; readonly present: Uint8Array },
    progress: Progress,
  ): void {
    const first = progress.step;
    const { doubles, bytes, valuesCell, presentByte } = this.#evaluate(column, spec, -1, progress);
    for (let step = first; step < progress.step; step++) {
      result.values[step] = doubles[valuesCell + step] as number;
      result.present[step] = bytes[presentByte + step] as number;
    }
  }

  /** Computes the next steps of a range function, and adds them to the totals of a group. */
  fold(
    column: number,
    spec: RangeSpec,
    reduction: GroupFunction,
    { cells }: Totals,
    progress: Progress,
  ): void {
    const totals = this.layout().kernel.totalsOf(cells.length);
    copyCells(cells, totals);
    this.#evaluate(column, spec, GROUP_FUNCTIONS.indexOf(reduction), progress);
    copyCells(totals, cells);
  }

  /** A copy of the timestamps. */
  timestamps(): Float64Array {
    return this.values(-1);
  }

  /** A copy of a column. */
  values(column: number): Float64Array {
    return this.borrowValues(column).slice();
  }

  /** A column in the kernel's memory, which is valid until the next use of a kernel. */
  borrowValues(column: number): Float64Array {
    const { kernel, rows, stride } = this.layout();
    const at = kernel.heap / 8 + (column + 1) * stride;
    return kernel.doubles.subarray(at, at + rows);
  }

  /** Acquires the kernel and fills its heap. */
  protected abstract load(): Layout;

  /** Undefined unless the kernel's memory holds this table. */
  protected get loadedKernel(): Kernel | undefined {
    return this.#layout?.kernel.owner === this ? this.#layout.kernel : undefined;
  }

  protected unload(): void {
    this.#layout = undefined;
  }

  protected layout(): Layout {
    if (this.#layout?.kernel.owner !== this) {
      this.#layout = this.load();
      this.#spec = undefined;
    }
    return this.#layout;
  }

  #evaluate(column: number, spec: RangeSpec, reduction: number, progress: Progress): Kernel {
    const { kernel, rows, stride, scratch, counts = 0 } = this.layout();
    const { call, heap } = kernel;
    if (this.#spec !== spec) {
      assert(spec.steps <= STEPS_MAX, 'the kernels got too many steps');
      call.setWindow(
        RANGE_FUNCTIONS.indexOf(spec.function),
        spec.steps,
        spec.startMs,
        spec.stepMs,
        spec.rangeMs,
      );
      this.#spec = spec;
    }
    const values = heap + (column + 1) * stride * 8;
    const outcome = call.evaluate(
      heap,
      values,
      counts,
      rows,
      scratch,
      reduction,
      progress.step,
      WORK_PER_CALL + 4 * rows,
    );
    progress.step = outcome >> 1;
    progress.hasValue ||= (outcome & 1) === 1;
    return kernel;
  }
}

function copyCells(from: Float64Array, to: Float64Array): void {
  if (from.length > LOOP_CELLS_MAX) to.set(from);
  else for (let i = 0; i < from.length; i++) to[i] = from[i] as number;
}
