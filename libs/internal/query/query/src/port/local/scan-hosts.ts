/** Chooses the hosts of a partition whose reports, and whose imported series, a scan must read. */
import { HostScope } from '@ringwatch/access';
import { hasReports, type HostRecord } from '@ringwatch/partition';
import { compileMatcher } from '@ringwatch/promql';
import type { Scan, ReplicaView } from '@ringwatch/replica';
import { targetLabels } from '../../model/host-labels.ts';
import { importHostsOf, reportHostsOf, sampleHostsOf, type HostIds } from '../../model/selector-hosts.ts';
import type { SeriesFilter } from '../../model/series-filter.ts';
import type { ScanRequest } from '../scan-batch.ts';
import { hostsOf } from './host-reads.ts';

export const HOSTS_PER_STEP = 64;

export class ScanHosts {
  readonly #startMs: number;
  readonly #scope: HostScope;
  readonly #delivered: ReadonlySet<string>;
  readonly #reportHostIds: HostIds;
  readonly #sampleHostIds: HostIds;
  /** The hosts that can have a matching imported series. Undefined: any host. */
  readonly #importHostIds: ReadonlySet<string> | undefined;
  /** The hosts that can have a matching series without the label `host_name`. Undefined: any host. */
  readonly #unnamedHostIds: ReadonlySet<string> | undefined;

  constructor(
    { scope, exceptHostIds, hostIds, matchers, sources, start }: Omit<ScanRequest, 'end' | 'content'>,
    private readonly filter: SeriesFilter,
    private readonly pause: Scan['pause'],
  ) {
    this.#scope = scope === undefined ? HostScope.ALL : new HostScope(scope);
    this.#startMs = Math.floor(start * 1_000);
    this.#delivered = new Set(exceptHostIds);
    this.#reportHostIds = sources === 'samples' ? [] : (hostIds ?? reportHostsOf(matchers));
    this.#sampleHostIds = sources === undefined ? [] : (hostIds ?? sampleHostsOf(matchers));
    const importing = importHostsOf(matchers);
    this.#importHostIds = importing && new Set(importing);
    const needsName = matchers.some(
      (matcher) => matcher.name === 'host_name' && !compileMatcher(matcher)(''),
    );
    const unnamed = needsName
      ? []
      : sampleHostsOf([{ name: 'host_name', type: '=', value: '' }, ...matchers]);
    this.#unnamedHostIds = unnamed && new Set(unnamed);
  }

  withReports(replica: ReplicaView): Promise<HostRecord[]> {
    const { filter } = this;
    const hostIds = this.#reportHostIds;
    return this.#select(
      hostIds === undefined ? replica.state.hosts.activeSince(Infinity) : hostsOf(replica, hostIds),
      (host) =>
        hasReports(host) &&
        (!filter.hasLabelMatchers || filter.mayMatchHost(targetLabels(host.hostId, host.labels))),
    );
  }

  withSamples(replica: ReplicaView): Promise<HostRecord[]> {
    const hostIds = this.#sampleHostIds;
    const all =
      hostIds === undefined ? replica.state.hosts.activeSince(this.#startMs) : hostsOf(replica, hostIds);
    return this.#select(
      all.filter(({ samples }) => samples !== undefined && samples.lastMs >= this.#startMs),
      (host) => this.#mayHaveSamples(host),
    );
  }

  #mayHaveSamples(host: HostRecord): boolean {
    const { hostId, samples } = host;
    if (this.#unnamedHostIds?.has(hostId) !== false) return true;
    if (samples?.hasHostName !== true) return false;
    // Only a series that a rule derived from reports can have the `host_name` of another host.
    return this.#importHostIds?.has(hostId) !== false || hasReports(host) || samples.isDerived;
  }

  async #select(all: readonly HostRecord[], accepts: (host: HostRecord) => boolean): Promise<HostRecord[]> {
    const hosts: HostRecord[] = [];
    for (const [i, host] of all.entries()) {
      if (i % HOSTS_PER_STEP === 0) await this.pause();
      if (!this.#delivered.has(host.hostId) && this.#scope.has(host.hostId) && accepts(host))
        hosts.push(host);
    }
    return hosts;
  }
}
