/**
 * `ringwatch store move --from embedded`. The brokers copy the history, and save their progress.
 * They take turns: the first replica of a partition writes, and the others add only what it lacked.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { BrokerResponses } from '@ringwatch/contracts/internal/http';
import { checkFitness } from '@ringwatch/metrics-store';
import { EXIT, Failure, formatBar, logProgress, plural, type BrokerApi } from '@ringwatch/operator-client';
import { printWarnings } from '../confirm.ts';
import { OutageWait } from './outage-wait.ts';

type Status = BrokerResponses['getStoreMove'];
type Replica = Status['replicas'][number];

const OUTAGE_MS_MAX = 300_000;
/** A broker's first step waits for its background work. */
const REQUEST_MS_MAX = 240_000;
/** Windows in Redis are less compact than history blocks, and Redis adds summaries. */
const REDIS_BYTES_FACTOR = 3;

export interface EmbeddedMoveOptions {
  /** Maximum reports per second. */
  readonly rate: number;
  readonly ignoredChecks: readonly string[];
  readonly acceptsLoss: boolean;
}

interface Member {
  readonly api: BrokerApi;
  status: Status;
}

export class EmbeddedMove {
  /** The data that this run has added to Redis. */
  readonly copied = { reports: 0, samples: 0, rollupDays: 0 };
  readonly #wait = new OutageWait(OUTAGE_MS_MAX);
  readonly #warnings = new Set<string>();
  #hasPrepared = false;

  constructor(
    private readonly broker: BrokerApi,
    private readonly options: EmbeddedMoveOptions,
  ) {}

  /** Runs the checks, and changes nothing. */
  async preview(): Promise<{ hosts: number; redisBytes: number }> {
    const members = await this.#readMembers();
    this.#checkBeforeCopy(members);
    const hosts = sum(groupReplicas(members).map(([first]) => first?.hosts ?? 0));
    const clusters = members[0]?.status.destinations ?? [];
    return { hosts, redisBytes: sum(clusters.map(({ cluster }) => estimateBytes(members, cluster))) };
  }

  /** Returns whether Redis has history that every broker's embedded store lacks. */
  async hasEarlierHistory(): Promise<boolean> {
    const members = await this.#wait.run(() => this.#readMembers());
    return members.every(({ status }) => status.hasEarlierHistory === true);
  }

