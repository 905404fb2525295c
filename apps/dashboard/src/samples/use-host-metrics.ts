import { rateWindow, stepFor, type MetricKinds } from '@ringwatch/dashboards';
import { promqlString } from '@ringwatch/host-measures';
import { shownSpan } from '../chart/query-steps.ts';
import { measureSelectors } from '../chart/scrape-interval.ts';
import { usePolled, type Polled } from '../chart/use-polled.ts';
import { probeKinds } from '../histograms/probe-kinds.ts';
import { secondsOfRange, type HostRoute } from '../route.ts';
import { loadHostMetrics, type HostMetrics } from './host-series.ts';

/** The imported metrics of a host in the time shown. */
export interface ImportedMetrics extends HostMetrics {
  readonly polled: Polled<HostMetrics | undefined>;
  readonly kinds: MetricKinds;
  /** The step of their charts, in seconds. */
  readonly step: number;
  /** The range of a rate, such as `120s`. */
  readonly window: string;
}

const NAMES_REFRESH_MS = 60_000;
/** The least interval. Rates over four times this value have two samples at Prometheus' default. */
export const SCRAPE_SECONDS = 30;
/** PromQL's lookback: a chart can show a sample that is this much older than its range. */
const LOOKBACK_SECONDS = 300;

/** @param sources the kinds of data that the host has. The series of its reports are left out. */
export function useHostMetrics(route: HostRoute, sources: 'reports' | 'samples' | 'both'): ImportedMetrics {
  const { hostId, frozen, range } = route;
  const polled = usePolled(
    JSON.stringify([frozen ?? range, sources]),
    async (signal) => {
      if (sources === 'reports') return undefined;
      const { start, end } = shownSpan(route);
      const more = sources === 'both' ? ['job!="ringwatch"'] : [];
      const metrics = await loadHostMetrics(hostId, more, { start: start - LOOKBACK_SECONDS, end }, signal);
      const timing = { start, end, step: stepFor(end - start) };
      // Node exporter has neither native histograms nor deltas.
      const names = [...metrics.byName.keys()].filter((name) => !/^(?:up$|node_|scrape_)/.test(name));
      const alternatives = new Set(names.flatMap((name) => metrics.byName.get(name) ?? []));
      const [interval, kinds] = await Promise.all([
        measureSelectors(probedSelectors(metrics), timing),
        probeKinds(names, [...alternatives], timing, signal),
      ]);
      return { ...metrics, interval, kinds };
    },
    frozen || sources === 'reports' ? undefined : NAMES_REFRESH_MS,
  );
  const { byName = new Map<string, never>(), warnings = [], interval = 0 } = polled.value ?? {};
  const kinds: MetricKinds = polled.value?.kinds ?? new Map();
  const step = stepFor(frozen ? frozen.end - frozen.start : secondsOfRange(range));
  return {
    polled,
    byName,
    kinds,
    warnings,
    step,
    window: rateWindow(step, Math.max(SCRAPE_SECONDS, interval)),
  };
}

/** Every scraped target has `up`. One counter stands for the series that arrive without it. */
function probedSelectors({ byName }: HostMetrics): string[] {
  const counter = [...byName.keys()].find((name) => name.endsWith('_total')) ?? '';
  return ['up', counter].flatMap((name) =>
    (byName.get(name) ?? []).map((matchers) => `{__name__=${promqlString(name)}, ${matchers.join(', ')}}`),
  );
}
