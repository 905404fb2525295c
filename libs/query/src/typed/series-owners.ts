/** Finds the host of a series in the result of a Top-K query, from the series that the query selected. */
import type { Labels } from '@ringwatch/promql';
import { hostOfSeries } from '@ringwatch/samples';
import { INSTANCE, REPORT_JOBS } from '../port/host-labels.ts';

export class SeriesOwners {
  readonly #reportHosts = new Set<string>();
  readonly #sampleHosts = new Set<string>();
  /** An aggregation may keep `instance` and drop `host_name`, which determined the host. */
  readonly #hostsByInstance = new Map<string, string>();

  readonly record = (hostId: string, imported?: Labels): void => {
    (imported === undefined ? this.#reportHosts : this.#sampleHosts).add(hostId);
    const instance = imported?.[INSTANCE];
    if (instance !== undefined) this.#hostsByInstance.set(instance, hostId);
  };

  /** Returns undefined if the labels identify no host. */
  hostOf(labels: Labels): string | undefined {
    const { [INSTANCE]: instance, job } = labels;
    const mayBeReported = job === undefined || REPORT_JOBS.includes(job);
    if (instance !== undefined && mayBeReported && this.#reportHosts.has(instance)) return instance;
    const hostId = hostOfSeries((name) => labels[name]);
    return this.#sampleHosts.has(hostId) ? hostId : (this.#hostsByInstance.get(instance ?? '') ?? instance);
  }
}
