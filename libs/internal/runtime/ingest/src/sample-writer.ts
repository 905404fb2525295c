/**
 * Validates the samples of a request, and submits them to the leaders of their partitions.
 *
 * 1. An invalid or refused series does not affect the other series of its request.
 * 2. A temporary failure of any partition fails the whole request. The sender retries it, which is idempotent
 *    because (series, timestamp) is the key.
 * 3. Quotas on series and hosts are permanent faults: senders retry in order, so a retry would block all
 *    their other series.
 * 4. The histograms of a request are a separate write, so that their refusals do not affect its floats.
 *
 * Tested by sample-writer.spec.ts.
 */
import { Fault, toFault, type Clock } from '@ringwatch/kernel';
import {
  countHistograms,
  splitSamples,
  type HostSamples,
  type MetricMetadata,
  type RequestHistograms,
  type SamplePortion,
  type SampleRequest,
} from '@ringwatch/samples';
import { FreshMetadata } from './fresh-metadata.ts';
import { KnownMachines } from './known-machines.ts';
import { HOST_UNKNOWN, LeaderCheck } from './leader-checks.ts';
import type { IngestPartitions } from './ports.ts';
import { toClientFault } from './request-writer.ts';
import { refuseParts } from './reserved-label.ts';
import { assignRestoredSeries } from './restored-series.ts';
import { validSamplesOf, type SampleCheckOptions } from './sample-checks.ts';
import { SampleRefusals } from './sample-refusals.ts';
import type { DropRules } from './drop-rules.ts';
import { filterForeignClaims } from './series-claims.ts';
import type { WriteMeter } from './write-meter.ts';

export interface SampleResult {
  /** Samples that are durable, including repeats of stored samples, or that a drop rule has removed. */
  readonly written: number;
  readonly refused: number;
  /** The fault of the first refused series. A retry would be refused too. */
  readonly firstFault?: Fault | undefined;
  /**
   * The outcome of `SampleRequest.histograms`, in histogram samples. It includes the samples that
   * the `HistogramWriter` refused. The other fields cover only floats.
   */
  readonly histograms?: Omit<SampleResult, 'histograms'> | undefined;
}

/** The state of the floats or of the histograms of one request. */
interface Progress {
  readonly options: SampleCheckOptions;
  readonly areHistograms: boolean;
  /** The samples to submit. */
  readonly hosts: readonly HostSamples[];
  /** Its count is of cells, whereas `written` counts a histogram sample once. */
  readonly refusals: SampleRefusals;
  written: number;
}

export class SampleWriter {
  readonly #metadata: FreshMetadata;
  readonly #machines: KnownMachines;

  constructor(
    private readonly partitions: IngestPartitions,
    clock: Clock,
    private readonly dropRules?: DropRules,
    private readonly meter?: WriteMeter,
  ) {
    this.#metadata = new FreshMetadata(clock);
    this.#machines = new KnownMachines(partitions, clock);
  }

