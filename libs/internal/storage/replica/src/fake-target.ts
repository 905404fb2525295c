/** Test fakes of a storage target: a store in memory that can fail or be replaced. */
import { Fault } from '@ringwatch/kernel';
import { sameReport, type Report } from '@ringwatch/metrics';
import type { MemoryPages } from '@ringwatch/samples';
import { TRAIL_MS } from './flush/flush-progress.ts';
import type { FlushMark, StoredRange, StoreOutcome } from './ports.ts';
import type { FlushTarget, HistoryTarget, LocalMarks, SampleStore, SharedMarks } from './target.ts';

/** An in-memory shared store. */
export class MemoryTarget {
  readonly id = 'memory';
  readonly scope = 'shared';
  readonly retentionMs = (): number => 900_000;
  readonly written: Report[] = [];
  server = 'first';
  data = 'first';
  isFailing = false;

  async write(reports: readonly Report[]): Promise<StoreOutcome[]> {
    this.#check();
    return reports.map((report) => {
      const known = this.#find(report.hostId, report.timestamp);
      if (known !== undefined) return sameReport(known, report) ? 'duplicate' : { kept: known };
      this.written.push(report);
      return 'written';
    });
  }

  async forget(hostIds: readonly string[]): Promise<void> {
    this.#check();
    const kept = this.written.filter(({ hostId }) => !hostIds.includes(hostId));
    this.written.splice(0, Infinity, ...kept);
  }

  async identity(): Promise<{ server: string; data: string }> {
    this.#check();
    return { server: this.server, data: this.data };
  }

  async point(hostId: string, timestamp: number): Promise<Report | undefined> {
    this.#check();
    return this.#find(hostId, timestamp);
  }

  async range(hostId: string, start: number, end: number, limit: number): Promise<StoredRange> {
    this.#check();
    const own = this.written.filter(
      (one) => one.hostId === hostId && one.timestamp >= start && one.timestamp < end,
    );
    return { reports: own.toSorted((a, b) => a.timestamp - b.timestamp).slice(0, limit), unreadable: [] };
  }

  #find(hostId: string, timestamp: number): Report | undefined {
    return this.written.find((report) => report.hostId === hostId && report.timestamp === timestamp);
  }

  #check(): void {
    if (this.isFailing) throw new Fault('unavailable', 'the store does not answer');
  }
}

type SharedTarget = FlushTarget & HistoryTarget & SharedMarks;

/**
 * A {@link MemoryTarget} with the ports of a raw tier. It stores no watermark and ignores series deletions.
 * A test may replace any port.
 */
export class FakeTarget extends MemoryTarget implements SharedTarget {
  writeBytes = 64 * 1024;
  gatherMs = 0;
  trailMs = TRAIL_MS;
  turn: SharedTarget['turn'] = (work) => work();
  deleteSeries: SharedTarget['deleteSeries'] = async () => undefined;
  readWatermark: SharedTarget['readWatermark'] = async () => undefined;
  keepWatermark: SharedTarget['keepWatermark'] = () => true;
  sealedUntil: SharedTarget['sealedUntil'] = () => -Infinity;
  viewBlocks: SharedTarget['viewBlocks'] = () => undefined;
  packed: SharedTarget['packed'];
  samples: SharedTarget['samples'];
  summaries: SharedTarget['summaries'];
  sampleRollups: SharedTarget['sampleRollups'];
}

/** Turns `target` into a local target whose persisted flush mark is initially `mark`. */
export function makeLocal(target: FakeTarget, mark?: FlushMark): Omit<FakeTarget, 'scope'> & LocalMarks {
  let persisted = mark;
  const marks: LocalMarks = {
    scope: 'local',
    recall: async () => persisted,
    remember: (_, next) => void (persisted = next),
  };
  return Object.assign<Omit<FakeTarget, 'scope'>, LocalMarks>(target, marks);
}

/** A leader accepts samples only if its target does. This port suits a test that never reads them back. */
export const DISCARDED_SAMPLES: SampleStore = {
  write: async () => ({ written: 0, duplicates: 0, conflicts: 0, expired: 0 }),
  pages: async () => ({ pages: [], unreadable: [], nextStart: undefined }),
};

export function toSampleStore(pages: MemoryPages): SampleStore {
  return {
    write: (...request) => pages.writeSamples(...request),
    pages: (...request) => pages.pages(...request),
  };
}
