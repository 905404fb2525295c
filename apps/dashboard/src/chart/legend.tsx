import type { JSX } from 'preact';
import { formatValue } from '../format/units.ts';
import { shownName } from '../shell/shown-name.ts';
import { palette } from '../theme.ts';
import { colourOf, isDashed } from './chart-options.ts';
import type { ChartShape } from './chart-shape.ts';

const SWATCH = 'M2 0h6l2 2v6l-2 2H2L0 8V2z';
const DASHED_SWATCH = 'M0 1h4v8H0zM6 1h4v8H6z';

type Values = readonly (number | null | undefined)[];

export interface LegendProps {
  readonly shape: ChartShape;
  /** One value per series. */
  readonly values: Values;
  /** The values of the compared period. */
  readonly earlier: Values | undefined;
  readonly digits: number;
}

/** Lists the highest value first, and the series without a value last. */
export function Legend({ shape, values, earlier, digits }: LegendProps): JSX.Element {
  const rankOf = (index: number): number => values[index] ?? -Number.MAX_VALUE;
  const entries = [...shape.series.entries()].sort(([a], [b]) => rankOf(b) - rankOf(a));
  return (
    <ul class="legend">
      {entries.map(([i, { label, colour }]) => (
        <li key={`${i} ${label}`}>
          <svg class="swatch" viewBox="0 0 10 10" aria-hidden="true">
            <path
              d={isDashed(shape, colour) ? DASHED_SWATCH : SWATCH}
              fill={colourOf(palette.value, colour)}
            />
          </svg>
          <span class="label" title={shownName(label)}>
            {shownName(label)}
          </span>
          <data value={String(values[i] ?? '')}>{formatValue(values[i], shape.unit, digits)}</data>
          {earlier && <span class="muted earlier">was {formatValue(earlier[i], shape.unit, digits)}</span>}
        </li>
      ))}
    </ul>
  );
}
