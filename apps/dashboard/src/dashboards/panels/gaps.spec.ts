import type { Style } from '@ringwatch/dashboards';
import { expect, test } from 'vitest';
import type { Column } from '../../chart/columns.ts';
import { fillGaps } from './gaps.ts';

const COLUMN = [null, 1, null, 3, null];

test.each<[Style, Column]>([
  [{}, COLUMN],
  [{ gaps: 'zero' }, [0, 1, 0, 3, 0]],
  [{ gaps: 'connect' }, [null, 1, 2, 3, null]],
  [{ gaps: 'connect', draw: 'steps' }, [null, 1, 1, 3, null]],
  [{ gaps: 'connect', draw: 'bars' }, COLUMN],
])('the style %j draws %j', (style, drawn) => {
  expect(fillGaps(COLUMN, style)).toEqual(drawn);
});
