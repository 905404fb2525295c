import { appearanceOf, boundsOf, reduceCells } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { shownText } from '../../shell/shown-name.ts';
import { palette } from '../../theme.ts';
import { formatCell } from './cell-format.ts';
import { markColour } from './colours.ts';
import { HoverPlot, type TooltipLine } from './hover-plot.tsx';
import { Legend } from './legend.tsx';
import { earlierPointsOf, earlierTextsAt } from './panel-comparison.ts';
import { chartOf, type Line } from './series-chart.ts';
import { findExtremes, type ChartProps, type Series } from './series.ts';
import { useViewFlag, useViewOption } from '../../shell/use-view-option.ts';
import { usePanelParameter } from './panel-choices.ts';

const LINES_MAX = 100;
/** A panel of this width has room for a table legend beside its plot. */
const WIDE_COLUMNS = 16;

export function TimeSeries({ panel, series: given, span, steps, earlier, hosts }: ChartProps): JSX.Element {
  const series = useMemo(() => withUsableScales(given), [given]);
  const [showsAll, setShowsAll] = useViewFlag(usePanelParameter('all'));
  const [chosen, setChosen] = useViewOption(usePanelParameter('series'));
  const lines = useMemo(
    () => linesOf(showsAll ? series : highest(series)),
    [series, showsAll, palette.value],
  );
  const selected = chosen.filter((name) => lines.some((line) => line.name === name));
  const drawn = lines.filter(({ name }) => selected.length === 0 || selected.includes(name));
  const chart = useMemo(() => chartOf(drawn, series, steps), [lines, chosen]);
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
        series: line,
      }));
  };
  return (
    <>
      <div class={panel.legend && panel.w >= WIDE_COLUMNS ? 'series-chart side-legend' : 'series-chart'}>
        <HoverPlot shape={{ ...chart.shape, hosts }} points={points} span={span} linesAt={linesAt} />
        {panel.legend !== false && (
          <Legend panel={panel} lines={lines} selected={selected} onSelect={setChosen} />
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

/** A logarithmic axis has no place for a mirrored series, and is empty without a positive value. */
function withUsableScales(series: readonly Series[]): readonly Series[] {
  const hasPositive = series.some(
    ({ style, column }) => style.log && column.some((value) => Number(value) > 0),
  );
  const correction = hasPositive ? { mirrored: false } : { log: false };
  return series.map((each) => (each.style.log ? { ...each, style: { ...each.style, ...correction } } : each));
}

function linesOf(series: readonly Series[]): Line[] {
  const extremes = findExtremes(series.filter(({ style }) => style.colourScale?.length));
  const chooseColour = ({ style, values }: Series): string | undefined => {
    if (!style.colourScale?.length) return style.colour;
    return appearanceOf(reduceCells(values, 'lastNumber'), style, boundsOf(style, extremes)).colour;
  };
  return series.map((each, index) => ({
    ...each,
    name: shownText(each.name),
    colour: markColour(chooseColour(each), index),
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
