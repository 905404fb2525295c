/** Rows that a scan copies from the log or from a store without chunks, narrowed to the selected columns. */
import type { Block, Schema } from '@ringwatch/metrics';

/**
 * Where a row came from. If several rows have one timestamp, the lowest rank wins: the log's accepted report,
 * then the store's, and last a late report that the store has not seen yet.
 */
export const RowRank = { log: 0, store: 1, storeLate: 2, logLate: 3 } as const;
export type RowRank = (typeof RowRank)[keyof typeof RowRank];

/** Consecutive rows of one host with the same schema and rank, in no particular time order. */
export interface RowRun {
  readonly schema: Schema;
  readonly rank: RowRank;
  readonly columns: readonly number[];
  /** For each row: the timestamp, the interval in milliseconds, and the value of each selected column. */
  readonly cells: number[];
}

const views = new WeakMap<Buffer, DataView>();

/** A `DataView` reads a double several times faster than a `Buffer`, and a block serves many rows. */
function viewOf(bytes: Buffer): DataView {
  let view = views.get(bytes);
  if (view === undefined)
    views.set(bytes, (view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)));
  return view;
}

export class RowRuns {
  readonly runs: RowRun[] = [];
  readonly width: number;

  /** @param expected the schema that most rows will have. */
  constructor(
    private readonly columnsOf: (schema: Schema) => readonly number[],
    expected?: Schema,
  ) {
    this.width = 2 + (expected === undefined ? 0 : columnsOf(expected).length);
  }

  addRecord(block: Block, at: number, schemas: readonly Schema[], rank: RowRank): void {
    const schema = schemas[block.schemaAt(at)] as Schema;
    this.add(schema, rank, block.timestampAt(at), block.intervalMsAt(at), block.bytes, block.valuesAt(at));
  }

  /** Hot path. The row's values start at offset `at` of `values`. */
  add(
    schema: Schema,
    rank: RowRank,
    timestamp: number,
    intervalMs: number,
    values: Buffer,
    at: number,
  ): void {
    let run = this.runs.at(-1);
    if (run?.schema.hash !== schema.hash || run.rank !== rank) {
      run = { schema, rank, columns: this.columnsOf(schema), cells: [] };
      this.runs.push(run);
    }
    const { cells, columns } = run;
    cells.push(timestamp, intervalMs);
    const view = viewOf(values);
    for (const column of columns) cells.push(view.getFloat64(at + column * 8, true));
  }
}
