import { useEffect, useMemo, useRef } from 'preact/hooks';
import { secondsOfRange, type HostRoute } from '../route.ts';
import { newestData, stoppedData, type ChartData } from './chart-data.ts';

export interface HostCharts {
  /** The data being drawn. It stays until the requested data has loaded, so that charts do not go blank. */
  readonly shown: ChartData;
  /** The data that the URL requests. */
  readonly asked: ChartData;
}

/** The data that the charts of a host's page show, loaded while mounted. */
export function useChartData({ hostId, range, frozen }: HostRoute): HostCharts {
  const newest = useMemo(() => newestData(hostId, secondsOfRange(range)), [hostId, range]);
  useEffect(newest.start, [newest]);
  const stopped = useMemo(
    () => frozen && stoppedData(hostId, frozen, newest.live),
    [newest, frozen?.start, frozen?.end],
  );
  useEffect(() => stopped?.start(), [stopped]);
  const asked = stopped ?? newest;
  const shown = useRef(asked);
  const { state } = asked.past.value;
  const { newest: point } = asked.reader.window;
  if (state === 'ready' || (state === 'failed' && point !== undefined)) shown.current = asked;
  return { shown: shown.current, asked };
}
