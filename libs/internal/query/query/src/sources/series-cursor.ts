/** Compares series in the order of a stream of batches. */
import { compareCodeUnits } from '../model/scan-order.ts';
import type { SeriesCursor } from '../port/sealed-batch.ts';
import type { SourceContext } from './source-context.ts';

/** Every series follows an undefined cursor. */
export function followsCursor(
  context: SourceContext,
  series: SeriesCursor,
  cursor: SeriesCursor | undefined,
): boolean {
  if (cursor === undefined) return true;
  const order =
    context.partitionOf(series.hostId) - context.partitionOf(cursor.hostId) ||
    compareCodeUnits(series.hostId, cursor.hostId) ||
    compareCodeUnits(series.origin, cursor.origin) ||
    compareCodeUnits(series.key, cursor.key);
  return order > 0;
}
