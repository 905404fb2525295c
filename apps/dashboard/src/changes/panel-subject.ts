import { useMemo } from 'preact/hooks';
import { chartedHosts } from '../alerts/charted-hosts.ts';
import type { PanelData } from '../dashboards/panels/panel-data.ts';
import { useChartSubject } from './chart-subjects.ts';

/** Offers the series of a dashboard's panel to "What changed?". @returns its handler of `pointerdown`. */
export function usePanelSubject(data: PanelData | undefined): () => void {
  const subject = useMemo(() => {
    const results = data?.results ?? [];
    const queries = results.map(({ query }) => query.expr);
    const labels = results.flatMap(({ series }) => series.map(({ metric }) => metric));
    return { queries, hosts: chartedHosts(labels, queries) };
  }, [data]);
  return useChartSubject(subject);
}
