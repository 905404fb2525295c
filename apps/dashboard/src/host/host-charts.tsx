/** The page of a host that has reports, with its live charts. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { rateWindow, stepFor } from '@ringwatch/dashboards';
import { HostAlerts } from '../alerts/alert-marks.tsx';
import { navigate, secondsOfRange, type HostRoute } from '../route.ts';
import { useHostMetrics } from '../samples/use-host-metrics.ts';
import { lazyPart } from '../shell/lazy-view.tsx';
import { Chart } from './chart.tsx';
import { ClockNote } from './clock-note.tsx';
import { statedInterval } from './column-reader.ts';
import { FaultList } from './health/fault-list.tsx';
import { HealthSection } from './health/health-section.tsx';
import { agentSource, exporterSource } from './health/machine-source.ts';
import { useHealth } from './health/use-health.ts';
import { HostHeader } from './host-header.tsx';
import { HostSections } from './host-sections.tsx';
import { HostServices } from './host-services.tsx';
import type { HostWindow } from './host-window.ts';
import { LinkedChart } from './linked-chart.tsx';
import { metricPanels, takeSectionKeys } from './metric-panels.ts';
import type { Panel } from './panel.ts';
import { panelQueries } from './panel-queries.ts';
import { PastNote } from './past-note.tsx';
import { PausedBar } from '../chart/paused-bar.tsx';
import { RefusedTime } from '../chart/refused-time.tsx';
import { listProgramSeries, type ProgramSeries } from './programs/program-rows.ts';
import { ProgramTable } from './programs/program-table.tsx';
import { RESOURCE_OF_TOPIC } from './programs/resources.ts';
import { TopConsumer } from './programs/top-consumer.tsx';
import { SeriesIndex } from './series-index.ts';
import { systemPanels } from './system-panels.ts';
import type { useChartData } from './use-chart-data.ts';
import { useEarlierReports } from './use-earlier-reports.ts';

const SeriesCharts = lazyPart(async () => (await import('../samples/series-charts.tsx')).SeriesCharts);

export interface HostChartsProps {
  readonly route: HostRoute;
  readonly data: ReturnType<typeof useChartData>;
  /** Whether the host also has imported series. */
  readonly hasSamples: boolean;
}

export function HostCharts({ route, data: { shown, asked }, hasSamples }: HostChartsProps): JSX.Element {
  const { reader, live, span } = shown;
  const panels = usePanels(live, reader.window);
  // oxlint-disable-next-line typescript/no-meaningless-void-operator -- the read subscribes to the signal
  void live.changed.value; // Read so that the page follows the data.
  const compared = useEarlierReports(route.hostId, span(), live);
  const past = asked.past.value;
  const { frozen, range } = route;
  const window = rateWindow(
    stepFor(frozen ? frozen.end - frozen.start : secondsOfRange(range)),
    statedInterval(live),
  );
  const metrics = useHostMetrics(route, hasSamples ? 'both' : 'reports');
  const agent = useMemo(() => agentSource(route.hostId, panels.keys, window), [panels, window]);
  const sources = [agent, exporterSource(metrics.byName, metrics.window)];
  const health = useHealth(route, sources, live.newest, statedInterval(live));
  const programs = { route, series: panels.programs, reader, span: span() };
  const topConsumer = ({ topic }: Panel): JSX.Element | undefined => {
    const resource = topic && panels.programs.length > 0 ? RESOURCE_OF_TOPIC[topic] : undefined;
    return resource && <TopConsumer {...programs} resource={resource} />;
  };
  const chart = (panel: Panel): JSX.Element => (
    <Chart
      key={panel.id}
      panel={panel}
      reader={reader}
      span={span}
      hosts={[route.hostId]}
      earlier={compared.earlier}
      loading={past.state === 'loading'}
      queries={panelQueries(panel, route.hostId, window)}
    >
      {topConsumer(panel)}
    </Chart>
  );
  return (
    <main class="page">
      <HostHeader route={route} window={live} stepSeconds={reader.window.stepSeconds} span={span} />
      <RefusedTime />
      {route.chart && past.state !== 'loading' && <LinkedChart topic={route.chart} />}
      <FaultList route={route} health={health} />
      <HostAlerts hostId={route.hostId} />
      {hasSamples && <HostServices route={route} />}
      <ClockNote window={live} />
      <PastNote past={past.state === 'failed' ? past : shown.past.value} />
      <PastNote past={compared.past} />
      <h2 class="visually-hidden">System</h2>
      <div class="charts main">{panels.system.map(chart)}</div>
      {panels.programs.length > 0 && <ProgramTable {...programs} />}
      <HealthSection route={route} health={health} />
      {panels.custom.length > 0 && (
        <>
          <h2>Custom metrics</h2>
          <div class="charts">{panels.custom.map(chart)}</div>
        </>
      )}
      {panels.sectionKeys.length > 0 && (
        <HostSections keys={panels.sectionKeys} reader={reader} chart={chart} />
      )}
      {panels.details.length > 0 && <Details route={route} panels={panels.details} chart={chart} />}
      {hasSamples && (
        <SeriesCharts route={route} metrics={metrics} hasSystemCharts={panels.system.length > 0} />
      )}
      <PausedBar />
    </main>
  );
}

interface Panels {
  /** The keys of all series. */
  readonly keys: readonly string[];
  readonly system: readonly Panel[];
  readonly custom: readonly Panel[];
  readonly sectionKeys: readonly string[];
  readonly programs: readonly ProgramSeries[];
  /** Charts for the remaining system metrics of the agent. */
  readonly details: readonly Panel[];
}

/** Returns the charts for the host's current and past series. They are rebuilt only for a new series. */
function usePanels(live: HostWindow, shown: HostWindow): Panels {
  const version = live.keysChanged.value + shown.keysChanged.value;
  return useMemo(() => {
    const keys = [...new Set([...live.keys(), ...shown.keys()])];
    const index = new SeriesIndex(keys);
    const system = systemPanels(index);
    const sectionKeys = takeSectionKeys(index);
    const { custom, system: details } = metricPanels(index);
    return { keys, system, custom, sectionKeys, programs: listProgramSeries(sectionKeys), details };
  }, [live, shown, version]);
}

interface DetailsProps {
  readonly route: HostRoute;
  readonly panels: readonly Panel[];
  chart(panel: Panel): JSX.Element;
}

/** Rarely needed charts, rendered only while the section is open. */
function Details({ route, panels, chart }: DetailsProps): JSX.Element {
  const { details: open } = route;
  const toggle = (event: MouseEvent): void => {
    event.preventDefault(); // The URL determines whether the section is open.
    navigate({ ...route, details: !open });
  };
  return (
    <details class="more" open={open}>
      <summary onClick={toggle}>
        <span class="h2">System details</span>
        <span class="muted">
          {panels.length} more {panels.length === 1 ? 'chart' : 'charts'}
        </span>
      </summary>
      {open && <div class="charts">{panels.map(chart)}</div>}
    </details>
  );
}
