import { queryInstant } from '../../chart/prometheus-api.ts';
import { usePolled } from '../../chart/use-polled.ts';
import { hasEnded, presentSeconds } from '../../live/server-clock.ts';
import type { HostRoute } from '../../route.ts';
import { listHealthCharts, type HealthChart } from './health-charts.ts';
import { formatFaultsQuery, parseFaults, type MachineFault } from './machine-faults.ts';
import type { MachineSource } from './machine-source.ts';

export interface Health {
  /** The charts for which the host has data. */
  readonly charts: readonly HealthChart[];
  /** The faults at the end of the time shown. */
  readonly faults: readonly MachineFault[];
  /** The time of the host's last data, if the faults are those of that time. */
  readonly silentSince: number | undefined;
  /** True if the last query for the faults failed. */
  readonly isUnknown: boolean;
}

const REFRESH_MS = 10_000;
const FAULT_SERIES_MAX = 500;
/** The series of a silent host end after three intervals or a minute, and a query then finds no fault. */
const SILENT_INTERVALS = 2.5;
const SILENT_SECONDS = { min: 45, max: 120 };

/**
 * @param sources the preferred source first.
 * @param lastSeen the time of the host's newest data, in Unix seconds.
 * @param intervalSeconds its reporting interval. Imported series keep the lookback.
 */
export function useHealth(
  { frozen }: HostRoute,
  sources: readonly MachineSource[],
  lastSeen = Infinity,
  intervalSeconds = Infinity,
): Health {
  const query = formatFaultsQuery(sources);
  const { min, max } = SILENT_SECONDS;
  const silentSeconds = Math.min(max, Math.max(min, SILENT_INTERVALS * intervalSeconds));
  const isSilent = lastSeen < Math.min(frozen?.end ?? Infinity, presentSeconds()) - silentSeconds;
  const silentSince = isSilent ? lastSeen : undefined;
  const time = silentSince ?? frozen?.end;
  const { value: faults = [], problem } = usePolled(
    JSON.stringify([query, time]),
    async (signal) =>
      query === '' ? [] : parseFaults(await queryInstant(query, time, FAULT_SERIES_MAX, signal)),
    query === '' || hasEnded(frozen) ? undefined : REFRESH_MS,
  );
  const isUnknown = problem !== undefined;
  return { charts: listHealthCharts(sources), faults: isUnknown ? [] : faults, silentSince, isUnknown };
}
