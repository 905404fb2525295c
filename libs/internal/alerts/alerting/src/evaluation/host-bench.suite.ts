/** The evaluator with real built-in rules, whose queries run on recorded samples in steps of 15 s. */
import { evaluate, MemorySource, parse, type Labels } from '@ringwatch/promql';
import { builtInRule } from '../built-in-rules.ts';
import type { Receiver } from '../delivery/receiver.ts';
import { stateOf, type Alert, type RuleSample } from '../rule-state.ts';
import type { Rule } from '../rule.ts';
import { Bench } from './bench.suite.ts';
import type { RuleQuery } from './ports.ts';

export const STEP_MS = 15_000;
/** No rule reads further back. */
const KEPT_MS = 15 * 60_000;

export type Sample = readonly [labels: Labels, value: number | 'stale'];

export class HostBench {
  readonly bench: Bench;
  /** The rules about hosts omit these hosts, as the query thread does. */
  readonly retired = new Set<string>();
  readonly lateness = new Map<string, RuleSample['lateness']>();
  readonly #series = new Map<string, { labels: Labels; samples: [number, number | 'stale'][] }>();
  readonly #trees = new Map<string, ReturnType<typeof parse>>();
  #source = new MemorySource();

  /** @param read returns the samples of one step. */
  constructor(
    rules: readonly (string | Rule)[],
    private readonly read: () => readonly Sample[],
    receivers: readonly Receiver[] = [],
  ) {
    this.bench = new Bench(
      rules.map((rule) => (typeof rule === 'string' ? (builtInRule(rule) as Rule) : rule)),
      {},
      receivers,
    );
    this.bench.samplesOf = (query) => this.#evaluate(query);
  }

  async run(durationMs: number): Promise<void> {
    for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs += STEP_MS) {
      this.#record();
      await this.bench.clock.advance(STEP_MS);
    }
  }

  /** The committed alerts of a rule that are not resolved. */
  active(key: string): Alert[] {
    const alerts = [...(this.bench.group.state.alerts.get(key)?.alerts.values() ?? [])];
    return alerts.filter((alert) => stateOf(alert) !== 'resolved');
  }

  #record(): void {
    const nowMs = this.bench.clock.nowMs();
    const alerts = this.active('HostOffline').map((alert): Sample => {
      return [{ ...alert.labels, __name__: 'ALERTS', alertstate: stateOf(alert) }, 1];
    });
    for (const [key, { labels }] of this.#series)
      if (labels['__name__'] === 'ALERTS') this.#series.delete(key);
    for (const [labels, value] of [...this.read(), ...alerts]) {
      const key = JSON.stringify(labels);
      const series = this.#series.get(key) ?? { labels, samples: [] };
      series.samples = [...series.samples.filter(([timeMs]) => timeMs > nowMs - KEPT_MS), [nowMs, value]];
      this.#series.set(key, series);
    }
    this.#source = new MemorySource();
    for (const { labels, samples } of this.#series.values()) this.#source.add(labels, samples);
  }

  async #evaluate({ expression, timeMs, isolation, marksLateHosts }: RuleQuery): Promise<RuleSample[]> {
    const tree = this.#trees.get(expression) ?? parse(expression);
    this.#trees.set(expression, tree);
    const { value } = await evaluate(tree, { source: this.#source, time: timeMs });
    const samples = ('series' in value ? value.series : []).map(({ labels, values }) => {
      const lateness = marksLateHosts ? this.lateness.get(labels['instance'] ?? '') : undefined;
      return { labels, value: values[0] as number, lateness };
    });
    return samples.filter(
      ({ labels }) => isolation !== 'hosts' || !this.retired.has(labels['instance'] ?? ''),
    );
  }
}
