/**
 * A channel serves all subscriptions with the same filters. Reports are filtered, projected and encoded once
 * per channel, regardless of the subscription ids.
 *
 * 1. Schema ids are shared by all viewers of the channel, so one encoded frame serves them all.
 * 2. Filter results are cached per host and per schema. When a cache exceeds CHANNEL_SCHEMAS_MAX or
 *    CHANNEL_HOSTS_MAX, the channel starts a new generation: schema ids restart, and every viewer receives a
 *    snapshot that invalidates the old ids.
 * 3. Glob matching is slow, and thousands of hosts may appear at once. Filters with globs are therefore
 *    evaluated incrementally by {@link LiveChannel.match}. Until a host is matched, only its newest report is
 *    queued. A lossless channel queues no update: its caller waits for {@link requestMatches}.
 * 4. The deletion of a host is delivered before any later report of that host.
 *
 * Hot path: the tables are mutated in place.
 */
import type { HostLimit, Position, WireHost, WireReport, WireSchema } from './frame.ts';
import { encodeUpdateBody } from './frame.ts';
import type { LiveFilter } from './filter.ts';
import { CHANNEL_HOSTS_MAX, CHANNEL_SCHEMAS_MAX } from './limits.ts';
import type { Labels, LiveReport } from './live-report.ts';

const NO_HOSTS: ReadonlySet<string> = new Set();

interface Projection {
  readonly schema: WireSchema;
  readonly columns: readonly number[];
}

/** The reports of one tick, shared by all viewers of a channel. */
export interface ChannelUpdate {
  /** The body of the `update` frame for viewers that are up to date; see {@link encodeUpdateBody}. */
  readonly body: string;
  /** The ids of all schemas that the reports use. */
  readonly uses: ReadonlySet<number>;
  /** Schemas that the channel uses for the first time. */
  readonly schemas: readonly WireSchema[];
  /** Hosts that were deleted before these reports. */
  readonly forgotten: readonly string[];
  readonly hosts: readonly WireHost[];
  readonly reports: readonly WireReport[];
  /** The position after these reports, for resumable subscriptions. */
  readonly position?: Position;
}

/** The initial state for a new viewer. `limited` is set if the server's host limit omits some hosts. */
export interface ChannelSnapshot extends Pick<ChannelUpdate, 'hosts' | 'reports' | 'position'> {
  readonly limited?: HostLimit;
}

/** Whether the host's id matches the filter (`named`), and the host metadata last sent to viewers. */
interface KnownHost {
  readonly named: boolean;
  labels: Labels | undefined;
  intervalMs: number;
  clockWentBackFrom: number | undefined;
}

/** A report queued for matching. `due` means that viewers must still receive it as an update. */
interface Unmatched {
  readonly report: LiveReport;
  readonly due: boolean;
}

export class LiveChannel {
  readonly #hosts = new Map<string, KnownHost>();
  readonly #unmatched = new Map<string, Unmatched>();
  #matched: LiveReport[] = [];
  #projections = new Map<string, Projection>();
  #schemas: WireSchema[] = [];
  #announced = 0;
  #generation = 0;

  /** @param lossless makes {@link update} match unknown hosts and schemas inline (invariant 3). */
  constructor(
    readonly filter: LiveFilter,
    readonly lossless = false,
  ) {}

  /** Increases whenever all viewers need a new snapshot (invariant 2). */
  get generation(): number {
    return this.#generation;
  }

  /** False while reports are queued for {@link match}. */
  get settled(): boolean {
    return this.#unmatched.size === 0;
  }

  /** Returns the schema with this id, which must come from one of this channel's reports. */
  schema(id: number): WireSchema {
    return this.#schemas[id] as WireSchema;
  }

