import type { JSX } from 'preact';
import { route } from '../route.ts';
import type { ChartPoints } from './chart-shape.ts';

/** Explains the dotted lines of a comparison, or their absence. */
export function ComparisonNote({
  earlier,
}: {
  readonly earlier: ChartPoints | undefined;
}): JSX.Element | null {
  const { compare } = route.value;
  if (earlier === undefined || compare === undefined) return null;
  const hasValues = earlier.columns.some((column) => column.some((value) => value !== null));
  return (
    <p class="muted comparison-note">
      {hasValues ? 'Dotted:' : 'No data'} {compare} earlier
    </p>
  );
}
