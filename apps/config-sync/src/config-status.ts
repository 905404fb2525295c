import {
  abbreviateList,
  describeSourceProblem,
  type ConfigStore,
  type RelayReport,
  type SourceStatus,
} from '@ringwatch/config-store';
import { READINESS } from '@ringwatch/health';
import type { Check, Metrics, Readiness } from '@ringwatch/service';
import type { AuthorityName } from './document-answer.ts';
import type { StatusAnswer } from './rest-schemas.ts';

/** Reports the state of config-sync's stores: the status document, readiness checks and gauges. */
export class ConfigStatus {
  constructor(
    private readonly store: ConfigStore,
    private readonly authority: AuthorityName,
    private readonly readCarryOverProblem: () => string | undefined,
  ) {}

  /** Registers the checks and gauges. */
  publish(metrics: Metrics, readiness: Readiness): void {
    readiness.watch(this.authority, () => checkOf(this.#source('authority'), 'no writes: '));
    readiness.watchProblem(READINESS.unmerged, this.readCarryOverProblem);
    const gauge = (name: string, help: string, read: () => number) =>
      metrics.gauge(`ringwatch_config_${name}`, help, [], read);
    gauge('unreadable', 'Documents that are unreadable in the source of truth', () => {
      return this.#source('authority').unreadable.length;
    });
    gauge('unmerged', '1 while Consul lacks documents of the embedded store', () =>
      Number(this.readCarryOverProblem() !== undefined),
    );
    if (this.store.relayReport === undefined) return;
    readiness.watch('redis', () => this.#copyCheck());
    const report = (): RelayReport => this.#report();
    gauge('repaired', 'Documents repaired in the copy since the start', () => report().repaired);
    gauge('orphans', 'Documents that only the copy has', () => report().orphans.length);
    gauge(
      'held',
      'Families held because too many of their documents are missing',
      () => report().held.length,
    );
    const drift = 'Changes made outside config-sync that were detected since startup';
    metrics.counter('ringwatch_config_drift_total', drift, [], () => report().driftTotal);
    const counter = (name: string, help: string, read: () => number) =>
      metrics.counter(`ringwatch_config_${name}_total`, help, [], read);
    counter('comparisons', 'Full comparisons of the stores', () => this.#figures().comparisons);
    counter('mismatches', 'Documents that differed between the stores', () => this.#figures().mismatches);
    gauge(
      'lag_seconds',
      'Age of the oldest change that is not in the copy',
      () => this.#figures().lagMs / 1_000,
    );
    gauge('redis_first', '1 in the read mode redis-first', () =>
      Number(this.#figures().mode === 'redis-first'),
    );
  }

  /** The status document. */
  answer(): StatusAnswer {
    const { fault = null, held, unreadable, denied } = this.#source('authority');
    const carryOver = this.readCarryOverProblem();
    const authority = {
      store: this.authority,
      fault,
      held: [...held],
      unreadable: [...unreadable],
      ...(denied && { denied: [...denied] }),
      ...(carryOver !== undefined && { carryOver }),
    };
    if (this.store.relayReport === undefined)
      return { authority, copy: null, drift: [], driftTotal: 0, ...this.#figures() };
    const { orphans, repaired, drift, driftTotal, ...report } = this.#report();
    const copied = this.#source('redis');
    const copy = {
      store: 'redis' as const,
      fault: copied.fault ?? report.fault ?? null,
      held: [...report.held],
      unreadable: [...copied.unreadable],
      orphans: [...orphans],
      repaired,
    };
    return { authority, copy, drift: [...drift], driftTotal, ...this.#figures() };
  }

  #figures(): Pick<StatusAnswer, 'mode' | 'comparisons' | 'mismatches' | 'lagMs'> {
    const { mode = 'dual', comparisons = 0, mismatches = 0, lagMs = 0 } = this.#report();
    return { mode, comparisons, mismatches, lagMs };
  }

  #copyCheck(): Check {
    const source = this.#source('redis');
    const { held, orphans, fault } = this.#report();
    const check = checkOf({ ...source, held, fault: source.fault ?? fault }, '');
    if (check.state !== 'ok' || orphans.length === 0) return check;
    return { state: 'degraded', detail: `only in the copy: ${abbreviateList(orphans)}` };
  }

  #report(): RelayReport {
    const none = { fault: undefined, held: [], orphans: [], repaired: 0, drift: [], driftTotal: 0 };
    return this.store.relayReport ?? none;
  }

  #source(name: SourceStatus['source']): Omit<SourceStatus, 'source'> {
    const found = this.store.sources.find(({ source }) => source === name);
    return found ?? { fault: undefined, held: [], unreadable: [] };
  }
}

function checkOf(source: Omit<SourceStatus, 'source'>, faultPrefix: string): Check {
  const fault = source.fault === undefined ? undefined : `${faultPrefix}${source.fault}`;
  const detail = describeSourceProblem({ ...source, fault });
  return detail === undefined ? { state: 'ok' } : { state: 'degraded', detail };
}
