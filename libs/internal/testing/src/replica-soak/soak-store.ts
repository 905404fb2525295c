/**
 * An in-memory local store. Like the embedded store, it saves its flush mark with the next write or within
 * ten seconds. A killed process loses an unsaved mark.
 */
import { Fault, type Random } from '@ringwatch/kernel';
import type { Report } from '@ringwatch/metrics';
import type { FlushMark, StoredRange, StoreOutcome, Target } from '@ringwatch/replica';
import type { ProcessLife } from '../raft-simulation/simulated-process.ts';
import type { VirtualTime } from '../raft-simulation/virtual-time.ts';
import { RAW_PORTS } from '../replica-simulation/raw-ports.ts';
import { codeOfReport, reportOf } from './coded-report.ts';

const WRITE_MS_MAX = 5;
const SAVE_AFTER_MS = 10_000;

export class SoakStore {
  /** Content by timestamp, by host. */
  readonly hosts = new Map<string, Map<number, number>>();
  #mark: FlushMark | undefined;
  /** Writes fail until this time, or until the store is reopened. */
  failsUntilMs = 0;
  /** The unsaved flush mark. */
  #note: FlushMark | undefined;

  constructor(
    private readonly time: VirtualTime,
    private readonly random: Random,
  ) {}

  /** Opens the store for one process. */
  open(life: ProcessLife): Target {
    this.#note = undefined;
    this.failsUntilMs = 0;
    const transact = <T>(work: () => T): Promise<T> =>
      new Promise((resolve, reject) => {
        // The process may exit before the commit, or between the commit and the response.
        this.#later(life, () => {
          if (this.time.nowMs < this.failsUntilMs)
            return reject(new Fault('unavailable', 'the store rejects writes'));
          const result = work();
          this.#later(life, () => resolve(result));
        });
      });
    return {
      ...RAW_PORTS,
      id: 'embedded',
      scope: 'local',
      retentionMs: () => Infinity,
      write: (reports) =>
        transact(() => {
          this.close();
          return reports.map((report) => this.#write(report));
        }),
      forget: (hostIds) => transact(() => void hostIds.map((hostId) => this.hosts.delete(hostId))),
      deleteSeries: () => Promise.reject(new Error('the soak test deletes no series')),
      identity: async () => ({ server: 'embedded', data: 'soak' }),
      point: async (hostId, timestamp) => this.#range(hostId, timestamp, Infinity, 1).reports[0],
      range: async (hostId, start, end, limit) => this.#range(hostId, start, end, limit),
      recall: async () => this.#mark,
      remember: (_logId, mark) => {
        if (this.#note === undefined) this.time.after(SAVE_AFTER_MS, () => life.enter(() => this.close()));
        this.#note = mark;
      },
    };
  }

  /** Saves the pending flush mark. */
  close(): void {
    this.#mark = this.#note ?? this.#mark;
    this.#note = undefined;
  }

  #later(life: ProcessLife, run: () => void): void {
    this.time.after(this.random.next() * WRITE_MS_MAX, () => life.enter(run));
  }

  #write(report: Report): StoreOutcome {
    let reports = this.hosts.get(report.hostId);
    if (reports === undefined) this.hosts.set(report.hostId, (reports = new Map()));
    const code = codeOfReport(report);
    const known = reports.get(report.timestamp);
    if (known !== undefined)
      return known === code ? 'duplicate' : { kept: reportOf(report.hostId, report.timestamp, known) };
    reports.set(report.timestamp, code);
    return 'written';
  }

  #range(hostId: string, start: number, end: number, limit: number): StoredRange {
    const timestamps = [...(this.hosts.get(hostId)?.keys() ?? [])].filter((at) => at >= start && at < end);
    const wanted = timestamps.toSorted((a, b) => a - b).slice(0, limit);
    const reports = wanted.map((at) => reportOf(hostId, at, this.hosts.get(hostId)?.get(at) as number));
    return { reports, unreadable: [] };
  }
}
