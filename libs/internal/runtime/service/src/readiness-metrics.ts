import type { Metrics } from './metrics.ts';
import type { CheckState, Readiness } from './readiness.ts';

const VALUES: Readonly<Record<CheckState, number>> = { ok: 0, degraded: 1, failed: 2 };

/** Exports `/readyz`. A check that was removed stays at 0, so that its last problem does not linger. */
export function publishReadiness(metrics: Metrics, readiness: Readiness): void {
  metrics.gauge('ringwatch_ready', 'Whether /readyz responds with 200', [], () => {
    const { status } = readiness.report();
    return Number(status === 'ready' || status === 'degraded');
  });
  const names = new Set<string>();
  const help = 'State of a /readyz check: 0 is ok, 1 is degraded and 2 is failed';
  metrics.gauges('ringwatch_readiness_check_state', help, ['check'], () => {
    const { checks } = readiness.report();
    for (const name of Object.keys(checks)) names.add(name);
    return Array.from(names, (check) => [{ check }, VALUES[checks[check]?.state ?? 'ok']] as const);
  });
}
