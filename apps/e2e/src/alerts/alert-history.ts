/** Collects the state changes of alerts from a Prometheus API. An alert is named by its formatted labels. */
import { formatLabels, type Labels } from '@ringwatch/promql';

export interface ApiRule {
  readonly name: string;
  readonly query: string;
  readonly health: string;
  readonly lastError?: string;
  readonly lastEvaluation: string;
  /** The duration of the last evaluation, in seconds. */
  readonly evaluationTime: number;
  /** Only ringwatch reports it. */
  readonly samplesRead?: number;
  readonly alerts: readonly {
    readonly labels: Labels;
    readonly annotations: Labels;
    readonly state: string;
    readonly activeAt: string;
  }[];
}

/** A recording rule has no `alerts`. */
type ListedRule = Omit<ApiRule, 'alerts'> & Partial<Pick<ApiRule, 'alerts'>>;

interface Change {
  readonly state: string;
  /** The time of the first evaluation that had the state. */
  readonly timeMs: number;
}

async function dataOf<T>(url: string): Promise<T> {
  return ((await (await fetch(url)).json()) as { data: T }).data;
}

export async function listRules(api: string): Promise<ApiRule[]> {
  const { groups } = await dataOf<{ groups: { rules: ListedRule[] }[] }>(`${api}/api/v1/rules`);
  return groups.flatMap(({ rules }) => rules.map((rule) => ({ ...rule, alerts: rule.alerts ?? [] })));
}

export class AlertHistory {
  /** `previousMs` is the time of the previous evaluation that was observed, normally one interval earlier. */
  readonly changes = new Map<string, (Change & { readonly previousMs: number })[]>();
  /** Every combination of labels and annotations that was observed. */
  readonly annotations = new Set<string>();
  readonly #last = new Map<string, { timeMs: number; states: ReadonlyMap<string, string> }>();

  observe(rules: readonly ApiRule[]): void {
    for (const { query, lastEvaluation, alerts } of rules) {
      for (const { labels, annotations } of alerts)
        this.annotations.add(formatLabels(labels) + formatLabels(annotations));
      const [timeMs, last] = [Date.parse(lastEvaluation), this.#last.get(query)];
      if (timeMs === last?.timeMs) continue;
      const states = new Map(alerts.map(({ labels, state }) => [formatLabels(labels), state]));
      for (const alert of new Set([...states.keys(), ...(last?.states.keys() ?? [])])) {
        if (states.get(alert) === last?.states.get(alert)) continue;
        const change = { state: states.get(alert) ?? 'inactive', timeMs, previousMs: last?.timeMs ?? timeMs };
        this.changes.set(alert, [...(this.changes.get(alert) ?? []), change]);
      }
      this.#last.set(query, { timeMs, states });
    }
  }
}

/** Reads the changes from Prometheus' series `ALERTS`, which has the exact evaluation times. */
export async function prometheusChanges(url: string, intervalMs: number): Promise<Map<string, Change[]>> {
  type Matrix = { result: { metric: Labels; values: [number, string][] }[] };
  const samples = new Map<string, Change[]>();
  for (const { metric, values } of (await dataOf<Matrix>(`${url}/api/v1/query?query=ALERTS[1h]`)).result) {
    const { __name__: _, alertstate: state = '', ...labels } = metric;
    const points = values.map(([seconds]) => ({ state, timeMs: Math.round(seconds * 1_000) }));
    samples.set(formatLabels(labels), [...(samples.get(formatLabels(labels)) ?? []), ...points]);
  }
  const changesOf = (points: readonly Change[]): Change[] =>
    points
      .toSorted((a, b) => a.timeMs - b.timeMs)
      .flatMap((point, at, sorted) => {
        const isLast = (sorted[at + 1]?.timeMs ?? Infinity) > point.timeMs + 1.5 * intervalMs;
        return isLast ? [point, { state: 'inactive', timeMs: point.timeMs + intervalMs }] : [point];
      })
      .filter(({ state }, at, all) => state !== all[at - 1]?.state);
  return new Map([...samples].map(([alert, points]) => [alert, changesOf(points)]));
}
