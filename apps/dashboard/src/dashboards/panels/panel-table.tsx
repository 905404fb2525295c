import {
  appearanceOf,
  boundsOf,
  findField,
  rowsOf,
  sortedRows,
  type Bounds,
  type Frame,
  type Panel,
  type StyledField,
  type StyledFrame,
} from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { shownText } from '../../shell/shown-name.ts';
import { LinkedValue, useLinks } from '../links/links.tsx';
import { formatCell } from './cell-format.ts';
import { fillStyle, textColour } from './colours.ts';
import { Bar, shareOf } from './readings.tsx';
import { usePanelSort } from './panel-choices.ts';

const PAGE_ROWS = 100;
const COLUMNS_MAX = 100;

export function PanelTable({
  panel,
  frame,
  source,
}: {
  readonly panel: Panel;
  readonly frame: StyledFrame;
  /** The frame before styling. A data link may refer to its hidden columns. */
  readonly source: Frame;
}): JSX.Element {
  const [chosen, setSort] = usePanelSort();
  const sort = chosen ? { field: chosen.by, descending: chosen.descending } : panel.sort;
  const [shown, setShown] = useState(PAGE_ROWS);
  const sorted = sort && findField(frame, sort.field);
  const rows = sorted ? sortedRows(sorted, sort.descending) : rowsOf(frame);
  const columns = frame
    .slice(0, COLUMNS_MAX)
    .map((field) => ({ field, bounds: boundsOf(field.style, field.values) }));
  const linked = [...source, ...frame];
  const direction = sort?.descending ? 'descending' : 'ascending';
  const sortBy = (field: StyledField): void =>
    setSort({ by: field.name, descending: field === sorted ? !sort?.descending : field.type !== 'text' });
  return (
    <div class="panel-rows">
      {frame.length > COLUMNS_MAX && (
        <p class="muted">
          The first {COLUMNS_MAX} of {frame.length} columns are shown.
        </p>
      )}
      <table>
        <thead>
          <tr>
            {columns.map(({ field }, index) => (
              <th
                key={index}
                scope="col"
                data-type={field.type}
                aria-sort={field === sorted ? direction : undefined}
              >
                <button type="button" onClick={() => sortBy(field)}>
                  {shownText(field.name).trim() || 'Column'}
                </button>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, shown).map((row) => (
            <tr key={row}>
              {columns.map((column, index) => (
                <TableCell key={index} {...column} frame={linked} row={row} />
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > shown && (
        <button type="button" class="quiet" onClick={() => setShown(shown + PAGE_ROWS)}>
          {shown} of {rows.length} rows are shown. Show more
        </button>
      )}
    </div>
  );
}

function TableCell({
  field,
  bounds,
  frame,
  row,
}: {
  readonly field: StyledField;
  readonly bounds: Bounds;
  readonly frame: Frame;
  readonly row: number;
}): JSX.Element {
  const value = field.values[row] ?? null;
  const { cell } = field.style;
  const { colour } = appearanceOf(value, field.style, bounds);
  const expand = useLinks();
  const valueText = formatCell(value, field);
  const links = value === null ? [] : expand(field.style.links, { field, frame, row, value, valueText });
  const style =
    cell === 'background' ? fillStyle(colour) : { color: cell === 'colour' ? textColour(colour) : undefined };
  return (
    <td data-type={field.type} style={style}>
      <LinkedValue links={links}>{valueText}</LinkedValue>
      {cell === 'bar' && <Bar share={shareOf(value, bounds)} colour={colour} />}
    </td>
  );
}
