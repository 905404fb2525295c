/** Collects one host's whole reports from the log and the stores, and keeps the winner of each timestamp. */
import { sameReport, type Block, type Report, type Schema } from '@ringwatch/metrics';
import type { Missing } from './missing.ts';
import { RowRank } from './row-runs.ts';

export class RankedReports {
  /** A report refers to the bytes of its block. */
  readonly width = 0;
  /** Two late reports have one timestamp, and the host's route changed between them. */
  readonly conflicts: Missing[] = [];
  readonly #winners = new Map<number, { readonly report: Report; readonly rank: RowRank }>();

  addRecord(block: Block, at: number, schemas: readonly Schema[], rank: RowRank): void {
    const report = block.reportAt(at, schemas);
    this.#add(rank === RowRank.logLate ? { ...report, late: true } : report, rank);
  }

  /** Call it for the oldest route first. */
  addStored(reports: readonly Report[]): void {
    for (const report of reports) this.#add(report, report.late ? RowRank.storeLate : RowRank.store);
  }

  /** Oldest first. */
  sorted(): Report[] {
    return Array.from(this.#winners.values(), ({ report }) => report).sort(
      (a, b) => a.timestamp - b.timestamp,
    );
  }

  #add(report: Report, rank: RowRank): void {
    const { timestamp } = report;
    const known = this.#winners.get(timestamp);
    if (known === undefined || rank < known.rank) this.#winners.set(timestamp, { report, rank });
    else if (rank === RowRank.storeLate && known.rank === rank && !sameReport(known.report, report)) {
      const why = `two reports have the timestamp ${timestamp}, and it is not known which came first`;
      this.conflicts.push({ what: 'report', why, cause: 'conflict' });
    }
  }
}
