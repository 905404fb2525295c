/** The legend of a time series: a list, or a sortable table of reduced values. */
import { reduceCells, sortedRows, type Panel } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { LinkMenu, useLinks } from '../links/links.tsx';
import { formatCell } from './cell-format.ts';
import { usePanelSort } from './panel-choices.ts';
import { REDUCER_TITLES } from './reducer-titles.ts';
import type { Line } from './series-chart.ts';
import { linkDataAt } from './series.ts';

type Sort = NonNullable<Panel['legendSort']>;

interface LegendProps {
  readonly panel: Panel;
  readonly lines: readonly Line[];
  /** The names of the drawn series. If it is empty, all series are drawn. */
  readonly selected: readonly string[];
  onSelect(names: readonly string[]): void;
}

function sortLines(lines: readonly Line[], { by, descending }: Sort): Line[] {
  const values = lines.map((line) => (by === 'name' ? line.name : reduceCells(line.values, by)));
  const rows = sortedRows({ name: by, type: by === 'name' ? 'text' : 'number', values }, descending);
  return rows.map((row) => lines[row] as Line);
}

export function Legend(props: LegendProps): JSX.Element {
  const { panel } = props;
  const [chosen, setSort] = usePanelSort();
  const reducers = panel.legend || [];
  const column = (['name', ...reducers] as const).find((by) => by === chosen?.by);
  const sort = column ? { by: column, descending: chosen?.descending } : panel.legendSort;
  const listed = props.lines.filter(({ style }) => !style.unlisted);
  const lines = sort ? sortLines(listed, sort) : listed;
  const entries = lines.map((line, index) => <LegendEntry key={index} {...props} line={line} />);
  if (reducers.length === 0) return <div class="panel-legend">{entries}</div>;
  const direction = sort?.descending ? 'descending' : 'ascending';
  const sortBy = (by: Sort['by']): void =>
    setSort({ by, descending: by === sort?.by ? !sort.descending : by !== 'name' });
  return (
    <div class="panel-legend">
      <table>
        <thead>
          <tr>
            {(['name', ...reducers] as const).map((by) => (
              <th key={by} scope="col" aria-sort={by === sort?.by ? direction : undefined}>
                <button type="button" onClick={() => sortBy(by)}>
                  {by === 'name' ? 'Series' : REDUCER_TITLES[by]}
                </button>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {lines.map((line, index) => (
            <tr key={index}>
              <th scope="row">{entries[index]}</th>
              {reducers.map((reducer) => (
                <td key={reducer}>{formatCell(reduceCells(line.values, reducer), line)}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function LegendEntry({ line, selected, onSelect }: LegendProps & { readonly line: Line }): JSX.Element {
  const { name, colour, style } = line;
  const expand = useLinks();
  const isSelected = selected.includes(name);
  const select = ({ ctrlKey, metaKey, shiftKey }: MouseEvent): void => {
    const others = selected.filter((other) => other !== name);
    if (ctrlKey || metaKey || shiftKey) onSelect(isSelected ? others : [...others, name]);
    else onSelect(isSelected && others.length === 0 ? [] : [name]);
  };
  return (
    <div class="legend-entry">
      <button
        type="button"
        title={`${name}\nHold Ctrl, ⌘ or Shift to select several series.`}
        aria-pressed={isSelected}
        onClick={select}
      >
        <i style={{ background: colour }} />
        <span>{name || 'Series'}</span>
      </button>
      {style.links && <LinkMenu owner={name} links={expand(style.links, linkDataAt(line))} />}
    </div>
  );
}
