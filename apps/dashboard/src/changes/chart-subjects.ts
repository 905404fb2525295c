/** Tracks the charts of the page, so that "What changed?" knows which series the user is looking at. */
import { signal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';

export interface ChartSubject {
  readonly hosts: readonly string[];
  /** PromQL, with variables and macros expanded. */
  readonly queries: readonly string[];
}

/** The subjects of the mounted charts, by an object that identifies the chart. */
export const chartSubjects = signal<ReadonlyMap<object, ChartSubject>>(new Map());
/** The chart that the user last pressed. */
export const pressedChart = signal<object | undefined>(undefined);

/** @returns the chart's handler of `pointerdown`. */
export function useChartSubject(subject: ChartSubject): () => void {
  const chart = useRef({}).current;
  useEffect(() => {
    chartSubjects.value = new Map(chartSubjects.peek()).set(chart, subject);
  }, [JSON.stringify(subject)]);
  useEffect(() => () => removeChart(chart), []);
  return () => {
    pressedChart.value = chart;
  };
}

function removeChart(chart: object): void {
  const others = new Map(chartSubjects.peek());
  others.delete(chart);
  chartSubjects.value = others;
}
