/** Evaluates the health checks over the evidence that the gateway serves. */
import {
  compareViews,
  FAILING_METRIC,
  listFindings,
  severityOfAlert,
  type Evidence,
  type FiringAlert,
} from '@ringwatch/health';
import { useLayoutEffect, useMemo } from 'preact/hooks';
import type { ActiveAlert } from '../alerts/active-alerts.ts';
import { systemAlerts } from '../alerts/alert-state.ts';
import { queryInstant } from '../chart/prometheus-api.ts';
import { usePolled } from '../chart/use-polled.ts';
import { isFailingOver } from '../live/broker-outage.ts';
import { hasFailover, live } from '../live/live-state.ts';
import { getCluster } from '../live/rest.ts';
import { viewer } from '../live/viewer.ts';
import { findings } from './health-state.ts';
import { SYSTEM_JOB } from './system-job.ts';

const CLUSTER_POLL_MS = 3_000;
const REPORTS_POLL_MS = 10_000;
/** Two self-reports at the default interval. The retained log covers it, so the query needs no store. */
const FAILING = `last_over_time(${FAILING_METRIC}{job="${SYSTEM_JOB}"}[35s]) > 0`;
const FAILING_MAX = 200;

/** Keeps {@link findings} current. Only one component may call it. */
export function useHealthPolling(): void {
  const mayRead = viewer.value.rights.includes('read:*');
  // When reports stop, the cluster's state decides whether the hosts or the brokers are the cause.
  const isStale = live.state.value.phase === 'stale';
  const { value: cluster, loading } = usePolled(
    `${mayRead} ${isStale}`,
    async (abort) => (mayRead ? getCluster(abort) : undefined),
    mayRead ? CLUSTER_POLL_MS : undefined,
  );
  const views = useMemo(() => cluster && compareViews(cluster, []), [cluster]);
  useLayoutEffect(() => {
    const isKnown = cluster !== undefined && isFailingOver(cluster);
    hasFailover.value = isKnown || (isStale && loading ? undefined : false);
  }, [cluster, isStale, loading]);
  const { value: reported } = usePolled(
    String(mayRead),
    async (abort) => (mayRead ? queryFailing(abort) : undefined),
    mayRead ? REPORTS_POLL_MS : undefined,
  );
  const alerts = systemAlerts.value;
  useLayoutEffect(() => {
    const evidence = { ...views, reported: reported ?? [], alerts: toFiringAlerts(alerts) };
    findings.value = mayRead ? listFindings(evidence) : [];
  }, [mayRead, views, reported, alerts]);
}

async function queryFailing(abort: AbortSignal): Promise<Evidence['reported']> {
  const { series } = await queryInstant(FAILING, undefined, FAILING_MAX, abort);
  return series.map(({ metric: { check = '', instance = '' } }) => ({
    check,
    process: instance.replace(`${SYSTEM_JOB}/`, ''),
  }));
}

function toFiringAlerts(alerts: readonly ActiveAlert[]): FiringAlert[] {
  return alerts.flatMap(({ rule: { name }, annotations }) => {
    const severity = severityOfAlert(name);
    const text = `${name}: ${annotations['summary'] ?? 'firing'}`;
    return severity === undefined ? [] : [{ rule: name, severity, text }];
  });
}
