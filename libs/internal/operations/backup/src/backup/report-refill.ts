/**
 * Returns deleted values to the reports that the cluster still has. The ingest path would drop the backup's
 * copy of such a report, so a restore compares each report with the stored one first.
 */
import { Fault, isSystemHost } from '@ringwatch/kernel';
import {
  fillReport,
  JsonReportDecoder,
  LIMITS_CEILING,
  SchemaTable,
  toPlain,
  type PlainReport,
  type Report,
} from '@ringwatch/metrics';
import { Failure, plural } from '@ringwatch/operator-client';
import { isSampleLine, type SampleLine } from '@ringwatch/samples';
import type { RefillTarget } from './refill-target.ts';

/** A refill has about this much, which is 1 MiB of values, or of the keys of changing schemas. */
const BATCH_MAX = { reports: 2_048, bytes: 1024 * 1024 };

const REMEDY = 'restore again with the rights "operate" and "read"';
const LOGGED_WARNING =
  'reports that expired while the log still has them count as duplicates, and stay missing; ' + REMEDY;

type Page = readonly (PlainReport | SampleLine)[];

export class ReportRefill {
  /** The values that were added to stored reports. */
  values = 0;
  /** The stored reports that differed only by missing values. They are not sent. */
  matched = 0;
  readonly warnings = new Set<string>();
  readonly #problems = new Set<string>();
  readonly #decoder = new JsonReportDecoder(new SchemaTable(), () => LIMITS_CEILING);
  /** The values that the cluster lacks and cannot add. */
  #missing = 0;
  /** After a failed query, no further report is compared, so that its timeout is paid once. */
  #canRead = true;

  constructor(private readonly target: Omit<RefillTarget, 'close'>) {}

