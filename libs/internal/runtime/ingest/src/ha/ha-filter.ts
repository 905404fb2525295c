/** Keeps the samples of the elected replica of each HA pair, and removes their replica label. */
import { hash } from 'node:crypto';
import { HA_PAIRS_MAX } from '@ringwatch/cluster';
import { Fault, type Clock } from '@ringwatch/kernel';
import { preview } from '@ringwatch/metrics';
import {
  copyCells,
  labelLookupOf,
  listHistograms,
  SampleBatch,
  withoutLabel,
  type HostSamples,
  type RequestHistograms,
  type SampleRequest,
} from '@ringwatch/samples';
import { senderNameOf, type Reporter } from '../reporter-limits.ts';
import type { ReplicaElection, Verdict } from './replica-election.ts';
import { SampleSummary } from './sample-summary.ts';

export interface HaSettings {
  readonly clusterLabel: string;
  readonly replicaLabel: string;
  readonly failoverMs?: number | undefined;
}

export interface HaFilterOptions {
  readonly election: Pick<ReplicaElection, 'decide'>;
  /** Undefined turns the filter off. */
  readonly settings: () => HaSettings | undefined;
  readonly futureMaxMs: () => number;
  readonly clock: Pick<Clock, 'nowMs'>;
  readonly onDropped: (samples: number) => void;
}

export interface FilteredRequest {
  readonly request: SampleRequest;
  /** The samples of standby replicas, and those whose time another replica has covered. */
  readonly dropped: number;
  /** As `dropped`, for native histograms. */
  readonly droppedHistograms?: number;
}

interface Sender {
  readonly cluster: string;
  readonly replica: string;
  readonly samples: SampleSummary;
  verdict?: Verdict;
}

/** One element per sample: first the floats, and then the histograms. */
interface Attribution {
  readonly bySample: readonly (Sender | undefined)[];
  /** Without the replica label. */
  readonly keys: readonly string[];
}

export const FAILOVER_MS = 30_000;
/** A longer label value enters the control log as its hash. */
const NAME_LENGTH_MAX = 200;

export class HaFilter {
  constructor(private readonly options: HaFilterOptions) {}

  /** A series that lacks either label passes unchanged. @throws {Fault} as `ReplicaElection.decide`. */
  async filter(request: SampleRequest, reporter: Reporter): Promise<FilteredRequest> {
    const settings = this.options.settings();
    if (settings === undefined) return { request, dropped: 0 };
    const hosts = [...request.batch.hosts, ...(request.histograms?.batch.hosts.map(selectAnchors) ?? [])];
    const { senders, bySample } = findSenders(hosts, settings);
    if (senders.length === 0) return { request, dropped: 0 };
    const keys = this.#summarise(hosts, bySample, settings.replicaLabel);
    const { scope } = reporter;
    const client = bounded(senderNameOf(reporter));
    // A client must not displace the replica of hosts for which it may not report.
    const suffix = scope.isAll ? '' : ` (scope ${digestOf(JSON.stringify(scope.patterns.toSorted()))})`;
    const decide = async (sender: Sender): Promise<void> => {
      const pair = JSON.stringify(bounded(sender.cluster)) + suffix;
      sender.verdict = await this.options.election.decide({
        pair,
        client,
        replica: bounded(sender.replica),
        failoverMs: settings.failoverMs ?? FAILOVER_MS,
        futureMaxMs: this.options.futureMaxMs(),
        samples: sender.samples,
      });
    };
    await Promise.all(senders.slice(0, HA_PAIRS_MAX).map(decide));
    const filtered = keepElected(request, { bySample, keys });
    this.options.onDropped(filtered.dropped);
    if (request.histograms === undefined) return filtered;
    const ofHistograms = bySample.slice(request.batch.size);
    const { histograms, dropped } = keepElectedHistograms(request.histograms, ofHistograms, settings);
    this.options.onDropped(dropped);
    return { ...filtered, request: { ...filtered.request, histograms }, droppedHistograms: dropped };
  }

  /** Adds each sample to the summary of its sender. @returns the keys without the replica label. */
  #summarise(
    hosts: readonly HostSamples[],
    bySample: Attribution['bySample'],
    replicaLabel: string,
  ): string[] {
    const nowMs = Math.floor(this.options.clock.nowMs());
    const refusedAfterMs = nowMs + this.options.futureMaxMs();
    const keys: string[] = [];
    for (const host of hosts)
      for (const [i, sent] of host.keys.entries()) {
        const sender = bySample[keys.length];
        const key = sender === undefined ? sent : withoutLabel(sent, replicaLabel);
        const timeMs = host.timesMs[i] as number;
        if (timeMs <= refusedAfterMs) sender?.samples.add(key, timeMs, host.values[i] as number, nowMs);
        keys.push(key);
      }
    return keys;
  }
}

