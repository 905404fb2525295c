/**
 * Three production evaluators with their notifiers, under elections, restarts, unread configuration,
 * uncertain commits, partial and failed queries, downtime, silences, and receivers that fail or reject one
 * group. A calm period follows. The simulation checks:
 *
 * 1. No false resolution: an alert ends, or restarts its `for`, only if its condition was false.
 * 2. No early, false or silenced alert, and no notification from a deposed leader.
 * 3. No lost alert: a long condition fires, each firing that is not wholly silenced reaches the webhook (or a
 *    later one of its labels does), and in the end all receivers match the conditions. The mailbox gets each
 *    firing that outlasts its `group_wait` under one leader.
 * 4. Only a request that was in flight at a failover is repeated, and no receiver gets a resolution of an
 *    alert that it never got.
 */
import type { RuleAlerts } from '@ringwatch/cluster';
import { Fault, randomBelow, silentLogger, sleep } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { HOST_LIVENESS } from '../built-in/host-liveness.ts';
import type { GroupMessage } from '../delivery/group-message.ts';
import { Notifier } from '../delivery/notifier.ts';
import { Refusal, type SendResult } from '../delivery/receiver.ts';
import { stateOf, type Alert } from '../rule-state.ts';
import type { AlertLabels } from '../rule.ts';
import { SilenceIndex } from '../silences/silence-index.ts';
import { compileTemplate } from '../template/template.ts';
import { ControlModel, ControlReplica } from './control-model.suite.ts';
import { expandTemplates } from './expansion.ts';
import type { EvaluatorOptions } from './leader-term.ts';
import type { RuleQuery, RuleQueryResult } from './ports.ts';
import { RepeatModel } from './repeat-model.suite.ts';
import { RuleEvaluator } from './rule-evaluator.ts';
import { TAKEOVER_HOLD_MS } from './rule-runner.ts';
import { MAIL, SilenceModel } from './silence-model.suite.ts';
import { testRule } from './test-rule.suite.ts';

const HOSTS = ['a', 'b', 'c', 'd'];
const RULES = [
  testRule('Now'),
  testRule('Later', { forMs: 40_000 }),
  testRule('Sticky', { expression: 'hot > 0', keepFiringForMs: 20_000 }),
];
const NO_RULES: typeof RULES = [];
/** Enough to spread the queries. */
const QUERY_WORK = 50_000_000;
const FAULTS_MS = 600_000;
const CALM_MS = 330_000;
/** The longest time from an evaluation to its commit. */
const COMMIT_DELAY_MS_MAX = 20_000;
/** A firing that lasts this long under one leader has outlasted a slow commit and `group_wait`. */
const NOTICED_MS = 20_000;
/** A condition that lasts this long must fire every rule, whatever the faults. */
const LONG_CONDITION_MS = 180_000;

interface Broker {
  readonly replica: ControlReplica;
  readonly evaluator: RuleEvaluator;
}

interface PostedAlert {
  readonly labels: AlertLabels;
  readonly status?: string;
  readonly startsAt: string;
  readonly endsAt: string;
}

const seriesOf = (labels: AlertLabels): string => `${labels['alertname']}/${labels['instance']}`;

