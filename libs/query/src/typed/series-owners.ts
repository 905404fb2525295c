/** Finds the host of a series in the result of a query, from the series that the query selected. */
import type { Labels } from '@ringwatch/promql';
import { mayBeReportJob, ownerOfSeries } from '@ringwatch/samples/internal';
import { INSTANCE } from '../port/host-labels.ts';
import { HOST_LABELS } from '../port/selector-hosts.ts';

export class SeriesOwners {
  readonly #hosts = new Set<string>();
  /** The hosts of reports, and of the series that rules derived from reports. */
  readonly #reportHosts = new Set<string>();
  /** For imported series. An aggregation may keep `instance` and drop `host_name`, which named the host. */
  readonly #hostsByInstance = new Map<string, string>();

  #previous: { readonly hostId: string; readonly labels: Labels } | undefined;

  readonly record = (hostId: string, imported?: Labels): void => {
    if (imported !== undefined && this.#repeats(hostId, imported)) return;
    this.#previous = imported && { hostId, labels: imported };
    this.#hosts.add(hostId);
    const instance = imported?.[INSTANCE];
    if (imported === undefined || ownerOfSeries((name) => imported[name], false) !== hostId)
      this.#reportHosts.add(hostId);
    else if (instance !== undefined) this.#hostsByInstance.set(instance, hostId);
  };

  /** The series of one target are consecutive, and have the same owner. */
  #repeats(hostId: string, labels: Labels): boolean {
    const previous = this.#previous;
    return previous?.hostId === hostId && HOST_LABELS.every((name) => previous.labels[name] === labels[name]);
  }

  /** The second argument of `ownerOfSeries`. Undefined if the query selected nothing with this `instance`. */
  isReported({ [INSTANCE]: instance = '', job }: Labels): boolean | undefined {
    const isImported = this.#hostsByInstance.has(instance);
    if (this.#reportHosts.has(instance)) return !isImported || mayBeReportJob(job);
    return isImported ? false : undefined;
  }

  /** The owner, or else the selected host with this `instance`. Undefined if the labels identify no host. */
  hostOf(labels: Labels): string | undefined {
    const instance = labels[INSTANCE];
    const owner = ownerOfSeries((name) => labels[name], this.isReported(labels));
    return this.#hosts.has(owner) ? owner : (this.#hostsByInstance.get(instance ?? '') ?? instance);
  }
}
