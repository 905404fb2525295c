/** Finds the Alertmanagers of a `prometheus.yml` with the discovery and the relabelling of targets. */
import { toFault, type Clock } from '@ringwatch/kernel';
import type { Labels } from '@ringwatch/metrics';
import type { SourceState } from '../discovery/polling.ts';
import type { Relabel } from '../target.ts';
import { runDiscovery } from './job-manager.ts';
import type { AlertmanagerSet } from './read-alerting.ts';
import { compileRelabel } from './relabel.ts';

export interface Alertmanager extends Pick<AlertmanagerSet, 'http' | 'timeoutMs'> {
  /** The URL of the API. */
  readonly url: string;
  readonly relabel: Relabel | undefined;
}

export interface FoundAlertmanagers {
  readonly alertmanagers: readonly Alertmanager[];
  readonly problems: readonly string[];
}

export interface AlertmanagerDiscoveryOptions {
  readonly clock: Clock;
  /** The variables of Kubernetes and Consul clients. */
  readonly env: NodeJS.ProcessEnv;
  readonly signal: AbortSignal;
  readonly onChange: (found: FoundAlertmanagers) => void;
}

interface RunningSet {
  readonly set: AlertmanagerSet;
  readonly relabelTarget: Relabel;
  readonly relabel: Relabel | undefined;
  /** By position in `set.sources`. Undefined until the source has responded. */
  readonly found: (SourceState | undefined)[];
}

/** Each has a queue of all alerts. */
const ALERTMANAGERS_MAX = 64;

/** Calls `onChange` before it returns, with the static Alertmanagers. */
export function discoverAlertmanagers(
  sets: readonly AlertmanagerSet[],
  { clock, env, signal, onChange }: AlertmanagerDiscoveryOptions,
): void {
  const running = sets.map((set): RunningSet => ({
    set,
    relabelTarget: compileRelabel(set.targetRules),
    relabel: set.alertRules.length === 0 ? undefined : compileRelabel(set.alertRules),
    found: set.sources.map(() => undefined),
  }));
  let hasStarted = false;
  for (const { set, found } of running) {
    for (const [i, source] of set.sources.entries()) {
      const update = (state: SourceState): void => {
        found[i] = state;
        if (hasStarted && !signal.aborted) onChange(collect(running));
      };
      runDiscovery(source, { clock, signal, onChange: update }, env);
    }
  }
  hasStarted = true;
  onChange(collect(running));
}

function collect(running: readonly RunningSet[]): FoundAlertmanagers {
  const alertmanagers: Alertmanager[] = [];
  const problems: string[] = [];
  for (const { set, relabelTarget, relabel, found } of running) {
    const urls = new Set<string>();
    for (const labels of found.flatMap((state) => state?.targets ?? [])) {
      try {
        const kept = relabelTarget({ ...labels, __scheme__: set.scheme, __alerts_path__: set.path });
        if (kept !== undefined) urls.add(urlOf(kept));
      } catch (error) {
        problems.push(toFault(error).detail);
      }
    }
    problems.push(...found.flatMap((state) => state?.problems ?? []));
    for (const url of urls) alertmanagers.push({ url, http: set.http, timeoutMs: set.timeoutMs, relabel });
  }
  const isDynamic = running.some(({ set }) => set.sources.some(({ kind }) => kind !== 'static'));
  if (isDynamic && alertmanagers.length === 0)
    problems.push('no Alertmanager is discovered; check its service and the relabel_configs');
  if (alertmanagers.length > ALERTMANAGERS_MAX)
    problems.push(
      `${alertmanagers.length} Alertmanagers are discovered (limit ${ALERTMANAGERS_MAX}); drop some`,
    );
  return { alertmanagers: alertmanagers.slice(0, ALERTMANAGERS_MAX), problems };
}

function urlOf({
  __scheme__: scheme,
  __address__: address = '',
  __alerts_path__: path = '',
}: Labels): string {
  const origin = `${scheme}://${address}`;
  if (/^https?:\/\/[^/]+$/.test(origin) && URL.canParse(origin))
    return Object.assign(new URL(origin), { pathname: path }).href;
  throw new Error('the address of an Alertmanager is not of the form host:port; correct its target');
}