  /**
   * Queues the unmatched reports of `latest` for {@link match}. Returns true if a snapshot is possible now.
   */
  prepare(latest: Iterable<LiveReport>): boolean {
    for (const report of latest) {
      if (this.#unmatched.has(report.hostId) || this.#isMatched(report)) continue;
      this.#unmatched.set(report.hostId, { report, due: false });
    }
    return this.settled;
  }

  /** Returns true if the filter results for all `reports` are known. Queues the others for {@link match}. */
  requestMatches(reports: readonly LiveReport[]): boolean {
    const unknown = reports.filter((report) => !this.#isMatched(report));
    this.prepare(unknown);
    return unknown.length === 0;
  }

  /** Returns the selected values of a matched report, or undefined if the filter excludes its host. */
  project(report: LiveReport): WireReport | undefined {
    return this.#wantedHost(report) === undefined ? undefined : this.#project(report);
  }

  /** Builds an update that only carries a position. */
  positionUpdate(position: Position, serverTimeMs: number): ChannelUpdate {
    const body = encodeUpdateBody({ serverTimeMs, reports: [], position });
    return { body, uses: new Set(), schemas: [], forgotten: [], hosts: [], reports: [], position };
  }

  /** Matches the queued reports. Yields after every host and every key, so that the caller can pause. */
  *match(): Generator<void> {
    for (const [hostId, { report }] of this.#unmatched) {
      yield* this.#evaluateFilter(report);
      const newest = this.#unmatched.get(hostId);
      this.#unmatched.delete(hostId);
      if (newest === undefined) continue;
      if (!this.#isMatched(newest.report)) this.#unmatched.set(hostId, newest); // It arrived mid-match.
      else if (newest.due) this.#matched.push(newest.report);
    }
  }

  /** Returns the matching reports of `latest` for a new viewer. Other viewers are unaffected. */
  snapshot(latest: Iterable<LiveReport>): ChannelSnapshot {
    const hosts: WireHost[] = [];
    const reports: WireReport[] = [];
    for (const report of latest) {
      if (!this.#isMatched(report) || this.#wantedHost(report) === undefined) continue;
      hosts.push(wireHost(report));
      reports.push(this.#project(report));
    }
    return { hosts, reports };
  }

  /**
   * Builds the next update: first the deleted hosts (`forgotten`), then `reports`. Returns undefined if none
   * of them matches the filters.
   */
  update(
    reports: readonly LiveReport[],
    serverTimeMs: number,
    forgotten: ReadonlySet<string> = NO_HOSTS,
    position?: Position,
  ): ChannelUpdate | undefined {
    if (this.#schemas.length > CHANNEL_SCHEMAS_MAX || this.#hosts.size > CHANNEL_HOSTS_MAX)
      this.#startGeneration();
    const gone = Array.from(forgotten).filter((hostId) => this.#deleteHost(hostId));
    const waited = this.#matched.splice(0).filter(({ hostId }) => !forgotten.has(hostId));
    const { hosts, wanted } = this.#select([...waited, ...reports]);
    if (wanted.length === 0 && gone.length === 0) return undefined;
    const schemas = this.#schemas.slice(this.#announced);
    this.#announced = this.#schemas.length;
    const uses = new Set(wanted.map((report) => report.schema));
    const body = encodeUpdateBody({
      serverTimeMs,
      ...(gone.length > 0 && { forgotten: gone }),
      ...(schemas.length > 0 && { schemas }),
      ...(hosts.length > 0 && { hosts }),
      reports: wanted,
      ...(position && { position }),
    });
    return { body, uses, schemas, forgotten: gone, hosts, reports: wanted, ...(position && { position }) };
  }

  /** Returns the matching reports and any changed host metadata. Unmatched reports are queued. */
  #select(reports: readonly LiveReport[]): { hosts: WireHost[]; wanted: WireReport[] } {
    const hosts: WireHost[] = [];
    const wanted: WireReport[] = [];
    for (const report of reports) {
      if (this.lossless) {
        if (!this.#isKnown(report)) Array.from(this.#evaluateFilter(report));
      } else if (!this.#isMatched(report) || (this.#unmatched.has(report.hostId) && report.older !== true)) {
        this.#postpone(report);
        continue;
      }
      const host = this.#wantedHost(report);
      if (host === undefined) continue;
      if (updateMetadata(host, report)) hosts.push(wireHost(report));
      wanted.push(this.#project(report));
    }
    return { hosts, wanted };
  }

  /** Queues a report for matching. An out-of-order report does not replace a queued report. */
  #postpone(report: LiveReport): void {
    if (report.older === true && this.#unmatched.has(report.hostId)) return;
    this.#unmatched.set(report.hostId, { report, due: true });
  }

  /** Drops a deleted host. Returns true if viewers may have received it. */
  #deleteHost(hostId: string): boolean {
    // A resumed viewer may have received the host from another gateway.
    const wasSent = this.#hosts.get(hostId)?.named ?? (this.lossless && this.filter.matchesId(hostId));
    this.#hosts.delete(hostId);
    this.#unmatched.delete(hostId);
    return wasSent;
  }

  /** Returns true if the filter result for `report` is known. Filters without globs are evaluated inline. */
  #isMatched(report: LiveReport): boolean {
    if (this.#isKnown(report)) return true;
    if (this.filter.costly) return false;
    Array.from(this.#evaluateFilter(report));
    return true;
  }

  #isKnown(report: LiveReport): boolean {
    if (!this.#hosts.has(report.hostId)) return false;
    return this.#wantedHost(report) === undefined || this.#projections.has(report.schema.hash);
  }

  *#evaluateFilter(report: LiveReport): Generator<void> {
    const { hostId, schema } = report;
    if (!this.#hosts.has(hostId)) {
      const named = this.filter.matchesId(hostId);
      this.#hosts.set(hostId, { named, labels: undefined, intervalMs: 0, clockWentBackFrom: undefined });
      yield;
    }
    if (this.#isKnown(report)) return;
    const columns: number[] = [];
    for (const [column, key] of schema.keys.entries()) {
      if (this.filter.matchesSeries(key)) columns.push(column);
      yield;
    }
    this.#registerSchema(schema, columns);
  }

  #wantedHost({ hostId, labels }: LiveReport): KnownHost | undefined {
    const host = this.#hosts.get(hostId);
    return host?.named === true && this.filter.matchesLabels(labels) ? host : undefined;
  }

  /** The report must already be matched and selected by the filter. */
  #project(report: LiveReport): WireReport {
    const { schema, columns } = this.#projections.get(report.schema.hash) as Projection;
    const values = columns.map((column) => finiteOrNull(report.values[column]));
    const { hostId: host, timestamp, older } = report;
    return { host, timestamp, schema: schema.id, values, ...(older === true && { older }) };
  }

  #registerSchema({ hash, keys }: LiveReport['schema'], columns: readonly number[]): void {
    const schema = { id: this.#schemas.length, keys: columns.map((column) => keys[column] as string) };
    this.#schemas.push(schema);
    this.#projections.set(hash, { schema, columns });
  }

  #startGeneration(): void {
    this.#schemas = [];
    this.#announced = 0;
    this.#projections = new Map();
    this.#hosts.clear();
    this.#generation++;
  }
}

/** Records the host metadata of `report`. Returns true if it differs from the metadata last sent. */
function updateMetadata(host: KnownHost, report: LiveReport): boolean {
  if (sameMetadata(host, report)) return false;
  const { labels, intervalMs, clockWentBackFrom } = report;
  Object.assign(host, { labels, intervalMs, clockWentBackFrom });
  return true;
}

/** Compares labels by reference, because the table keeps equal labels in one object. */
export function sameMetadata(known: Omit<KnownHost, 'named'> | LiveReport, report: LiveReport): boolean {
  const same = known.labels === report.labels && known.intervalMs === report.intervalMs;
  return same && known.clockWentBackFrom === report.clockWentBackFrom;
}

export function wireHost({ hostId, intervalMs, labels, clockWentBackFrom }: LiveReport): WireHost {
  return { host: hostId, intervalMs, labels, ...(clockWentBackFrom !== undefined && { clockWentBackFrom }) };
}

function finiteOrNull(value: number | undefined): number | null {
  return value !== undefined && Number.isFinite(value) ? value : null;
}