/** Every series is examined, because a relay such as vmagent mixes senders in one request. */
function findSenders(
  hosts: readonly HostSamples[],
  { clusterLabel, replicaLabel }: HaSettings,
): { senders: Sender[]; bySample: (Sender | undefined)[] } {
  const byId = new Map<string, Sender>();
  let last: Sender | undefined;
  const senderOf = (key: string): Sender | undefined => {
    const label = labelLookupOf(key);
    const replica = label(replicaLabel);
    const cluster = replica && label(clusterLabel);
    if (!replica || !cluster) return undefined;
    if (last?.cluster === cluster && last.replica === replica) return last;
    const id = JSON.stringify([cluster, replica]);
    last = byId.get(id) ?? { cluster, replica, samples: new SampleSummary() };
    byId.set(id, last);
    return last;
  };
  const bySample = hosts.flatMap(({ keys }) => keys.map(senderOf));
  return { senders: [...byId.values()], bySample };
}

function keepElected(request: SampleRequest, { bySample, keys }: Attribution): FilteredRequest {
  const batch = new SampleBatch();
  let { invalid } = request;
  let dropped = 0;
  let position = 0;
  for (const host of request.batch.hosts) {
    for (const [i, timeMs] of host.timesMs.entries()) {
      const sender = bySample[position];
      const key = keys[position] as string;
      position++;
      if (sender === undefined || accepts(sender.verdict, timeMs))
        batch.of(host.hostId).add(key, timeMs, host.values[i] as number, host.isStaleAt(i));
      else if (sender.verdict !== undefined && sender.verdict.kind !== 'full') dropped++;
      else invalid = { count: (invalid?.count ?? 0) + 1, first: invalid?.first ?? tooManyPairs(sender) };
    }
  }
  return { request: { ...request, batch, invalid }, dropped };
}

/** The anchor of a histogram sample has its labels and its time. */
function selectAnchors(host: HostSamples): HostSamples {
  return copyCells(
    host,
    listHistograms(host).map(({ to }) => ({ from: to - 1, to })),
  );
}

function keepElectedHistograms(
  sent: RequestHistograms,
  bySample: Attribution['bySample'],
  { replicaLabel }: HaSettings,
): { readonly histograms: RequestHistograms; readonly dropped: number } {
  const batch = new SampleBatch();
  let { invalid } = sent;
  let count = 0;
  let dropped = 0;
  let position = 0;
  for (const host of sent.batch.hosts) {
    for (const { from, to } of listHistograms(host)) {
      const sender = bySample[position];
      const timeMs = host.timesMs[from] as number;
      position++;
      if (sender === undefined || accepts(sender.verdict, timeMs)) {
        count++;
        for (let i = from; i < to; i++) {
          const key = host.keys[i] as string;
          const kept = sender === undefined ? key : withoutLabel(key, replicaLabel);
          batch.of(host.hostId).add(kept, timeMs, host.values[i] as number, host.isStaleAt(i));
        }
      } else if (sender.verdict !== undefined && sender.verdict.kind !== 'full') dropped++;
      else invalid = { count: (invalid?.count ?? 0) + 1, first: invalid?.first ?? tooManyPairs(sender) };
    }
  }
  return { histograms: { ...sent, batch, count, invalid }, dropped };
}

function accepts(verdict: Verdict | undefined, timeMs: number): boolean {
  return verdict?.kind === 'elected' && (verdict.afterMs === 0 || timeMs > verdict.afterMs);
}

function bounded(value: string): string {
  return value.length <= NAME_LENGTH_MAX ? value : digestOf(value);
}

function digestOf(text: string): string {
  return hash('sha256', text).slice(0, 32);
}

function tooManyPairs({ cluster }: Sender): Fault {
  const problem = `the client has used its share of the limit of ${HA_PAIRS_MAX}`;
  const remedy = 'set haPairs.clusterLabel to a label that only external_labels sets';
  const detail = `cannot add the HA pair ${preview(cluster)}: ${problem}; ${remedy}`;
  return new Fault('invalid_argument', detail, { reason: 'too_many_ha_pairs' });
}
