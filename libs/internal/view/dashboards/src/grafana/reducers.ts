import type { Reducer } from '../vocabulary.ts';
import { lookUp, Unsupported } from './json.ts';

/** `name` is the title of the column that Grafana creates. */
const CALCULATIONS: Readonly<Record<string, { reducer: Reducer; name: string }>> = {
  lastNotNull: { reducer: 'lastNumber', name: 'Last *' },
  current: { reducer: 'lastNumber', name: 'Current' },
  last: { reducer: 'last', name: 'Last' },
  firstNotNull: { reducer: 'first', name: 'First *' },
  first: { reducer: 'first', name: 'First' },
  min: { reducer: 'min', name: 'Min' },
  max: { reducer: 'max', name: 'Max' },
  mean: { reducer: 'mean', name: 'Mean' },
  avg: { reducer: 'mean', name: 'Avg' },
  median: { reducer: 'median', name: 'Median' },
  sum: { reducer: 'sum', name: 'Total' },
  total: { reducer: 'sum', name: 'Total' },
  count: { reducer: 'count', name: 'Count' },
  distinctCount: { reducer: 'distinct', name: 'Distinct Count' },
  range: { reducer: 'range', name: 'Range' },
  diff: { reducer: 'difference', name: 'Difference' },
  delta: { reducer: 'increase', name: 'Delta' },
};

export function findReducer(id: unknown): Reducer | undefined {
  return lookUp(CALCULATIONS, id)?.reducer;
}

/** A legend names its sort column by the title. */
export function findReducerByTitle(title: unknown): Reducer | undefined {
  return Object.values(CALCULATIONS).find(({ name }) => name === title)?.reducer;
}

/** @throws {Unsupported} */
export function convertCalculation(id: string): { reducer: Reducer; name: string } {
  const found = lookUp(CALCULATIONS, id);
  if (found === undefined) throw new Unsupported(`the calculation "${id}" is not supported`);
  return found;
}