export class AlertSimulation {
  /** Plants a bug in the wiring of each evaluator. */
  rewire = (options: EvaluatorOptions): EvaluatorOptions => options;
  readonly #clock = new FakeClock();
  readonly #random: SeededRandom;
  readonly #group = new ControlModel(this.#clock);
  readonly #silences = new SilenceModel(this.#group);
  /** The periods without a leader. */
  readonly #downtimes: (readonly [fromMs: number, toMs: number])[] = [];
  /** The receivers reject this alert name until the second half of the calm period. */
  #rejected: string | undefined;
  readonly #brokers: Broker[] = [];
  /** The periods in which each host's condition is true. */
  readonly #conditions = new Map<string, (readonly [fromMs: number, toMs: number])[]>();
  /** The latest committed version of each alert that fired, by series and time. */
  readonly #firings = new Map<
    string,
    { series: string; labels: AlertLabels; firedAtMs: number; resolvedAtMs: number }
  >();
  /** The latest alert of each series, by receiver. */
  readonly #received = {
    mail: new Map<string, PostedAlert>(),
    webhook: new Map<string, PostedAlert>(),
    alertmanager: new Map<string, PostedAlert>(),
  };
  readonly #repeats = {
    mail: new RepeatModel(this.#clock, true),
    webhook: new RepeatModel(this.#clock, false),
  };
  /** The wall times at which a leader ended or began. */
  readonly #failovers: number[] = [];
  readonly #untilMs = { partial: 0, failing: 0, empty: 0, webhook: 0, mail: 0, outdated: 0, alertmanager: 0 };
  readonly #violations: string[] = [];
  #isCalm = false;
  peerQueries = 0;

  /** @param hasPeers whether unreliable peers run some of the queries. */
  constructor(
    seed: number,
    private readonly hasPeers = false,
  ) {
    this.#random = new SeededRandom(seed);
    this.#rejected = seed % 2 === 0 ? 'Sticky' : undefined;
    const endMs = this.#clock.nowMs() + FAULTS_MS;
    for (const host of HOSTS) {
      const periods: [number, number][] = [];
      for (let fromMs = this.#clock.nowMs() + this.#below(60_000); fromMs < endMs;) {
        const toMs = fromMs + this.#below(this.#below(2) === 0 ? 30_000 : 300_000);
        periods.push([fromMs, toMs < endMs ? toMs : Infinity]);
        fromMs = toMs + this.#below(60_000);
      }
      this.#conditions.set(host, periods);
    }
    this.#group.outcome = () => (['lost', 'late'] as const)[this.#isCalm ? 2 : this.#below(20)] ?? 'ok';
    this.#group.onCommit = (rule, before) => this.#checkCommit(before, this.#group.state.alerts.get(rule));
  }

  /** @returns the violations, and the number of committed entries. */
  async run(): Promise<{ readonly violations: readonly string[]; readonly entries: number }> {
    for (let i = 0; i < 3; i++) this.#brokers.push(this.#start(new ControlReplica(this.#group), 0));
    this.#elect(0);
    while (this.#clock.monotonicMs() < FAULTS_MS) {
      await this.#clock.advance(this.#below(30_000));
      await this.#injectFault();
    }
    this.#isCalm = true;
    this.#silences.expireAll();
    await this.#clock.advance(CALM_MS);
    this.#checkOutcome();
    this.#rejected = undefined;
    await this.#clock.advance(CALM_MS);
    this.#checkOutcome();
    for (const { evaluator } of this.#brokers) evaluator.stop();
    return { violations: this.#violations, entries: this.#group.entries.length };
  }

  #below(bound: number): number {
    return randomBelow(this.#random, bound);
  }

  async #injectFault(): Promise<void> {
    const nowMs = this.#clock.nowMs();
    const index = this.#below(3);
    const kinds = [
      'partial',
      'failing',
      'webhook',
      'mail',
      'alertmanager',
      'election',
      'restart',
      'silence',
      'downtime',
    ] as const;
    const kind = kinds[this.#below(kinds.length)] as (typeof kinds)[number];
    if (kind === 'partial' || kind === 'failing') this.#untilMs[kind] = nowMs + this.#below(25_000);
    else if (kind === 'downtime') await this.#stopAllBrokers();
    else if (kind === 'silence') this.#addSilence();
    else if (kind === 'webhook' || kind === 'mail' || kind === 'alertmanager')
      this.#untilMs[kind] = nowMs + this.#below(90_000);
    else {
      if (kind === 'restart') this.#restart(index);
      else this.#elect(index);
      // Agents have not delivered their reports yet, so results are complete and empty.
      this.#untilMs.empty = nowMs + this.#below(2) * 10_000;
    }
  }

  get #leaderIndex(): number {
    return this.#brokers.findIndex(({ replica }) => replica.leaderTerm === this.#group.term);
  }

  #restart(index: number): void {
    const broker = this.#brokers[index];
    if (broker === undefined) return;
    broker.evaluator.stop();
    this.#brokers[index] = this.#start(broker.replica.restarted(), this.#below(3) * 20_000);
    this.#elect(index);
  }

  #addSilence(): void {
    const durationMs = 1 + this.#below(300_000);
    if (this.#below(3) === 0) this.#silences.add('alertname', 'Now', durationMs);
    else this.#silences.add('instance', HOSTS[this.#below(HOSTS.length)] as string, durationMs);
    // The leader applies its own proposal at once.
    for (const { replica } of this.#brokers) replica.catchUp().catch(() => undefined);
  }

  async #stopAllBrokers(): Promise<void> {
    const fromMs = this.#clock.nowMs();
    for (const { evaluator } of this.#brokers) evaluator.stop();
    this.#noteFailover();
    this.#group.elect(undefined);
    await this.#clock.advance(this.#below(90_000));
    this.#downtimes.push([fromMs, this.#clock.nowMs()]);
    for (const [i, { replica }] of this.#brokers.entries())
      this.#brokers[i] = this.#start(replica.restarted(), 0);
    this.#elect(0);
    this.#untilMs.outdated = this.#clock.nowMs() + this.#below(20_000);
  }

  /** Until the senders have delivered their backlog, the last samples before a downtime look current. */
  #isOutdated(host: string, key: string): boolean {
    if (this.#clock.nowMs() >= this.#untilMs.outdated) return false;
    const alerts = [...(this.#group.state.alerts.get(key)?.alerts.values() ?? [])];
    return alerts.some((alert) => alert.labels['instance'] === host && stateOf(alert) !== 'resolved');
  }

  #elect(index: number): void {
    const { term } = this.#group;
    const deposed = this.#brokers.find(({ replica }) => replica.leaderTerm === term)?.replica;
    this.#noteFailover();
    this.#group.elect(this.#brokers[index]?.replica);
    this.#clock.after(this.#below(70_000), () => {
      if (deposed?.leaderTerm === term) deposed.leaderTerm = undefined;
    });
  }

  #noteFailover(): void {
    this.#failovers.push(this.#clock.nowMs());
    for (const model of Object.values(this.#repeats)) model.failovers.push(this.#clock.monotonicMs());
  }

  #start(replica: ControlReplica, configDelayMs: number): Broker {
    const [clock, random, logger] = [this.#clock, this.#random, silentLogger];
    const configAtMs = clock.monotonicMs() + configDelayMs;
    const isCurrent = (): boolean => clock.monotonicMs() >= configAtMs;
    const source = {
      isCurrent,
      get rules() {
        return isCurrent() ? RULES : NO_RULES;
      },
    };
    const silences = new SilenceIndex(() => replica.silences, clock);
    const programs = (['webhook', 'alertmanager'] as const).map((kind) => ({
      kind,
      name: kind,
      post: (body: string, signal: AbortSignal) => this.#post(kind, body, signal),
    }));
    const real = new Notifier({
      receivers: [...programs, { ...MAIL, send: this.#mail }],
      silences,
      log: replica,
      clock,
      random,
      logger,
    });
    const notifier: EvaluatorOptions['notifier'] = {
      clear: () => real.clear(),
      send: (alerts) => {
        this.#check(replica.leaderTerm === this.#group.term, 'a deposed leader sent alerts');
        real.send(alerts);
      },
    };
    // No `ALERTS` write succeeds, and notifications must not depend on that.
    const write = (): Promise<never> =>
      sleep(clock, 60_000).then(() => Promise.reject(new Fault('unavailable', 'no leader')));
    const peers = { available: () => (this.hasPeers ? ['b', 'c'] : []), query: this.#queryPeer };
    const options = { log: replica, source, query: this.#query, peers, write, notifier, clock, logger };
    const evaluator = new RuleEvaluator(this.rewire(options));
    void evaluator.run();
    return { replica, evaluator };
  }

  readonly #query = async ({ expression, timeMs, templates }: RuleQuery): Promise<RuleQueryResult> => {
    await sleep(this.#clock, this.#below(10) === 0 ? 3_000 : 5);
    const nowMs = this.#clock.nowMs();
    if (nowMs < this.#untilMs.failing) throw new Fault('unavailable', 'the query failed');
    // These hosts are no machines: host-model.suite.ts has the holds.
    if (expression === HOST_LIVENESS) return { samples: [], expansions: new Map(), gaps: [] };
    const isPartial = nowMs < this.#untilMs.partial;
    const hosts = HOSTS.filter(
      (host) =>
        (this.#isTrue(host, timeMs) || templates.every(({ key }) => this.#isOutdated(host, key))) &&
        !(isPartial && this.#below(2) === 0),
    );
    const present = nowMs < this.#untilMs.empty ? [] : hosts;
    const samples = present.map((instance) => ({ labels: { instance }, value: 1 }));
    const context = { runQuery: async () => [], compile: compileTemplate, checkpoint: () => undefined };
    const expansions = await expandTemplates(templates, samples, context);
    return { samples, expansions, gaps: isPartial ? ['a gap'] : [], work: QUERY_WORK };
  };

  /** A peer crashes, hangs or is cut off, even in the calm period. */
  readonly #queryPeer = async (
    _: string,
    query: RuleQuery,
    signal: AbortSignal,
  ): Promise<RuleQueryResult> => {
    this.peerQueries++;
    const fault = (['crash', 'hang', 'cut off'] as const)[this.#below(20)];
    if (fault === undefined) return this.#query(query);
    if (fault === 'cut off') return { samples: [], expansions: new Map(), gaps: ['no leader'] };
    if (fault === 'hang') await sleep(this.#clock, 3_600_000, signal);
    throw new Fault('unavailable', 'the peer failed');
  };

  async #post(kind: 'webhook' | 'alertmanager', body: string, signal: AbortSignal): Promise<void> {
    if (this.#clock.nowMs() < this.#untilMs[kind]) {
      if (this.#below(2) === 0) await sleep(this.#clock, 60_000, signal);
      signal.throwIfAborted();
      throw new Refusal('status 503');
    }
    const payload = JSON.parse(body) as PostedAlert[] | { readonly alerts: PostedAlert[] };
    const alerts = Array.isArray(payload) ? payload : payload.alerts;
    if (alerts.some(({ labels }) => labels['alertname'] === this.#rejected)) throw new Refusal('status 500');
    this.#receiveAll(kind, alerts);
  }

  readonly #mail = async ({ groupLabels, firing, resolved }: GroupMessage): Promise<SendResult> => {
    if (this.#clock.nowMs() < this.#untilMs.mail || groupLabels['alertname'] === this.#rejected)
      throw new Refusal('status 451');
    const alerts = [...firing, ...resolved].map(({ labels, isResolved, startsAtMs, endsAtMs }) => ({
      labels,
      status: isResolved ? 'resolved' : 'firing',
      startsAt: new Date(startsAtMs).toISOString(),
      endsAt: new Date(endsAtMs).toISOString(),
    }));
    this.#receiveAll('mail', alerts);
    // A kill now hits a message that has arrived, and is not recorded.
    if (!this.#isCalm && this.#below(10) === 0) this.#clock.after(1, () => this.#restart(this.#leaderIndex));
    await sleep(this.#clock, 2 + this.#below(3_000));
    return {};
  };

  #receiveAll(kind: 'webhook' | 'mail' | 'alertmanager', alerts: readonly PostedAlert[]): void {
    for (const alert of alerts) this.#receive(kind, alert);
    if (kind === 'alertmanager') return;
    const received = alerts.map(({ labels, status, startsAt }) => ({
      series: seriesOf(labels),
      startsAtMs: Date.parse(startsAt),
      isResolved: status === 'resolved',
    }));
    for (const violation of this.#repeats[kind].receive(received))
      this.#check(false, `at the ${kind}, ${violation}`);
  }

  #receive(kind: 'webhook' | 'mail' | 'alertmanager', alert: PostedAlert): void {
    const { labels, status, startsAt } = alert;
    const series = seriesOf(labels);
    // A deposed leader may still retry what it queued earlier, so receivers order by the start time.
    const known = this.#received[kind].get(series);
    const isOutdated = known?.startsAt === startsAt && known.status === 'resolved';
    if (startsAt >= (known?.startsAt ?? '') && !isOutdated) this.#received[kind].set(series, alert);
    const isTrue = this.#isTrue(labels['instance'], Date.parse(alert.endsAt));
    this.#check(status !== 'resolved' || !isTrue, `the ${kind} saw ${series} falsely resolved`);
    const firing = this.#firings.get(`${series} ${Date.parse(startsAt)}`);
    this.#check(firing !== undefined, `the ${kind} got ${series}, which never fired`);
    const isForbidden =
      status === 'firing' &&
      this.#silences.forbids(labels, Date.parse(startsAt), firing?.resolvedAtMs === Infinity);
    this.#check(!isForbidden, `the ${kind} got ${series} despite a silence`);
  }

  /** Whether a host's condition is true throughout a period. */
  #isTrue(host: string | undefined, fromMs: number, toMs = fromMs): boolean {
    return this.#conditions.get(host ?? '')?.some(([start, end]) => start <= fromMs && toMs < end) === true;
  }

  #checkCommit(before: RuleAlerts | undefined, after: RuleAlerts | undefined): void {
    const nowMs = this.#clock.nowMs();
    for (const [id, alert] of before?.alerts ?? []) {
      const next = after?.alerts.get(id);
      if (stateOf(alert) === 'resolved' || (next !== undefined && continues(alert, next))) continue;
      const fromMs = Math.max(alert.activeAtMs, nowMs - COMMIT_DELAY_MS_MAX);
      const wasTrue = this.#isTrue(alert.labels['instance'], fromMs, nowMs);
      this.#check(!wasTrue, `${seriesOf(alert.labels)} ended while its condition was true`);
    }
    for (const { labels, activeAtMs, firedAtMs, resolvedAtMs = Infinity } of after?.alerts.values() ?? []) {
      if (firedAtMs === undefined) continue;
      const series = seriesOf(labels);
      this.#firings.set(`${series} ${firedAtMs}`, { series, labels, firedAtMs, resolvedAtMs });
      if (resolvedAtMs !== Infinity) continue;
      const { forMs = 0 } = RULES.find(({ name }) => name === labels['alertname']) ?? {};
      const isJustified = firedAtMs - activeAtMs >= forMs && this.#isTrue(labels['instance'], firedAtMs);
      this.#check(isJustified, `${series} fired too early`);
    }
  }

  #checkOutcome(): void {
    const nowMs = this.#clock.nowMs();
    const { alertmanager, ...direct } = this.#received;
    for (const { series, labels, firedAtMs, resolvedAtMs } of this.#firings.values()) {
      if (labels['alertname'] === this.#rejected || this.#silences.covers(labels, firedAtMs, resolvedAtMs))
        continue;
      const receivers = this.#isNoticed(labels, firedAtMs, resolvedAtMs)
        ? direct
        : { webhook: direct.webhook };
      for (const [kind, received] of Object.entries(receivers))
        this.#check(
          Date.parse(received.get(series)?.startsAt ?? '') >= firedAtMs,
          `${series} was not delivered to the ${kind}`,
        );
    }
    for (const [instance, periods] of this.#conditions) {
      for (const { name: alertname } of RULES) {
        if (alertname === this.#rejected) continue;
        const series = seriesOf({ alertname, instance });
        const isTrue = this.#isTrue(instance, nowMs);
        for (const [kind, received] of Object.entries(direct))
          this.#check(
            (received.get(series)?.status === 'firing') === isTrue,
            `the ${kind} has ${series} wrong`,
          );
        const isFiring = Date.parse(alertmanager.get(series)?.endsAt ?? '') > nowMs;
        this.#check(isFiring === isTrue, `Alertmanager has ${series} wrong`);
        const firings = [...this.#firings.values()].filter((firing) => firing.series === series);
        for (const [fromMs, toMs] of periods.filter(
          ([from, to]) => this.#uptimeMs(from, to) > LONG_CONDITION_MS,
        )) {
          const hasFired = firings.some((firing) => firing.firedAtMs < toMs && firing.resolvedAtMs > fromMs);
          this.#check(hasFired, `${series} never fired`);
        }
      }
    }
  }

  /** Whether a firing was never silenced, and lasted NOTICED_MS under one leader. */
  #isNoticed(labels: AlertLabels, firedAtMs: number, resolvedAtMs: number): boolean {
    if (this.#silences.touches(labels, firedAtMs, resolvedAtMs)) return false;
    const times = [
      firedAtMs,
      ...this.#failovers.filter((ms) => ms > firedAtMs && ms < resolvedAtMs),
      resolvedAtMs,
    ];
    return times.slice(1).some((ms, i) => this.#uptimeMs(times[i] as number, ms) > NOTICED_MS);
  }

  #uptimeMs(fromMs: number, toMs: number): number {
    const overlaps = this.#downtimes.map(([start, end]) =>
      Math.max(0, Math.min(end + TAKEOVER_HOLD_MS, toMs) - Math.max(start, fromMs)),
    );
    return overlaps.reduce((left, ms) => left - ms, toMs - fromMs);
  }

  #check(holds: boolean, violation: string): void {
    if (!holds) this.#violations.push(`at ${this.#clock.monotonicMs()} ms: ${violation}`);
  }
}

function continues(alert: Alert, next: Alert): boolean {
  const keepsFiring = alert.firedAtMs === undefined || next.firedAtMs === alert.firedAtMs;
  return next.activeAtMs === alert.activeAtMs && keepsFiring && next.resolvedAtMs === undefined;
}