  /** One sentence for each reason why values were not restored. */
  get gaps(): string[] {
    if (this.#missing === 0) return [...this.#problems];
    const gap = `cannot restore ${plural(this.#missing, 'deleted value')} into existing reports; ${REMEDY}`;
    return [gap, ...this.#problems];
  }

  /** Whether all values have returned. A backup that has none of the cluster's hosts undoes nothing. */
  hasUndone(backedUp: readonly PlainReport[]): boolean {
    const { hosts, refill } = this.target;
    if (hosts === undefined || refill === undefined || this.gaps.length + this.warnings.size > 0)
      return false;
    const own = new Set([...hosts.keys()].filter((hostId) => !isSystemHost(hostId)));
    return own.size === 0 || backedUp.some(({ hostId }) => own.has(hostId));
  }

  /** From this time on (Unix seconds), the log may have reports that hide those of a restored block. */
  loggedFrom(hostId: string): number {
    const { hosts } = this.target;
    return hosts === undefined ? 0 : (hosts.get(hostId)?.loggedFrom ?? Infinity);
  }

  /** Refills the stored reports, and yields the items that must still be sent, in their order. */
  async *pages(source: AsyncIterable<Page>): AsyncGenerator<Page> {
    let batch = newBatch();
    for await (const page of source) {
      const rest: Page[number][] = [];
      for (const item of page) {
        const report = this.#decodeIfKnown(item);
        if (endsBatch(batch, report)) {
          rest.push(...(await this.#flush(batch)));
          batch = newBatch();
        }
        if (report === undefined) rest.push(item);
        else addToBatch(batch, report, item as PlainReport);
      }
      yield rest;
    }
    yield await this.#flush(batch);
  }

  /** As {@link pages}, for reports that need not be sent, because their block was copied. */
  async compare(source: AsyncIterable<Page>): Promise<void> {
    for await (const _ of this.pages(source));
  }

  /** Returns undefined unless the item is a valid report of a host that the cluster may have. */
  #decodeIfKnown(item: Page[number]): Report | undefined {
    if (isSampleLine(item) || !this.#canRead) return undefined;
    const isKnown = this.target.hosts?.has(item.hostId) ?? true;
    try {
      return isKnown ? this.#decoder.decode(item) : undefined;
    } catch (error) {
      // The import counts it as refused.
      if (error instanceof Fault) return undefined;
      throw error;
    }
  }

  /** @returns the reports of the batch that must still be sent. */
  async #flush({ hostId, reports }: Batch): Promise<PlainReport[]> {
    if (reports.size === 0) return [];
    const all = await this.#read(hostId, [...reports.keys()]);
    const { loggedFrom = Infinity, latest = 0 } = this.target.hosts?.get(hostId) ?? {};
    const lacking: Report[] = [];
    const rest: PlainReport[] = [];
    let missing = 0;
    let hasAbsent = false;
    for (const [report, plain] of reports) {
      const stored = all.get(report.timestamp);
      const added = stored === undefined ? 0 : fillReport(stored, report).added;
      missing += added;
      // Only the leader knows whether the host's latest values are complete, and whether the store still has
      // the reports of the log.
      const mayBeLogged = report.timestamp >= loggedFrom && report.timestamp <= latest;
      if (added > 0 || mayBeLogged) lacking.push(report);
      if (mayBeLogged && stored === undefined) hasAbsent = true;
      if (stored !== undefined && differsOnlyInKeys(stored, report)) this.matched++;
      else rest.push(plain);
    }
    if (lacking.length > 0) await this.#refill(hostId, lacking, missing, hasAbsent);
    return rest;
  }

  async #read(hostId: string, reports: readonly Report[]): Promise<ReadonlyMap<number, Report>> {
    try {
      return await this.target.read(hostId, reports);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.#canRead = false;
      const problem = `cannot check the stored reports for deleted values: ${error.detail}`;
      if (error.code === 'permission_denied') this.warnings.add(problem);
      else this.#problems.add(`${problem}; see ringwatch health, and restore again`);
      return new Map();
    }
  }

  async #refill(
    hostId: string,
    reports: readonly Report[],
    missing: number,
    hasAbsent: boolean,
  ): Promise<void> {
    const { refill } = this.target;
    if (refill === undefined) {
      this.#missing += missing;
      if (hasAbsent) this.warnings.add(LOGGED_WARNING);
      return;
    }
    try {
      const { values, hasDropped } = await refill(hostId, reports);
      this.values += values;
      if (hasDropped && values < missing)
        this.warnings.add('the setting dropSeries keeps some values out; to restore them, remove its rule');
    } catch (error) {
      if (!(error instanceof Failure) || error.reason !== 'refill_incomplete') throw error;
      if (missing > 0 || hasAbsent) this.#problems.add(error.message);
    }
  }
}

/** Consecutive reports of one host, each with its form in the backup. */
interface Batch {
  hostId: string;
  bytes: number;
  readonly reports: Map<Report, PlainReport>;
  readonly schemas: Set<string>;
}

function newBatch(): Batch {
  return { hostId: '', bytes: 0, reports: new Map(), schemas: new Set() };
}

/** Whether one report lacks values of the other, and all shared values are equal. */
function differsOnlyInKeys(a: Report, b: Report): boolean {
  const ours = Object.entries(toPlain(a).metrics);
  const theirs = toPlain(b).metrics;
  const shared = ours.filter(([key]) => theirs[key] !== undefined);
  const hasSameKeys = shared.length === ours.length && shared.length === Object.keys(theirs).length;
  return !hasSameKeys && shared.every(([key, value]) => theirs[key] === value);
}

function endsBatch({ hostId, reports, bytes }: Batch, next: Report | undefined): boolean {
  if (reports.size === 0) return false;
  return next?.hostId !== hostId || reports.size >= BATCH_MAX.reports || bytes >= BATCH_MAX.bytes;
}

function addToBatch(batch: Batch, report: Report, plain: PlainReport): void {
  batch.hostId = report.hostId;
  batch.reports.set(report, plain);
  batch.bytes += report.values.length + JSON.stringify(report.labels ?? {}).length;
  if (!batch.schemas.has(report.schema.hash)) batch.bytes += report.schema.keys.join().length;
  batch.schemas.add(report.schema.hash);
}
