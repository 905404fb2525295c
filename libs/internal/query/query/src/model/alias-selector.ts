/** Translates a selector of node exporter's names into selectors of the agent's series. */
import { ALIASES_OFF_METRIC, EXPORTER_ALIASES, type ExporterAlias } from '@ringwatch/metrics';
import { METRIC_NAME, type Labels, type Matcher } from '@ringwatch/promql';
import { derivedOf, markReused, withLabels } from '@ringwatch/promql/internal';
import { hostOfSeries, REPORT_JOB } from '@ringwatch/samples';
import { INSTANCE } from './host-labels.ts';
import { listedValues, SeriesFilter } from './series-filter.ts';

/** The agent's only series of a file system that has the label `device`. It is in every report. */
export const MOUNT_METRIC = 'filesystem_readonly';
export const ALIASES_OFF_MATCHERS: readonly Matcher[] = [nameMatcher(ALIASES_OFF_METRIC)];
export const UP_MATCHERS: readonly Matcher[] = [nameMatcher('up')];
const UNAME_METRIC = 'uname_info';
const BY_NAME = new Map(EXPORTER_ALIASES.map((alias) => [alias.name, alias]));
const OF_REPORTS: Matcher = { name: 'job', type: '=', value: REPORT_JOB };
/** Parsed expressions are cached, so their matchers recur. */
const translated = new WeakMap<readonly Matcher[], readonly AliasSelector[]>();
/** By the reused label set of a source series, which has at most one alias. */
const aliasLabels = new WeakMap<Labels, Labels>();

export class AliasSelector {
  /** Selects the agent's series. */
  readonly sourceMatchers: readonly Matcher[];
  /** Selects the stored series that take precedence. Their target labels and devices may differ. */
  readonly storedMatchers: readonly Matcher[];
  readonly needsDevice: boolean;
  /** Tests the labels that differ between the source and the alias. */
  readonly filter: SeriesFilter;

  constructor(
    readonly alias: ExporterAlias,
    matchers: readonly Matcher[],
  ) {
    const { name, source, where = {} } = alias;
    this.needsDevice = source.startsWith('filesystem_') && source !== MOUNT_METRIC;
    const changed = new Set(Object.keys(where));
    if (this.needsDevice) changed.add('device');
    if (source === UNAME_METRIC) changed.add('nodename');
    const kept = matchers.filter((matcher) => matcher.name !== METRIC_NAME && !changed.has(matcher.name));
    const fixed = Object.entries(where).map(([label, value]): Matcher => ({ name: label, type: '=', value }));
    this.sourceMatchers = [nameMatcher(source), OF_REPORTS, ...fixed, ...kept];
    this.storedMatchers = [nameMatcher(name), ...kept.filter((matcher) => matcher.name === 'mode')];
    this.filter = new SeriesFilter(matchers.filter((matcher) => changed.has(matcher.name)));
  }

  /** The labels of the alias, without `device`. */
  labelsOf(source: Labels): Labels {
    const known = aliasLabels.get(source);
    if (known !== undefined) return known;
    const changes = Object.keys(this.alias.where ?? {}).map((name): [string, string | undefined] => [
      name,
      undefined,
    ]);
    changes.push([METRIC_NAME, this.alias.name]);
    // The agent omits a node name that equals its host id, so that hosts can share a schema.
    if (this.alias.source === UNAME_METRIC)
      changes.push(['nodename', source['nodename'] ?? source[INSTANCE]]);
    const labels = withLabels(source, changes);
    if (derivedOf(source) === undefined) return labels;
    const reused = markReused(labels);
    aliasLabels.set(source, reused);
    return reused;
  }
}

/** A selector that accepts the agent's name gets no alias of it, so that no sample is returned twice. */
export function aliasSelectorsOf(matchers: readonly Matcher[]): readonly AliasSelector[] {
  const selectors = translated.getOrInsertComputed(matchers, () => translate(matchers));
  return selectors;
}

function translate(matchers: readonly Matcher[]): AliasSelector[] {
  if (!matchers.some(asksForExporter)) return [];
  const candidates =
    listedValues(matchers, METRIC_NAME)?.flatMap((name) => BY_NAME.get(name) ?? []) ?? EXPORTER_ALIASES;
  if (candidates.length === 0) return [];
  const filter = new SeriesFilter(matchers.filter(({ name }) => name === METRIC_NAME || name === 'job'));
  if (!filter.mayMatchHost({ job: REPORT_JOB })) return [];
  return candidates
    .filter(({ name, source }) => filter.matchesName(name) && !filter.matchesName(source))
    .map((alias) => new AliasSelector(alias, matchers));
}

/** A general pattern or an exclusion selects stored series only. */
function asksForExporter({ name, type, value }: Matcher): boolean {
  return name === METRIC_NAME && (type === '=' || type === '=~') && value.includes('node');
}

/** Whether an alias may have exactly the labels of this stored series. */
export function mayEqualAlias(labels: Labels): boolean {
  return labels['job'] === REPORT_JOB && BY_NAME.has(labels[METRIC_NAME] ?? '');
}

/**
 * Identifies the target of a series that `host_name` moves away from the host of its `instance`. Such a
 * series hides an alias only while the target's `up` has moved too. Otherwise an exporter of another machine
 * has exposed the label.
 */
export function findMovedTarget(labels: Labels, hostId: string): string | undefined {
  const instance = labels[INSTANCE];
  if (labels['host_name'] === undefined || instance === undefined || instance === hostId) return undefined;
  if (hostOfSeries((name) => (name === INSTANCE ? instance : undefined)) === hostId) return undefined;
  return JSON.stringify([hostId, instance, labels['job']]);
}

export function nameMatcher(value: string): Matcher {
  return { name: METRIC_NAME, type: '=', value };
}

/** Identifies the file system of a series. */
export function mountOf(labels: Labels): string {
  return JSON.stringify([labels[INSTANCE], labels['mountpoint'], labels['fstype']]);
}