  /** @throws {Fault} if a partition did not confirm its samples. */
  async write(request: SampleRequest, options: SampleCheckOptions): Promise<SampleResult> {
    const { histograms } = request;
    const floats = await this.#prepare(request, options, false);
    const cells = histograms && (await this.#prepare(toCellRequest(histograms), options, true));
    const received = request.batch.size + (histograms?.count ?? 0);
    this.meter?.countSamples(received, floats.hosts, options.policy, cells?.hosts);
    const metadata = this.#metadata.select(request.metadata, limitedSenderOf(options));
    // Every submission settles first, so that the fair queue accounts for all work in flight.
    const outcomes = await Promise.allSettled([
      ...this.#writeShares(floats, metadata),
      ...(cells === undefined ? [] : this.#writeShares(cells, [])),
    ]);
    const failure = outcomes.find((outcome) => outcome.status === 'rejected');
    if (failure !== undefined) throw toClientFault(toFault(failure.reason));
    const { written, refusals } = floats;
    const result = { written, refused: refusals.count, firstFault: refusals.first };
    if (histograms === undefined || cells === undefined) return result;
    const refused = histograms.count + (histograms.invalid?.count ?? 0) - cells.written;
    return { ...result, histograms: { written: cells.written, refused, firstFault: cells.refusals.first } };
  }

  /** Applies the checks and the drop rules. They depend only on the labels and the time of a sample. */
  async #prepare(
    request: SampleRequest,
    options: SampleCheckOptions,
    areHistograms: boolean,
  ): Promise<Progress> {
    const { hosts, refusals } = await this.#admit(request, options).catch((error: unknown) => {
      throw toClientFault(toFault(error));
    });
    const progress = { options, areHistograms, hosts, refusals, written: 0 };
    progress.hosts = this.#applyDropRules(progress);
    return progress;
  }

  /** Separates the samples that may be submitted from the refused ones. */
  async #admit(
    request: SampleRequest,
    options: SampleCheckOptions,
  ): Promise<{ readonly hosts: readonly HostSamples[]; readonly refusals: SampleRefusals }> {
    const isInScope = options.policy?.isInScope;
    const isRestore = options.settings.isRestoring === true && !options.isDerived && isInScope === undefined;
    const batch = isRestore ? await assignRestoredSeries(request.batch, this.#machines) : request.batch;
    const refusals = new SampleRefusals({ ...request, batch });
    const refusesParts = request.hasParts === true && options.refusesParts === true;
    const hosts = refusesParts
      ? batch.hosts.flatMap((host) => refuseParts(host, refusals) ?? [])
      : batch.hosts;
    const valid = hosts.flatMap((host) =>
      host.size === 0 ? [] : (validSamplesOf(host, options, refusals) ?? []),
    );
    if (isInScope === undefined) return { hosts: valid, refusals };
    return { hosts: await filterForeignClaims(valid, isInScope, this.#machines, refusals), refusals };
  }

  /** The results of rules are exempt. */
  #applyDropRules(progress: Progress): readonly HostSamples[] {
    const { dropRules } = this;
    const { hosts, areHistograms } = progress;
    const count = (host: HostSamples): number => (areHistograms ? countHistograms([host]) : host.size);
    if (dropRules === undefined || progress.options.isDerived) return hosts;
    return hosts.flatMap((host) => {
      const kept = dropRules.filterSamples(host, count);
      if (kept !== host) progress.written += count(host) - (kept === undefined ? 0 : count(kept));
      return kept ?? [];
    });
  }

  /** Samples belong to the partition of their host, and metadata to the partition of its metric name. */
  #byPartition(
    hosts: readonly HostSamples[],
    metadata: readonly MetricMetadata[],
  ): Map<number, SamplePortion> {
    const shares = new Map<number, SamplePortion>();
    const shareOf = (name: string): SamplePortion => {
      const partition = this.partitions.partitionOfBytes(Buffer.from(name));
      if (!shares.has(partition)) shares.set(partition, { hosts: [], metadata: [] });
      return shares.get(partition) as SamplePortion;
    };
    for (const host of hosts) shareOf(host.hostId).hosts.push(host);
    for (const item of metadata) shareOf(item.name).metadata.push(item);
    return shares;
  }

  #writeShares(progress: Progress, metadata: readonly MetricMetadata[]): Promise<void>[] {
    const shares = this.#byPartition(progress.hosts, metadata);
    return Array.from(shares, ([partition, share]) => this.#writeShare(partition, share, progress));
  }

  async #writeShare(partition: number, share: SamplePortion, progress: Progress): Promise<void> {
    const newHostFault = progress.options.policy?.newHostFault;
    const limitedSender = limitedSenderOf(progress.options);
    const hostCheck = newHostFault === undefined ? 0 : LeaderCheck.knownHost;
    const deltaCheck = progress.options.policy?.protocol === 'otlp' ? LeaderCheck.firstDelta : 0;
    const checks = hostCheck | deltaCheck | (limitedSender === undefined ? 0 : LeaderCheck.ownMetadata);
    for (const portion of splitSamples(share.hosts, share.metadata)) {
      const unknown = await this.#submit(partition, portion, checks, progress);
      this.#metadata.markStored(portion.metadata, limitedSender);
      const hosts = portion.hosts.filter(({ hostId, size }) => {
        if (!unknown.has(hostId)) return false;
        const fault = newHostFault?.(hostId);
        if (fault !== undefined) progress.refusals.add(hostId, size, () => toPermanent(fault));
        return fault === undefined;
      });
      if (hosts.length > 0) await this.#submit(partition, { hosts, metadata: [] }, deltaCheck, progress);
    }
  }

  /** @returns the hosts that the leader returned because it does not know them. */
  async #submit(
    partition: number,
    portion: SamplePortion,
    checks: number,
    progress: Progress,
  ): Promise<ReadonlySet<string>> {
    const { isDerived, policy } = progress.options;
    const write = { ...portion, isDerived, sender: policy?.sender, areHistograms: progress.areHistograms };
    const { accepted, refusals } = await this.partitions.writes.submitSamples(partition, write, checks);
    progress.written += accepted;
    const unknown = new Set<string>();
    for (const { hostId, count, fault } of refusals) {
      if (fault.reason === HOST_UNKNOWN) unknown.add(hostId);
      else if (fault.retryable && fault.code !== 'resource_exhausted') throw fault;
      else progress.refusals.add(hostId, count, () => toPermanent(fault));
    }
    return unknown;
  }
}

function toCellRequest({ batch, invalid }: RequestHistograms): SampleRequest {
  return { batch, metadata: [], invalid };
}

/** Returns the name of a client with a host scope, or undefined for any other client. */
function limitedSenderOf({ policy }: SampleCheckOptions): string | undefined {
  return policy?.isInScope === undefined ? undefined : (policy.sender ?? '');
}

function toPermanent(fault: Fault): Fault {
  return fault.retryable ? new Fault('failed_precondition', fault.detail, { reason: fault.reason }) : fault;
}

/** Maps every temporary failure to `unavailable`: Prometheus drops the samples of a 429 response. */
export function toUnavailable(fault: Fault): Fault {
  if (fault.code === 'unavailable' || !(fault.retryable || fault.code === 'deadline_exceeded')) return fault;
  const { detail, reason, retryAfterMs } = fault;
  return new Fault('unavailable', detail, { reason, cause: fault, ...(retryAfterMs && { retryAfterMs }) });
}
