export { rank } from './rank.ts';
export { readPart, type ChunkSlice, type PartRows } from './block-part.ts';
export { Condenser, type Condensed } from './condenser.ts';
export { ChunkTable, type ChunkRun, type RowRun } from './chunk-table.ts';
export {
  GROUP_FUNCTIONS,
  RANGE_FUNCTIONS,
  STEPS_MAX,
  type GroupFunction,
  type RangeFunction,
  type RangeSpec,
} from './operations.ts';
export { pointText } from './point-text.ts';
export { SampleTable } from './sample-table.ts';
export type { Progress, Table } from './table.ts';
export { Totals } from './totals.ts';
export { allocateCells } from './allocate-cells.ts';
