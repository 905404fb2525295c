import { silentLogger, sleep, type Fault } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import type { RequestHistograms, SampleBatch } from '@ringwatch/samples';
import { onTestFinished } from 'vitest';
import { Notifier } from '../delivery/notifier.ts';
import type { Receiver } from '../delivery/receiver.ts';
import { stateOf, type RuleSample } from '../rule-state.ts';
import type { AlertNotice, Rule } from '../rule.ts';
import { compileTemplate } from '../template/template.ts';
import { ALERT_LIMITS, type AlertLimits } from './alert-budget.ts';
import { ControlModel, ControlReplica } from './control-model.suite.ts';
import { expandTemplates } from './expansion.ts';
import type { RuleQuery } from './ports.ts';
import { RuleEvaluator } from './rule-evaluator.ts';

export interface WrittenSample {
  readonly hostId: string;
  readonly key: string;
  readonly timeMs: number;
  readonly value: number | 'stale';
}

export function samplesIn({ hosts }: SampleBatch): WrittenSample[] {
  return hosts.flatMap((host) =>
    host.keys.map((key, at) => {
      const value = host.isStaleAt(at) ? 'stale' : (host.values[at] as number);
      return { hostId: host.hostId, key, timeMs: host.timesMs[at] as number, value };
    }),
  );
}

/** Longer than one interval of a test rule. */
const ROUND_MS = 6_000;

/** One leader at a time, over a shared control group. */
export class Bench {
  readonly clock = new FakeClock();
  readonly group = new ControlModel(this.clock);
  readonly sent: AlertNotice[] = [];
  readonly queries: RuleQuery[] = [];
  readonly written: WrittenSample[] = [];
  hosts = ['a'];
  gaps: string[] = [];
  truncatedHosts: string[] | undefined;
  /** The hosts whose partition accepts no writes. */
  blocked: string[] = [];
  isConfigured = true;
  durationMsOf = (_expression: string): number => 1;
  samplesOf = (_query: RuleQuery): RuleSample[] | Promise<RuleSample[]> =>
    this.hosts.map((instance) => ({ labels: { instance }, value: 7 }));
  /** Runs before each write, and can delay or fail it. */
  beforeWrite = (): Promise<void> => sleep(this.clock, 1);
  evaluator: RuleEvaluator;
  notifier: Notifier | undefined;

  constructor(
    public rules: readonly Rule[],
    private readonly limits: Partial<AlertLimits> = {},
    /** If there are any, each leader has a real notifier, and `sent` stays empty. */
    public receivers: readonly Receiver[] = [],
  ) {
    this.evaluator = this.startLeader();
  }

  isCurrent = (): boolean => this.isConfigured;

  /** @param electionMs the broker is a follower for this long. */
  startLeader(electionMs = 0): RuleEvaluator {
    const [{ clock }, log] = [this, new ControlReplica(this.group)];
    const query = async (request: RuleQuery) => {
      this.queries.push(request);
      await sleep(clock, this.durationMsOf(request.expression));
      const samples = await this.samplesOf(request);
      const runQuery = async (expression: string) => this.samplesOf({ ...request, expression });
      const context = { runQuery, compile: compileTemplate, checkpoint: () => undefined };
      const expansions = await expandTemplates(request.templates, samples, context);
      const { gaps, truncatedHosts } = this;
      return { samples, expansions, gaps, ...(truncatedHosts && { truncatedHosts }) };
    };
    const write = async (
      batch: SampleBatch,
      _rule: string,
      histograms?: RequestHistograms,
    ): Promise<Fault | undefined> => {
      await this.beforeWrite();
      this.written.push(...samplesIn(batch), ...(histograms ? samplesIn(histograms.batch) : []));
      return histograms?.invalid?.first;
    };
    const { receivers } = this;
    const delivery = { receivers, log, clock, random: new SeededRandom(1), logger: silentLogger };
    this.notifier = receivers.length > 0 ? new Notifier(delivery) : undefined;
    const notifier = this.notifier ?? {
      send: (alerts: readonly AlertNotice[]) => this.sent.push(...alerts),
      clear: () => 0,
    };
    const limits = { ...ALERT_LIMITS, ...this.limits };
    const evaluator = new RuleEvaluator({
      log,
      source: this,
      query,
      write,
      histogramLimits: () => ({ schemaMax: 0, bucketsMax: 4 }),
      notifier,
      clock,
      logger: silentLogger,
      limits,
      findBlockedHosts: () => (this.blocked.length > 0 ? (host) => this.blocked.includes(host) : undefined),
    });
    if (electionMs === 0) this.group.elect(log);
    else clock.after(electionMs, () => this.group.elect(log));
    void evaluator.run();
    onTestFinished(() => evaluator.stop());
    return (this.evaluator = evaluator);
  }

  /** Advances the clock. @returns the committed alerts of all rules, as `host state`. */
  async after(ms = ROUND_MS): Promise<string[]> {
    await this.clock.advance(ms);
    const alerts = [...this.group.state.alerts.values()].flatMap((rule) => [...rule.alerts.values()]);
    return alerts.map((alert) => `${alert.labels['instance']} ${stateOf(alert)}`);
  }

  get reasons(): (string | undefined)[] {
    return this.evaluator.statuses.map(({ last }) => last?.fault?.reason);
  }
}
