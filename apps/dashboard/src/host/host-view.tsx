/** Loads the data of one host, and selects its page. */
import type { JSX } from 'preact';
import type { HostRoute } from '../route.ts';
import { lazyPart, LoadFailure } from '../shell/lazy-view.tsx';
import { shownName } from '../shell/shown-name.ts';
import { lazyHook } from '../shell/use-lazy.ts';
import { Waiting } from '../shell/waiting.tsx';
import { MissingHost } from './missing-host.tsx';
import { useChartData } from './use-chart-data.ts';
import { useKnownHost } from './use-known-host.ts';

const SampleHostView = lazyPart(async () => (await import('../samples/sample-host-view.tsx')).SampleHostView);
/** The code of the charts loads together with the first reports, so that the fleet's first paint omits it. */
const useHostCharts = lazyHook(async () => (await import('./host-charts.tsx')).HostCharts);

export function HostView({ route }: { route: HostRoute }): JSX.Element {
  const HostCharts = useHostCharts();
  const data = useChartData(route);
  const { reader, live, past } = data.shown;
  // oxlint-disable-next-line typescript/no-meaningless-void-operator -- the read subscribes to the signal
  void live.changed.value; // Read so that the first point replaces the waiting page.
  const known = useKnownHost(route.hostId, live.newest !== undefined);
  if (live.newest === undefined && known === 'missing') return <MissingHost hostId={route.hostId} />;
  const sampled = known !== 'missing' && known?.source !== undefined ? known : undefined;
  if (live.newest === undefined && sampled) return <SampleHostView route={route} host={sampled} />;
  if (HostCharts === 'failed') return <LoadFailure title={shownName(route.hostId)} />;
  const empty = reader.window.newest === undefined && past.value.state === 'loading';
  if (HostCharts === undefined || live.newest === undefined || empty)
    return <Waiting what={shownName(route.hostId)} />;
  return <HostCharts route={route} data={data} hasSamples={sampled !== undefined} />;
}
