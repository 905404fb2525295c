/**
 * Counts the recent samples of each sender and host that reach this broker, for the ranking of the load.
 *
 * 1. A report or a host's part of a request costs one map lookup. Nothing is done per sample.
 * 2. Refused and dropped data counts only for its sender, because its host id may be invalid or out of scope.
 *
 * Tested by write-meter.spec.ts.
 */
import type { HostLoad, SenderLoad } from '@ringwatch/contracts/internal/load';
import { RecentCounts, type Clock, type CountedRow } from '@ringwatch/kernel';
import type { Block } from '@ringwatch/metrics';
import { countHistograms, type HostSamples } from '@ringwatch/samples';
import { policyIndexAt, senderOf, type Checked, type HostPolicy } from './request-writer.ts';

export const METERED_SENDERS_MAX = 20_000;
export const METERED_HOSTS_MAX = 20_000;
const NAME_LENGTH_MAX = 300;
const SAMPLES = 0;
const REQUESTS = 1;

/** The main sender of a host, by a weighted majority vote (Boyer-Moore). */
interface MainSender {
  /** The key of the sender's row. */
  key: string;
  /** The samples by which it leads all other senders. */
  lead: number;
}

export interface WriteCounts {
  readonly windowMs: number;
  readonly hasEvicted: boolean;
  readonly senders: readonly SenderLoad[];
  /** Their `series` is 0. */
  readonly hosts: readonly HostLoad[];
}

export class WriteMeter {
  /** By the protocol, a space and the name. The protocol separates senders that share an address. */
  readonly #senders: RecentCounts;
  readonly #hosts: RecentCounts<MainSender>;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#senders = new RecentCounts({ clock, rowsMax: METERED_SENDERS_MAX, measures: 2 });
    this.#hosts = new RecentCounts({ clock, rowsMax: METERED_HOSTS_MAX, measures: 1 });
  }

  /** Counts the `received` reports, once those that the drop rules have kept have their outcomes. */
  countReports(received: Block, { block, outcomes, positions, policies }: Checked): void {
    this.#advance();
    const senders = policies.map((policy) => this.#countRequest(policy));
    const senderAt = (position: number) =>
      senders[policyIndexAt(policies, position)] as CountedRow<undefined>;
    for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
      const position = positions?.[i] ?? i;
      const isRefused = outcomes[position] !== undefined;
      if (!isRefused) this.#countHost(block.hostIdAt(at), countValuesAt(block, at), senderAt(position).key);
    }
    for (let at = received.start, i = 0; at < received.end; at = received.next(at), i++)
      this.#senders.add(senderAt(i), countValuesAt(received, at), SAMPLES);
  }

  /**
   * Counts a request with `total` samples, of which those of `kept` and `histograms` go to the partitions. A
   * histogram counts as one sample.
   */
  countSamples(
    total: number,
    kept: readonly HostSamples[],
    policy: HostPolicy | undefined,
    histograms: readonly HostSamples[] = [],
  ): void {
    this.#advance();
    const sender = this.#countRequest(policy);
    for (const { hostId, size } of kept) this.#countHost(hostId, size, sender.key);
    for (const host of histograms) this.#countHost(host.hostId, countHistograms([host]), sender.key);
    this.#senders.add(sender, total, SAMPLES);
  }

  read(): WriteCounts {
    this.#advance();
    const { windowMs } = this.#senders;
    const hosts: HostLoad[] = [];
    const heaviestHosts = new Map<string, HostLoad>();
    for (const row of this.#hosts.rows()) {
      const { name, protocol } = parseSenderKey(row.note.key);
      const samplesPerSecond = this.#hosts.perSecond(row);
      const host = { hostId: row.key, series: 0, samplesPerSecond, sender: name, protocol };
      hosts.push(host);
      const heaviest = heaviestHosts.get(row.note.key)?.samplesPerSecond ?? 0;
      if (samplesPerSecond > heaviest) heaviestHosts.set(row.note.key, host);
    }
    const senders = Array.from(this.#senders.rows(), (row): SenderLoad => {
      const { name, protocol } = parseSenderKey(row.key);
      const heaviest = heaviestHosts.get(row.key);
      return {
        name,
        protocol,
        samplesPerSecond: this.#senders.perSecond(row, SAMPLES),
        requestsPerSecond: this.#senders.perSecond(row, REQUESTS),
        heaviestHost: heaviest?.hostId ?? '',
        heaviestHostSamplesPerSecond: heaviest?.samplesPerSecond ?? 0,
      };
    });
    return { windowMs, hasEvicted: this.#senders.hasEvicted || this.#hosts.hasEvicted, senders, hosts };
  }

  #advance(): void {
    this.#senders.advance();
    this.#hosts.advance();
  }

  #countRequest(policy: HostPolicy | undefined): CountedRow<undefined> {
    const key = `${policy?.protocol ?? 'grpc'} ${senderOf(policy).slice(0, NAME_LENGTH_MAX)}`;
    const row = this.#senders.find(key) ?? this.#senders.insert(key, undefined);
    this.#senders.add(row, 1, REQUESTS);
    return row;
  }

  #countHost(hostId: string, samples: number, senderKey: string): void {
    const row = this.#hosts.find(hostId) ?? this.#hosts.insert(hostId, { key: senderKey, lead: 0 });
    const main = row.note;
    // The credit is at most the samples of the window, so a former sender's lead expires with them.
    const lead = Math.min(main.lead, row.credit);
    this.#hosts.add(row, samples);
    if (main.key === senderKey) {
      main.lead = lead + samples;
      return;
    }
    if (samples > lead) main.key = senderKey;
    main.lead = Math.abs(lead - samples);
  }
}

/** Counts the samples of all reports of a block. */
export function countValues(block: Block): number {
  let values = 0;
  for (let at = block.start; at < block.end; at = block.next(at)) values += countValuesAt(block, at);
  return values;
}

function countValuesAt(block: Block, at: number): number {
  return (block.next(at) - block.valuesAt(at)) / Float64Array.BYTES_PER_ELEMENT;
}

function parseSenderKey(key: string): Pick<SenderLoad, 'name' | 'protocol'> {
  const space = key.indexOf(' ');
  return { name: key.slice(space + 1), protocol: key.slice(0, space) };
}
