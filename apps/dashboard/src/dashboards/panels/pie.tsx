import { appearanceOf, boundsOf, type Reading } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { shownText } from '../../shell/shown-name.ts';
import { LinkedValue, useLinks } from '../links/links.tsx';
import { formatCell, formatNumber } from './cell-format.ts';
import { markColour } from './colours.ts';
import { Arc } from './readings.tsx';

const SLICES_MAX = 50;

/** A negative or missing value has no slice. */
function sizeOf({ value }: Reading): number {
  return Number.isFinite(value) ? Math.max(0, Number(value)) : 0;
}

function totalOf(readings: readonly Reading[]): number {
  return readings.reduce((sum, reading) => sum + sizeOf(reading), 0);
}

export function Pie({ readings }: { readonly readings: readonly Reading[] }): JSX.Element {
  const total = totalOf(readings) || 1;
  const expand = useLinks();
  const extremes = [Math.max(...readings.map(sizeOf))];
  const chooseColour = ({ value, field: { style } }: Reading): string | undefined =>
    style.colourScale?.length ? appearanceOf(value, style, boundsOf(style, extremes)).colour : style.colour;
  const slices = readings.map((reading, index) => ({
    ...reading,
    colour: markColour(chooseColour(reading), index),
    links: reading.field.style.links,
  }));
  slices.sort((a, b) => sizeOf(b) - sizeOf(a));
  const rest = slices.splice(SLICES_MAX);
  if (rest[0])
    slices.push({
      ...rest[0],
      name: `${rest.length} others`,
      value: totalOf(rest),
      colour: markColour('grey'),
      links: undefined,
    });
  const turnBefore = (index: number): number => totalOf(slices.slice(0, index)) / total;
  return (
    <div class="pie">
      <svg viewBox="-50 -50 100 100" aria-hidden="true">
        <Arc from={0} to={1} radius={36} width={23} colour="var(--no-value)" />
        {slices.map(({ colour }, index) => (
          <Arc
            key={index}
            from={turnBefore(index)}
            to={turnBefore(index + 1)}
            radius={36}
            width={24}
            colour={colour}
          />
        ))}
      </svg>
      <ul tabIndex={0}>
        {slices.map((slice, index) => (
          <li key={index}>
            <i style={{ background: slice.colour }} />
            <span title={shownText(slice.name)}>
              <LinkedValue links={expand(slice.links, slice)}>{shownText(slice.name)}</LinkedValue>
            </span>
            <data value={String(slice.value)}>{formatCell(slice.value, slice.field)}</data>
            <small>{formatNumber(sizeOf(slice) / total, { unit: 'percentunit', decimals: 0 })}</small>
          </li>
        ))}
      </ul>
    </div>
  );
}
