/**
 * Hosts that report every ten seconds, join and leave. They occasionally send duplicates, conflicting reports
 * and reports that are minutes or hours late, and change their schema too often.
 */
import { randomBelow, type Random } from '@ringwatch/kernel';
import type { Report } from '@ringwatch/metrics';
import { codeOf, REPORT_EVERY_MS, reportOf, SCHEMA_COUNT, VALUE_MAX } from './coded-report.ts';
import type { ExpectedPartition } from './expected-partition.ts';

const HOSTS = 22;
/** Mean number of report intervals between two events of each kind. */
const EVERY = {
  /** A host is replaced by another one; per host. */
  churn: 12_000,
  /** A report is not sent in time; per host. */
  gap: 200,
  /** A duplicate, conflicting or late version of an earlier report. */
  oddity: 8,
  manyHosts: 900,
  manySchemas: 700,
};
/** Fraction of joining hosts that have reported before. */
const RETURN_RATIO = 0.3;
const KNOWN_HOSTS_MAX = 100;
/** Most irregular reports concern the last minutes, and some the last hours. */
const AGES_MAX = [12, 120, 1_500] as const;

export class ReportingHosts {
  #count = 0;
  readonly #known: number[] = [];
  readonly #numbers: number[];

  constructor(
    private readonly startMs: number,
    private readonly random: Random,
    private readonly expected: ExpectedPartition,
  ) {
    this.#numbers = Array.from({ length: HOSTS }, () => this.#newNumber());
  }

  /** Returns the reports sent at `instantMs`, in milliseconds since the start. */
  reportsAt(instantMs: number): Report[] {
    const reports: Report[] = [];
    for (const [i, number] of this.#numbers.entries()) {
      if (this.#happens(EVERY.churn)) this.#numbers[i] = this.#replacement();
      if (!this.#happens(EVERY.gap)) reports.push(this.#newReport(number, instantMs));
    }
    if (this.#happens(EVERY.oddity)) reports.push(this.#oddity(instantMs));
    if (this.#happens(EVERY.manyHosts))
      for (let i = 0; i < 12; i++) reports.push(this.#newReport(this.#newNumber(), instantMs));
    if (this.#happens(EVERY.manySchemas)) {
      const number = this.#anyNumber();
      for (let age = 1; age <= 6; age++) {
        const code = codeOf(randomBelow(this.random, SCHEMA_COUNT), age);
        // In a gap, this report is accepted or rejected for its schema. Otherwise it is a conflict.
        reports.push(reportOf(`host-${number}`, this.#timestampOf(number, instantMs) - age / 100, code));
      }
    }
    return reports;
  }

  /** Returns a random active host. */
  anyHostId(): string {
    return `host-${this.#anyNumber()}`;
  }

  #newReport(number: number, instantMs: number): Report {
    const value = randomBelow(this.random, VALUE_MAX);
    return reportOf(`host-${number}`, this.#timestampOf(number, instantMs), codeOf(0, value));
  }

  /** Returns a duplicate of an earlier report, a conflicting report, or a late one. */
  #oddity(instantMs: number): Report {
    const number = this.#anyNumber();
    const age = 1 + randomBelow(this.random, AGES_MAX[randomBelow(this.random, AGES_MAX.length)] as number);
    const report = this.#newReport(number, instantMs - age * REPORT_EVERY_MS);
    const { hostId, timestamp } = report;
    const sent = this.expected.hosts.get(hostId)?.kept.get(timestamp);
    return sent === undefined || this.#happens(2) ? report : reportOf(hostId, timestamp, sent.code);
  }

  /** Unix seconds. Each host has a phase of its own. */
  #timestampOf(number: number, instantMs: number): number {
    return (this.startMs + instantMs - (number % 64) * 100) / 1_000;
  }

  #replacement(): number {
    const known = this.#known[randomBelow(this.random, this.#known.length)] as number;
    const returns = this.random.next() < RETURN_RATIO && !this.#numbers.includes(known);
    return returns ? known : this.#newNumber();
  }

  #newNumber(): number {
    this.#known.push(this.#count);
    if (this.#known.length > KNOWN_HOSTS_MAX) this.#known.shift();
    return this.#count++;
  }

  #anyNumber(): number {
    return this.#numbers[randomBelow(this.random, this.#numbers.length)] as number;
  }

  #happens(every: number): boolean {
    return this.random.next() * every < 1;
  }
}
