import type { Reducer } from '@ringwatch/dashboards';

export const REDUCER_TITLES: Readonly<Record<Reducer, string>> = {
  lastNumber: 'Last',
  last: 'Last sample',
  first: 'First',
  min: 'Min',
  max: 'Max',
  mean: 'Mean',
  median: 'Median',
  sum: 'Total',
  count: 'Count',
  distinct: 'Distinct',
  range: 'Range',
  difference: 'Difference',
  increase: 'Increase',
};
