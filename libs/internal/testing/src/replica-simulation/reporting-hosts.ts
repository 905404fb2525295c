/**
 * The hosts of a simulated partition. They send reports, retry until they get a response, and sometimes send
 * duplicates or conflicts. Each accepted report is compared with its content in the log.
 */
import { Fault, randomBelow, type Random } from '@ringwatch/kernel';
import { Block, encodeBlock, packValues, sameReport, type Report } from '@ringwatch/metrics';
import { ReportStatus, type PartitionState } from '@ringwatch/partition';
import { refillReports } from '@ringwatch/replica';
import type { VirtualTime } from '../raft-simulation/virtual-time.ts';
import { asKept, newReport } from './random-report.ts';
import type { ReplicaCounters } from './replica-counters.ts';
import type { SimulatedReplica } from './simulated-replica.ts';
import type { Truth } from './truth.ts';

export interface ReportingHostsOptions {
  readonly time: VirtualTime;
  readonly random: Random;
  readonly truth: Truth;
  readonly counters: ReplicaCounters;
  readonly leader: () => SimulatedReplica | undefined;
  readonly fail: (why: string) => void;
}

const REPORT_EVERY_MS = 2_600;
const TRIES = 50;
const ODD_PART = 0.03;

export class ReportingHosts {
  constructor(private readonly options: ReportingHostsOptions) {}

  /** Starts periodic reports of `host`. */
  start(host: number): void {
    const { time, random } = this.options;
    const next = (): void => {
      void this.report(host);
      time.after(REPORT_EVERY_MS * (0.5 + random.next()), next);
    };
    time.after(randomBelow(random, REPORT_EVERY_MS), next);
  }

  /** Sends one report of `host` now. */
  async report(host: number): Promise<void> {
    const { time, random, counters } = this.options;
    const report = newReport(random, host, time.nowMs);
    counters.reports++;
    for (let attempt = 0; attempt < TRIES; attempt++) {
      const outcome = await this.submit(report);
      if (outcome === undefined) {
        await this.#wait(1_000);
        continue;
      }
      if (random.next() < ODD_PART) await this.#repeat(report, outcome);
      if (random.next() < ODD_PART)
        await this.submit({ ...report, values: packValues(report.schema.keys.map(() => -1)) });
      return;
    }
  }

  /** Sends a report of `host` again that a series deletion has recently removed. */
  backfill(host: number): void {
    const { random, truth } = this.options;
    const deleted = truth.stream.filter(
      ({ report, deletedAt }) => deletedAt && report.hostId === `web-${host}`,
    );
    const logged = deleted[deleted.length - 1 - randomBelow(random, 100)]?.forms[0];
    if (logged !== undefined) void this.submit({ ...logged, late: false });
  }

  /** Restores the values that series deletions have removed from the reports of `hostId`. */
  async refill(hostId: string): Promise<void> {
    const leader = this.options.leader();
    if (leader === undefined || leader.isOver) return;
    const { replica, log } = leader;
    // The expected reports include those that a store has lost.
    if (replica.targets.historiesOf(hostId).some(({ mark }) => mark()?.lostUntil !== undefined)) return;
    const all = [...(this.options.truth.hosts.get(hostId)?.values() ?? [])];
    const backup = all.filter(({ forms }) => forms.length > 1).map(({ forms }) => forms[0] as Report);
    backup.sort((a, b) => a.timestamp - b.timestamp);
    await refillReports({ replica: replica.reader, log, keptMs: Infinity }, backup).catch(
      (error: unknown) => {
        if (!(error instanceof Fault)) throw error;
      },
    );
  }

  /** Resends a report, in its original or stored form, after it got the status `outcome`. */
  async #repeat(report: Report, outcome: ReportStatus): Promise<void> {
    const { random, truth, fail } = this.options;
    const { hostId, timestamp } = report;
    const countDeletions = (): number => truth.counts.deletions + truth.counts.seriesDeletions;
    const deletions = countDeletions();
    const kept = truth.hosts.get(hostId)?.get(timestamp)?.forms[0] ?? report;
    const again = await this.submit(random.next() < 0.5 ? report : { ...kept, late: false });
    const wasKept = outcome === ReportStatus.accepted || outcome === ReportStatus.duplicate;
    if (wasKept && again === ReportStatus.conflict && countDeletions() === deletions)
      fail(`${hostId} at ${timestamp} is in conflict with itself`);
  }

  /** Returns the report's status, or undefined if it is unknown or the request was rejected. */
  async submit(report: Report): Promise<ReportStatus | undefined> {
    const leader = this.options.leader();
    if (leader === undefined || leader.isOver) return undefined;
    const before = this.options.truth.hosts.get(report.hostId)?.get(report.timestamp)?.forms[0];
    const block = new Block(encodeBlock([report]));
    const submitted = leader.replica.writer.submit({
      block,
      schemas: [report.schema],
      records: [block.start],
    });
    const outcome = await Promise.race([
      submitted.then(
        ({ statuses, index }) => {
          const status = statuses[0] as ReportStatus;
          if (status === ReportStatus.accepted)
            this.#compareKept(report, before, index, leader.replica.state);
          return status;
        },
        (error: unknown) => {
          if (!(error instanceof Fault)) throw error;
          return undefined;
        },
      ),
      this.#wait(5_000),
    ]);
    if (outcome === ReportStatus.schemaLost)
      this.options.fail('an entry named a schema that the state did not know');
    return outcome;
  }

  /**
   * Checks that the entry at `index` has the report rounded as its route specified at that point. A resent
   * report that a deletion of its host overtook may keep its `before` content.
   */
  #compareKept(report: Report, before: Report | undefined, index: number, { routes }: PartitionState): void {
    const { truth, counters, fail } = this.options;
    const { hostId, timestamp } = report;
    const kept = truth.hosts.get(hostId)?.get(timestamp);
    if (kept?.index !== index) return; // The host was deleted since.
    const digits = routes.digitsAt(hostId, index);
    if (digits !== undefined) counters.roundedReports++;
    const logged = kept.forms[0] as Report;
    const isRepeated = before !== undefined && sameReport(logged, before);
    const allowed = isRepeated ? [...routes.digitsOf(hostId)] : [digits];
    if (!allowed.some((one) => sameReport(logged, asKept(report, one))))
      fail(`${hostId} at ${timestamp} is not kept with ${digits ?? 'all'} digits`);
  }

  #wait(ms: number): Promise<undefined> {
    return new Promise((resolve) => void this.options.time.after(ms, () => resolve(undefined)));
  }
}
