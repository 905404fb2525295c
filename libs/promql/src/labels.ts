/** Operations on label sets. A label set is never modified after it is made. */
import { METRIC_NAME } from './matcher.ts';
import { derivedOf, groupedOf, intern, markReused } from './reused-labels.ts';
import type { Labels, SeriesTable } from './series-source.ts';
import type { Grouping } from './syntax/ast.ts';
import { codePointKey, compareText, quote, quoteName } from './text.ts';

export const NO_LABELS: Labels = Object.create(null);

/** Returns a copy with `changes` applied. An empty or undefined value removes the label. */
export function withLabels(labels: Labels, changes: Iterable<readonly [string, string | undefined]>): Labels {
  const changed: Record<string, string> = Object.assign(Object.create(null), labels);
  for (const [name, value] of changes) {
    if (value === undefined || value === '') delete changed[name];
    else changed[name] = value;
  }
  return changed;
}

export function withoutName(labels: Labels): Labels {
  const derived = derivedOf(labels);
  if (derived?.nameless !== undefined) return derived.nameless;
  if (!(METRIC_NAME in labels)) return labels;
  const nameless = filterLabels(labels, (name) => name !== METRIC_NAME);
  if (derived === undefined) return nameless;
  derived.nameless = markReused(nameless);
  return derived.nameless;
}

export function filterLabels(labels: Labels, keeps: (name: string) => boolean): Labels {
  const kept: Record<string, string> = Object.create(null);
  for (const name in labels) if (keeps(name)) kept[name] = labels[name] as string;
  return kept;
}

/** Equal label sets, and only they, have equal keys. */
export function keyOf(labels: Labels): string {
  const derived = derivedOf(labels);
  if (derived?.key !== undefined) return derived.key;
  const key = keyOfNames(labels, Object.keys(labels).sort());
  if (derived !== undefined) derived.key = intern(key);
  return key;
}

function keyOfNames(labels: Labels, names: readonly string[]): string {
  let key = '';
  for (const name of names) key += keyPart(name, labels[name]);
  return key;
}

function keyPart(name: string, value: string | undefined): string {
  return value === undefined ? '' : `${name.length}:${name}${value.length}:${value}`;
}

/** Applies a `by`, `without`, `on` or `ignoring` clause. */
export class Grouper {
  readonly #names: ReadonlySet<string>;
  readonly #sortedKept: string[] | undefined;

  readonly #clause: string;

  constructor({ keeps, labels }: Grouping) {
    this.#clause = intern(JSON.stringify([keeps, labels]));
    this.#names = new Set(keeps ? labels : [...labels, METRIC_NAME]);
    this.#sortedKept = keeps ? [...this.#names].sort() : undefined;
  }

  keyOf(labels: Labels): string {
    if (this.#sortedKept?.length === 0) return '';
    const grouped = groupedOf(labels, this.#clause);
    if (grouped?.key !== undefined) return grouped.key;
    const names =
      this.#sortedKept ??
      Object.keys(labels)
        .filter((name) => !this.#names.has(name))
        .sort();
    const key = keyOfNames(labels, names);
    if (grouped !== undefined) grouped.key = intern(key);
    return key;
  }

  /** As {@link keyOf}. A `by` clause needs only its own labels of the series. */
  keyAt(table: SeriesTable, column: number): string {
    if (this.#sortedKept === undefined || table.hasLabelSets === true)
      return this.keyOf(table.labels(column));
    let key = '';
    for (const name of this.#sortedKept) key += keyPart(name, table.label(column, name));
    return key;
  }

  labelsOf(labels: Labels): Labels {
    const grouped = groupedOf(labels, this.#clause);
    if (grouped?.labels !== undefined) return grouped.labels;
    const kept = filterLabels(labels, (name) => this.#names.has(name) === (this.#sortedKept !== undefined));
    if (grouped === undefined) return kept;
    grouped.labels = markReused(kept);
    return grouped.labels;
  }
}

/** Sorts by label set in Prometheus' order: pair by pair, in the order of the names. */
export function sortByLabels<T>(items: readonly T[], labelsOf: (item: T) => Labels): T[] {
  if (items.length < 2) return [...items];
  const keys = items.map((item) => sortKeyOf(labelsOf(item)));
  const order = keys.map((_, i) => i);
  order.sort((a, b) => (keys[a] === keys[b] ? 0 : (keys[a] as string) < (keys[b] as string) ? -1 : 1));
  return order.map((i) => items[i] as T);
}

function sortKeyOf(labels: Labels): string {
  const derived = derivedOf(labels);
  if (derived?.sortKey !== undefined) return derived.sortKey;
  const names = Object.keys(labels).sort();
  const key = codePointKey(names.map((name) => `${name}\0${labels[name]}`).join('\0'));
  if (derived !== undefined) derived.sortKey = intern(key);
  return key;
}

/** `{a="1", b="2"}` */
export function formatLabels(labels: Labels): string {
  const pairs = Object.keys(labels)
    .sort(compareText)
    .map((name) => `${quoteName(name)}=${quote(labels[name] as string)}`);
  return `{${pairs.join(', ')}}`;
}