  /** Resolves when every broker reads from Redis. */
  async run(): Promise<void> {
    await this.#wait.run(async () => {
      // The response to the cut-over may have been lost.
      if ((await this.broker.status()).store !== 'redis') await this.#move();
    });
    await this.#wait.run(async () => {
      const { members } = await this.broker.cluster();
      // A broker that is down follows when it returns.
      const statuses = await Promise.all(
        members.map((member) =>
          this.broker
            .member(member)
            .status()
            .catch(() => undefined),
        ),
      );
      if (statuses.some((status) => status?.store === 'embedded'))
        throw new Failure('a broker does not read from Redis yet', EXIT.unavailable);
    });
  }

  async #move(): Promise<void> {
    const members = await this.#readMembers();
    this.#checkBeforeCopy(members);
    await Promise.all(members.map(({ api }) => post(api, `prepare?retryProblems=${!this.#hasPrepared}`)));
    this.#hasPrepared = true;
    for (const member of members) await this.#copy(member, members);
    this.#checkCoverage(members);
    const { api, status } = members[0] as Member;
    await Promise.all(members.map((member) => post(member.api, `confirm?basis=${status.basis}`)));
    logProgress('verified; waiting for Redis to persist and replicate the history');
    const gaps = groupReplicas(members).flatMap(findCommonGap);
    await post(api, `cut-over?basis=${status.basis}`, { gaps });
  }

  async #readMembers(): Promise<Member[]> {
    const { members } = await this.broker.cluster();
    const apis = members.map((member) => this.broker.reach(member, members));
    return Promise.all(apis.map(async (api) => ({ api, status: await readStatus(api) })));
  }

  async #copy(member: Member, members: readonly Member[]): Promise<void> {
    const { rate } = this.options;
    const { copied } = this;
    member.status = await readStatus(member.api);
    while (member.status.replicas.some(({ isVerified }) => !isVerified)) {
      const startMs = performance.now();
      const step = (await post(
        member.api,
        `steps?work=${Math.min(rate, Number.MAX_SAFE_INTEGER)}`,
      )) as BrokerResponses['stepStoreMove'];
      copied.reports += step.reports;
      copied.samples += step.samples;
      copied.rollupDays += step.rollupDays;
      member.status = await readStatus(member.api);
      const replicas = members.flatMap(({ status }) => status.replicas);
      const remaining =
        sum(replicas.map((one) => one.remainingHosts)) / Math.max(1, sum(replicas.map((one) => one.hosts)));
      logProgress(`copying ${formatBar(1 - remaining)}, ${describeCopied(copied)}`);
      // The estimate may be too low, and a full Redis would stop ingest.
      this.#check(member.status, ['capacity'], () => 0);
      await delay(Math.max(0, startMs + (step.work * 1_000) / rate - performance.now()));
      this.#wait.recordProgress();
    }
  }

  /** After a failover, the new primary lacks a replica for a while. That does not end a running move. */
  #checkBeforeCopy(members: readonly Member[]): void {
    const hasBegun = members.some(({ status }) => status.hasBegun);
    const enforced = ['capacity', 'eviction', ...(this.#hasPrepared ? [] : ['persistence'])];
    this.#check((members[0] as Member).status, enforced, (cluster) =>
      hasBegun ? 0 : estimateBytes(members, cluster),
    );
  }

  #check(
    { destinations }: Status,
    enforced: readonly string[],
    addedBytes: (cluster: string) => number,
  ): void {
    const failures: string[] = [];
    for (const { cluster, primaries } of destinations) {
      for (const { check, isFailure, detail } of checkFitness(primaries, addedBytes(cluster))) {
        const text = `storage cluster "${cluster}": ${detail}`;
        const stops = isFailure && enforced.includes(check) && !this.options.ignoredChecks.includes(check);
        if (stops) failures.push(`${text} (or pass --ignore-checks ${check})`);
        else this.#warnOnce(`${cluster} ${check}`, text);
      }
    }
    if (failures.length > 0)
      throw new Failure(['cannot move the embedded history:', ...failures].join('\n  '));
  }

  /** Redis must have the whole history of at least one intact replica of each partition. */
  #checkCoverage(members: readonly Member[]): void {
    for (const [partition, replicas] of groupReplicas(members).entries()) {
      if (replicas.length === 0)
        throw new Failure(`no broker serves partition ${partition}`, EXIT.unavailable);
      const problems = replicas.flatMap(({ problem }) => problem ?? []);
      if (problems.length === replicas.length && !this.options.acceptsLoss)
        throw new Failure(
          `cannot move all history of partition ${partition}: ${problems[0]}. ` +
            'Remove the cause and repeat the command, or pass --accept-loss',
        );
      for (const problem of problems)
        this.#warnOnce(problem, `a replica of partition ${partition} was not moved completely: ${problem}`);
    }
  }

  #warnOnce(subject: string, warning: string): void {
    if (!this.#warnings.has(subject)) printWarnings([warning]);
    this.#warnings.add(subject);
  }
}

export function describeCopied({ reports, samples, rollupDays }: EmbeddedMove['copied']): string {
  const rows = `${plural(reports, 'report')}, ${plural(samples, 'sample')}`;
  return `${rows} and ${plural(rollupDays, 'day')} of rollups`;
}

async function readStatus(api: BrokerApi): Promise<Status> {
  return (await api.request('GET', 'store/move')) as Status;
}

function post(api: BrokerApi, path: string, value?: object): Promise<unknown> {
  return api.request('POST', `store/move/${path}`, value && { headers: {}, value }, REQUEST_MS_MAX);
}

/** Returns the replicas of each partition. */
function groupReplicas(members: readonly Member[]): Replica[][] {
  const groups = Array.from({ length: members[0]?.status.partitionCount ?? 0 }, (): Replica[] => []);
  for (const replica of members.flatMap(({ status }) => status.replicas))
    groups[replica.partition]?.push(replica);
  return groups;
}

/** Redis has the history of every replica, so it lacks only the range that all of them lack. */
function findCommonGap(replicas: readonly Replica[], partition: number): object[] {
  const end = Math.min(...replicas.map(({ lostUntil = 0, keptSince = 0 }) => Math.max(lostUntil, keptSince)));
  if (end === 0) return [];
  const lostUntil = Math.min(...replicas.map((replica) => replica.lostUntil ?? 0));
  return [{ partition, ...(lostUntil > 0 && { lostUntil }), ...(end > lostUntil && { keptSince: end }) }];
}

function estimateBytes(members: readonly Member[], cluster: string): number {
  const largest = groupReplicas(members).map((replicas) =>
    Math.max(0, ...replicas.map(({ bytes }) => bytes[cluster] ?? 0)),
  );
  return Math.ceil(REDIS_BYTES_FACTOR * sum(largest));
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
