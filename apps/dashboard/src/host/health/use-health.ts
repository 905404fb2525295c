import { queryInstant } from '../../chart/prometheus-api.ts';
import { usePolled } from '../../chart/use-polled.ts';
import { hasEnded } from '../../live/server-clock.ts';
import type { HostRoute } from '../../route.ts';
import { listHealthCharts, type HealthChart } from './health-charts.ts';
import { formatFaultsQuery, parseFaults, type MachineFault } from './machine-faults.ts';
import type { MachineSource } from './machine-source.ts';

export interface Health {
  /** The charts for which the host has data. */
  readonly charts: readonly HealthChart[];
  /** The faults at the end of the time shown. */
  readonly faults: readonly MachineFault[];
  /** True if the last query for the faults failed. */
  readonly isUnknown: boolean;
}

const REFRESH_MS = 10_000;
const FAULT_SERIES_MAX = 500;

/** @param sources the preferred source first. */
export function useHealth({ frozen }: HostRoute, sources: readonly MachineSource[]): Health {
  const query = formatFaultsQuery(sources);
  const { value: faults = [], problem } = usePolled(
    JSON.stringify([query, frozen?.end]),
    async (signal) =>
      query === '' ? [] : parseFaults(await queryInstant(query, frozen?.end, FAULT_SERIES_MAX, signal)),
    query === '' || hasEnded(frozen) ? undefined : REFRESH_MS,
  );
  const isUnknown = problem !== undefined;
  return { charts: listHealthCharts(sources), faults: isUnknown ? [] : faults, isUnknown };
}
