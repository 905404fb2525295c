/**
 * An index of the metric and label names in the newest report of each host, with a host count per name.
 *
 * 1. Counts are always exact and depend only on each host's newest report.
 * 2. Memory is bounded by the table: at most one name per key of its reports.
 *
 * A report with an unchanged schema and unchanged labels costs nothing. A schema change is linear in the
 * names of both schemas. A query is linear in the page size, plus a sort if the names have changed.
 *
 * Hot path: counts are mutated in place.
 */
import { metricName } from '@ringwatch/metrics';
import type { LiveReport } from './live-report.ts';

/** A metric and how many hosts report a series of it. */
export interface MetricInUse {
  readonly name: string;
  readonly hosts: number;
}

/** A label, its number of distinct values, and the number of hosts that have it. */
export interface LabelInUse {
  readonly name: string;
  readonly values: number;
  readonly hosts: number;
}

/** Requests a page of names, sorted by UTF-16 code unit. */
export interface NamePageQuery {
  /** Only names with this prefix. Default: all. */
  readonly prefix?: string;
  /** Exclusive; default: from the start. */
  readonly after?: string;
  /** Page size, at least 1. */
  readonly limit: number;
}

export interface NamePage<T> {
  readonly items: readonly T[];
  /** Pass this as `after` to get the next page. Absent on the last page. */
  readonly nextAfter?: string;
}

interface CountedMetric {
  readonly name: string;
  hosts: number;
}

interface CountedLabel {
  readonly name: string;
  readonly hostsByValue: Map<string, number>;
  hosts: number;
}

interface CountedSchema {
  readonly metrics: readonly CountedMetric[];
  hosts: number;
}

type Counted = Pick<LiveReport, 'schema' | 'labels'>;

export class NameIndex {
  readonly #schemas = new Map<string, CountedSchema>();
  readonly #metrics = new SortedNames<CountedMetric>((name) => ({ name, hosts: 0 }));
  readonly #labels = new SortedNames<CountedLabel>((name) => ({ name, hosts: 0, hostsByValue: new Map() }));

  /** Updates the counts when a host's newest report changes. Undefined stands for no report. */
  replace(before: Counted | undefined, after: Counted | undefined): void {
    if (before?.schema.hash !== after?.schema.hash) {
      if (after !== undefined) this.#enterSchema(after.schema);
      if (before !== undefined) this.#leaveSchema(before.schema);
    }
    if (before?.labels === after?.labels) return;
    if (after !== undefined) this.#enterLabels(after.labels);
    if (before !== undefined) this.#leaveLabels(before.labels);
  }

  clear(): void {
    this.#schemas.clear();
    this.#metrics.clear();
    this.#labels.clear();
  }

  metrics(query: NamePageQuery): NamePage<MetricInUse> {
    const { items, ...rest } = this.#metrics.page(query);
    return { items: items.map(({ name, hosts }) => ({ name, hosts })), ...rest };
  }

  labels(query: NamePageQuery): NamePage<LabelInUse> {
    const { items, ...rest } = this.#labels.page(query);
    const plain = items.map(({ name, hosts, hostsByValue }) => ({ name, values: hostsByValue.size, hosts }));
    return { items: plain, ...rest };
  }

  #enterSchema({ hash, keys }: LiveReport['schema']): void {
    let schema = this.#schemas.get(hash);
    if (schema === undefined) {
      const names = new Set(keys.map(metricName));
      schema = { metrics: Array.from(names, (name) => this.#metrics.get(name)), hosts: 0 };
      this.#schemas.set(hash, schema);
    }
    schema.hosts++;
    for (const metric of schema.metrics) metric.hosts++;
  }

  #leaveSchema({ hash }: LiveReport['schema']): void {
    const schema = this.#schemas.get(hash) as CountedSchema;
    for (const metric of schema.metrics) if (--metric.hosts === 0) this.#metrics.delete(metric.name);
    if (--schema.hosts === 0) this.#schemas.delete(hash);
  }

  #enterLabels(labels: LiveReport['labels']): void {
    for (const [name, value] of Object.entries(labels)) {
      const label = this.#labels.get(name);
      label.hosts++;
      label.hostsByValue.set(value, (label.hostsByValue.get(value) ?? 0) + 1);
    }
  }

  #leaveLabels(labels: LiveReport['labels']): void {
    for (const [name, value] of Object.entries(labels)) {
      const label = this.#labels.get(name);
      const left = (label.hostsByValue.get(value) as number) - 1;
      if (left > 0) label.hostsByValue.set(value, left);
      else label.hostsByValue.delete(value);
      if (--label.hosts === 0) this.#labels.delete(name);
    }
  }
}

/** A map by name that is sorted lazily when a page is requested. */
class SortedNames<T> {
  readonly #byName = new Map<string, T>();
  #sorted: string[] | undefined;

  constructor(private readonly make: (name: string) => T) {}

  /** Returns the item with this name, and creates it if it is missing. */
  get(name: string): T {
    let found = this.#byName.get(name);
    if (found !== undefined) return found;
    found = this.make(name);
    this.#byName.set(name, found);
    this.#sorted = undefined;
    return found;
  }

  delete(name: string): void {
    this.#byName.delete(name);
    this.#sorted = undefined;
  }

  clear(): void {
    this.#byName.clear();
    this.#sorted = undefined;
  }

  page({ prefix = '', after = '', limit }: NamePageQuery): NamePage<T> {
    this.#sorted ??= [...this.#byName.keys()].sort();
    const start = firstFrom(this.#sorted, (name) => name > after && name >= prefix);
    const names: string[] = [];
    for (let i = start; i < this.#sorted.length && names.length <= limit; i++) {
      const name = this.#sorted[i] as string;
      if (!name.startsWith(prefix)) break;
      names.push(name);
    }
    const items = names.slice(0, limit).map((name) => this.get(name));
    const last = names[limit - 1];
    return { items, ...(names.length > limit && last !== undefined && { nextAfter: last }) };
  }
}

/** Binary search for the first index at which `holds` is true. It must be true for all later names. */
function firstFrom(sorted: readonly string[], holds: (name: string) => boolean): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(sorted[middle] as string)) high = middle;
    else low = middle + 1;
  }
  return low;
}
