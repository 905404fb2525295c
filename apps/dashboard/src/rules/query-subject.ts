/** Derives the labels in the summary and the link of a new rule from the current series of its query. */
import { HOST_LABELS, REPLICA_LABELS } from '@ringwatch/host-measures';
import { hostOf } from '../alerts/active-alerts.ts';
import { CHART_URL, hostChartTemplate } from '../alerts/annotation-links.ts';
import { queryInstant, type Labels } from '../chart/prometheus-api.ts';
import { usePolled } from '../chart/use-polled.ts';
import { SYSTEM_JOB } from '../system/system-job.ts';
import type { AlertDraft } from './alert-draft.ts';
import { DEBOUNCE_MS } from './alert-preview.tsx';

const SERIES_MAX = 1_000;
const NAMED_LABELS_MAX = 3;
/** The first of these labels is named even while a host has only one series. */
const PART_LABELS = ['program', 'mountpoint', 'device', 'name'];
const UNNAMED_LABELS = new Set(['__name__', ...HOST_LABELS, ...REPLICA_LABELS]);
/** The host id of an imported series, as a pipeline of a template. */
const IMPORTED_HOST_ID = 'or $labels.host_name (stripPort $labels.instance) $labels.host';

/** Returns the draft with the labels of its summary and a link to its host. A measure already has both. */
export function useQuerySubject(draft: AlertDraft): AlertDraft {
  const query = draft.choice === undefined ? draft.query.trim() : '';
  const load = async (signal: AbortSignal): Promise<Labels[]> => {
    if (query === '') return [];
    await new Promise((resolve) => setTimeout(resolve, DEBOUNCE_MS));
    const { series } = await queryInstant(query, undefined, SERIES_MAX, signal);
    return series.map(({ metric }) => metric);
  };
  // The preview reports a query's error.
  const { value: series = [], loading } = usePolled(query, load, undefined);
  if (loading || series.length === 0) return draft;
  const link = hostLinkOf(series, query);
  const links = link === undefined ? [] : [{ name: CHART_URL, value: link }];
  const annotations = [...links, ...(draft.annotations ?? [])];
  return { ...draft, namedLabels: distinguishingLabels(series), annotations };
}

/** Returns few labels that distinguish the series of a host. */
function distinguishingLabels(series: readonly Labels[]): string[] {
  const names = [...new Set(series.flatMap((labels) => Object.keys(labels)))];
  const candidates = names.filter((name) => /^[a-z_]\w*$/i.test(name) && !UNNAMED_LABELS.has(name));
  const countGroups = (by: readonly string[]): number =>
    new Set(series.map((labels) => JSON.stringify([hostOf(labels), ...by.map((name) => labels[name])]))).size;
  const chosen = PART_LABELS.filter((name) => candidates.includes(name)).slice(0, 1);
  for (const name of candidates) {
    if (chosen.length === NAMED_LABELS_MAX) break;
    if (countGroups([...chosen, name]) > countGroups(chosen)) chosen.push(name);
  }
  return chosen;
}

/** Returns undefined unless each series is about a host. The host of a probe only runs the check. */
function hostLinkOf(series: readonly Labels[], query: string): string | undefined {
  const isOfHosts = series.every((labels) => hostOf(labels) !== undefined && labels['job'] !== SYSTEM_JOB);
  if (!isOfHosts || /\bprobe_/.test(query)) return undefined;
  const topic = /\b(?:program|cgroup)_/.test(query) ? 'programs' : undefined;
  const isInstance = series.every((labels) => hostOf(labels) === labels['instance']);
  return isInstance ? hostChartTemplate(topic) : hostChartTemplate(topic, IMPORTED_HOST_ID);
}
