/** Finds the host of a series in the result of a query, from the series that the query selected. */
import type { Labels } from '@ringwatch/promql';
import { mayBeReportJob, ownerOfSeries } from '@ringwatch/samples';
import { INSTANCE } from '../model/host-labels.ts';

/** Bounds the label sets that wait to be indexed. */
const PENDING_MAX = 4_096;

interface Selected {
  readonly hostId: string;
  readonly imported: Labels | undefined;
}

export class SeriesOwners {
  /** The hosts whose series exceeded the input quota of a rule. */
  readonly truncatedHosts = new Set<string>();
  readonly #hosts = new Set<string>();
  /** The hosts of reports, and of the series that rules derived from reports. */
  readonly #reportHosts = new Set<string>();
  /** For imported series. An aggregation may keep `instance` and drop `host_name`, which named the host. */
  readonly #hostsByInstance = new Map<string, string>();

  /** Most alerting rules have an empty result, and never need the index. */
  #pending: Selected[] = [];

  readonly record = (hostId: string, imported?: Labels): void => {
    this.#pending.push({ hostId, imported });
    if (this.#pending.length === PENDING_MAX) this.#indexPending();
  };

  #indexPending(): void {
    for (const { hostId, imported } of this.#pending) {
      this.#hosts.add(hostId);
      const instance = imported?.[INSTANCE];
      if (imported === undefined || ownerOfSeries((name) => imported[name], false) !== hostId)
        this.#reportHosts.add(hostId);
      else if (instance !== undefined) this.#addInstance(instance, hostId);
    }
    this.#pending = [];
  }

  /** An instance that several hosts share, such as `localhost:9100`, names none of them. */
  #addInstance(instance: string, hostId: string): void {
    const known = this.#hostsByInstance.get(instance) ?? hostId;
    this.#hostsByInstance.set(instance, known === hostId ? hostId : instance);
  }

  /** The second argument of `ownerOfSeries`. Undefined if the query selected nothing with this `instance`. */
  isReported({ [INSTANCE]: instance = '', job }: Labels): boolean | undefined {
    if (this.#pending.length > 0) this.#indexPending();
    const isImported = this.#hostsByInstance.has(instance);
    if (this.#reportHosts.has(instance)) return !isImported || mayBeReportJob(job);
    return isImported ? false : undefined;
  }

  /** As {@link hostOf}, but labels cannot invent a host: all series without a selected host get ''. */
  selectedHostOf(labels: Labels): string {
    const hostId = this.hostOf(labels) ?? '';
    return this.#hosts.has(hostId) ? hostId : '';
  }

  /** The owner, or else the selected host with this `instance`. Undefined if the labels identify no host. */
  hostOf(labels: Labels): string | undefined {
    const instance = labels[INSTANCE];
    const owner = ownerOfSeries((name) => labels[name], this.isReported(labels));
    return this.#hosts.has(owner) ? owner : (this.#hostsByInstance.get(instance ?? '') ?? instance);
  }
}
