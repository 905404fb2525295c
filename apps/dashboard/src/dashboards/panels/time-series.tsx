import { reduceCells, type Reducer } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { shownText } from '../../shell/shown-name.ts';
import { palette } from '../../theme.ts';
import { formatCell } from './cell-format.ts';
import { markColour } from './colours.ts';
import { HoverPlot, type TooltipLine } from './hover-plot.tsx';
import { earlierPointsOf, earlierTextsAt } from './panel-comparison.ts';
import { REDUCER_TITLES } from './reducer-titles.ts';
import { chartOf, type Line } from './series-chart.ts';
import type { ChartProps, Series } from './series.ts';

const LINES_MAX = 100;
/** A panel of this width has room for a table legend beside its plot. */
const WIDE_COLUMNS = 16;

export function TimeSeries({ panel, series, span, steps, earlier, hosts }: ChartProps): JSX.Element {
  const [showsAll, setShowsAll] = useState(false);
  const [chosen, setChosen] = useState<string>();
  const lines = useMemo(
    () => linesOf(showsAll ? series : highest(series)),
    [series, showsAll, palette.value],
  );
  const isolated = lines.some(({ name }) => name === chosen) ? chosen : undefined;
  const drawn = lines.filter(({ name }) => isolated === undefined || name === isolated);
  const chart = useMemo(() => chartOf(drawn, series, steps), [lines, isolated]);
  const points = useMemo(
    () => ({ ...chart.points, earlier: earlier && earlierPointsOf(drawn, earlier) }),
    [chart, earlier],
  );
  const linesAt = (step: number): TooltipLine[] => {
    const earlierText = earlierTextsAt(earlier, points.times[step] ?? 0);
    return drawn
      .filter(({ column }) => typeof column[step] === 'number')
      .sort((a, b) => Number(b.column[step]) - Number(a.column[step]))
      .map((line) => ({
        name: line.name,
        colour: line.colour,
        value: Number(line.column[step]),
        text: formatCell(line.column[step] ?? null, line) + earlierText(line),
      }));
  };
  return (
    <>
      <div class={panel.legend && panel.w >= WIDE_COLUMNS ? 'series-chart side-legend' : 'series-chart'}>
        <HoverPlot shape={{ ...chart.shape, hosts }} points={points} span={span} linesAt={linesAt} />
        {panel.legend !== false && (
          <Legend lines={lines} reducers={panel.legend ?? []} isolated={isolated} onIsolate={setChosen} />
        )}
      </div>
      {lines.length < series.length && (
        <button type="button" class="quiet" onClick={() => setShowsAll(true)}>
          The highest {lines.length} of {series.length} series are drawn. Draw all
        </button>
      )}
    </>
  );
}

function linesOf(series: readonly Series[]): Line[] {
  return series.map((each, index) => ({
    ...each,
    name: shownText(each.name),
    colour: markColour(each.style.colour, index),
  }));
}

function highest(series: readonly Series[]): readonly Series[] {
  if (series.length <= LINES_MAX) return series;
  const peaks = series.map((each) => ({
    each,
    peak: Math.max(...each.column.map((value) => Math.abs(value ?? 0))),
  }));
  const kept = new Set(
    peaks
      .sort((a, b) => b.peak - a.peak)
      .slice(0, LINES_MAX)
      .map(({ each }) => each),
  );
  return series.filter((each) => kept.has(each));
}

interface LegendProps {
  readonly lines: readonly Line[];
  readonly reducers: readonly Reducer[];
  /** The name of the only series that is drawn. */
  readonly isolated: string | undefined;
  onIsolate(name: string | undefined): void;
}

function Legend({ lines, reducers, isolated, onIsolate }: LegendProps): JSX.Element {
  const buttons = lines.map(({ name, colour }, index) => (
    <button
      key={index}
      type="button"
      title={name}
      aria-pressed={name === isolated}
      onClick={() => onIsolate(name === isolated ? undefined : name)}
    >
      <i style={{ background: colour }} />
      <span>{name || 'Series'}</span>
    </button>
  ));
  if (reducers.length === 0) return <div class="panel-legend">{buttons}</div>;
  return (
    <div class="panel-legend">
      <table>
        <thead>
          <tr>
            <th scope="col">Series</th>
            {reducers.map((reducer) => (
              <th key={reducer} scope="col">
                {REDUCER_TITLES[reducer]}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {lines.map((line, index) => (
            <tr key={index}>
              <th scope="row">{buttons[index]}</th>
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
