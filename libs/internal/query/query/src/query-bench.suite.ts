/** Two partitions over fake logs and stores, and the ways to run a query over them. */
import { EventEmitter } from 'node:events';
import { MessageChannel } from 'node:worker_threads';
import { QueryRequest } from '@ringwatch/contracts';
import { xxh32 } from '@ringwatch/hash-ring';
import { Fault, silentLogger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import {
  encodeChunk,
  packValues,
  schemaOf,
  splitChunks,
  type ChunkRange,
  type Labels,
  type Report,
  type StoredChunks,
} from '@ringwatch/metrics';
import type { Missing, SampleStore, Target } from '@ringwatch/replica';
import { FakeTarget, makeLocal, MemoryTarget, PartitionBench } from '@ringwatch/replica/fake';
import { MemoryPages } from '@ringwatch/samples';
import { onTestFinished } from 'vitest';
import type { ChunkCache } from './port/local/chunk-cache.ts';
import { LocalReader } from './port/local/local-reader.ts';
import { RetentionHistory } from './port/local/retention-history.ts';
import type { PartitionReader } from './port/partition-reader.ts';
import type { HostedPartitions } from './port/read-barrier.ts';
import { servePeerRead } from './port/routing/peer-source.ts';
import { RoutedReader } from './port/routing/routed-reader.ts';
import type { RunSealedQuery } from './port/sealed-batch.ts';
import { DEFAULT_QUERY_LIMITS, type QueryLimits } from './runtime/query-limits.ts';
import { createSources } from './select/source-list.ts';
import { QueryContext, type QueryContextOptions } from './sources/query-context.ts';
import { QueryServer } from './thread/query-server.ts';
import { QueryThread, type QueryThreadOptions, type QueryWorker } from './thread/query-thread.ts';

export const PARTITIONS = 2;
export const RETENTION_SECONDS = 3 * 86_400;
const WINDOW_SECONDS = 60;
/** `raw` has no chunks; `shared` and `local` are packed, as Redis and the embedded store are. */
export type StoreKind = 'raw' | 'shared' | 'local';

export function reportOf(
  hostId: string,
  timestamp: number,
  metrics: Record<string, number>,
  labels?: Labels,
): Report {
  const schema = schemaOf(Object.keys(metrics));
  const values = packValues(schema.keys.map((key) => metrics[key] as number));
  return { hostId, timestamp, intervalMs: 10_000, labels, schema, values, late: false };
}

function windowOf(timestamp: number): number {
  return Math.floor(timestamp / WINDOW_SECONDS) * WINDOW_SECONDS;
}

/** Finds the first two wanted windows of a host in one pass, because a scan calls it for every page. */
function firstWindowOf({ written }: MemoryTarget, hostId: string, { start, end, wants }: ChunkRange) {
  const from = windowOf(start);
  let first: number | undefined;
  let nextStart: number | undefined;
  let reports: Report[] = [];
  for (const report of written) {
    if (report.timestamp < from || report.hostId !== hostId) continue;
    const at = windowOf(report.timestamp);
    if (at >= (nextStart ?? end) || wants?.(at, at + WINDOW_SECONDS) === false) continue;
    if (first === undefined || at < first) {
      nextStart = first;
      first = at;
      reports = [report];
    } else if (at === first) reports.push(report);
    else nextStart = at;
  }
  return { first, nextStart, reports: reports.toSorted((a, b) => a.timestamp - b.timestamp) };
}

export class QueryBench {
  readonly stores = Array.from({ length: PARTITIONS }, () => new MemoryTarget());
  readonly benches: PartitionBench[];
  readonly local: LocalReader;
  /** Reads partition 0 locally, and partition 1 at a peer after a dead one. */
  readonly routed: RoutedReader;
  /** The gaps that catching up reports. */
  behind: Missing[] = [];
  /** Changes each chunk and each page of samples that a store returns. */
  tamper = (chunk: Buffer): Buffer => chunk;
  /** Serves the read `sealed`. */
  runSealed: RunSealedQuery = () => Promise.reject(new Fault('unavailable', 'the bench has no blocks'));
  /** The pages that the stores have returned. */
  pagesRead = 0;
  samplePagesRead = 0;
  retentionSeconds = RETENTION_SECONDS;
  /** The retention with which the chunks were written. Default: the current retention. */
  lifetimeSeconds: number | undefined;
  readonly retention = new RetentionHistory();
  readonly hosted: HostedPartitions = {
    replica: (partition) => (this.benches[partition] as PartitionBench).replica.reader,
    catchUp: async () => this.behind,
  };

  constructor(kind: StoreKind = 'local') {
    this.benches = this.stores.map(
      (store) =>
        new PartitionBench({
          target: this.#targetOf(store, kind),
          settings: () => ({ newHostsPerHourMax: 1_000, newSchemasPerHostHourMax: 100, correctsClock: true }),
        }),
    );
    this.local = this.readerWith(undefined);
    this.routed = this.routedOver(this.local);
    onTestFinished(async () => {
      await Promise.all(this.benches.map((bench) => bench.close()));
    });
  }

  /** Returns a reader like {@link routed}, whose brokers both read from `local`. */
  routedOver(local: LocalReader): RoutedReader {
    const peer = { local, partitionCount: PARTITIONS, clock: systemClock };
    return new RoutedReader({
      ...peer,
      clock: { ...systemClock, nowMs: () => this.now * 1_000 },
      servesAll: () => false,
      replicasOf: (partition) =>
        (partition === 0 ? ['self'] : ['dead', 'peer']).map((id) => ({
          id,
          address: id,
          isLocal: id === 'self',
        })),
      async *call(address, request, signal) {
        if (address === 'dead') throw new Fault('unavailable', 'connection refused');
        yield* servePeerRead(peer, request, signal);
      },
    });
  }

  readerWith(chunkCache: ChunkCache | undefined): LocalReader {
    const clock = { ...systemClock, nowMs: () => this.now * 1_000 };
    return new LocalReader(
      this.hosted,
      clock,
      setImmediate,
      this.retention,
      chunkCache,
      undefined,
      (query, signal) => this.runSealed(query, signal),
    );
  }

  /** Unix seconds. */
  get now(): number {
    return (this.benches[0] as PartitionBench).now;
  }

  benchOf(hostId: string): PartitionBench {
    return this.benches[xxh32(hostId) % PARTITIONS] as PartitionBench;
  }

  async submit(...reports: Report[]): Promise<void> {
    const sent = reports.map((report) => this.benchOf(report.hostId).send(report));
    await this.advance(0.002);
    await Promise.all(sent);
  }

  /** The logs keep one minute, so after 90 s every report is only in the store. */
  async advance(seconds: number): Promise<void> {
    for (const { clock } of this.benches) await clock.advance(seconds * 1_000);
  }

  /** A context that runs on this thread and never pauses. */
  context(
    reader: PartitionReader = this.local,
    signal: AbortSignal = new AbortController().signal,
    options: Partial<QueryContextOptions> = {},
  ): QueryContext {
    const ticket = { work: 0, checkpoint: () => (signal.throwIfAborted(), undefined) };
    return new QueryContext({
      reader,
      partitionCount: PARTITIONS,
      limits: DEFAULT_QUERY_LIMITS,
      sources: createSources(),
      signal,
      ticket,
      ...options,
    });
  }

  /** The real protocol of the query thread, over a message channel within this thread. */
  thread(
    limits: Partial<QueryLimits> = {},
    reader: PartitionReader = this.local,
    options: Partial<QueryThreadOptions> = {},
  ): QueryThread & { readonly workers: EventEmitter[]; readonly servers: QueryServer[] } {
    const workers: EventEmitter[] = [];
    const servers: QueryServer[] = [];
    const spawn = (settings: ConstructorParameters<typeof QueryServer>[1]): QueryWorker => {
      const [{ port1, port2 }, events] = [new MessageChannel(), new EventEmitter()];
      servers.push(new QueryServer(port2, settings, systemClock));
      workers.push(events);
      return {
        postMessage: (message, transfer: ArrayBuffer[] = []) => port1.postMessage(message, transfer),
        on: (event, listener) => port1.on(event, listener),
        once: (event, listener) => events.once(event, listener),
        terminate: async () => port1.close(),
      };
    };
    const settings = { partitionCount: PARTITIONS, limits: { ...DEFAULT_QUERY_LIMITS, ...limits } };
    const thread = new QueryThread({
      ...settings,
      reader,
      spawn,
      clock: systemClock,
      logger: silentLogger,
      ...options,
    });
    onTestFinished(() => thread.close());
    return Object.assign(thread, { workers, servers });
  }

  /** As {@link thread}, with a head that runs on the virtual clock. */
  headThread(
    headBytes = 2 ** 30,
    partitions = this.hosted,
    reader: PartitionReader = this.local,
    options: Partial<QueryThreadOptions> = {},
  ): ReturnType<QueryBench['thread']> {
    const { clock } = this.benches[0] as PartitionBench;
    const headSources = { partitions, retention: this.retention, servesAll: () => true };
    return this.thread({}, reader, { clock, headBytes, headSources, ...options });
  }

  #targetOf(store: MemoryTarget, kind: StoreKind): Target {
    const samples = new MemoryPages({ nowMs: () => this.now * 1_000 });
    const target = Object.assign(new FakeTarget(), {
      retentionMs: () => this.retentionSeconds * 1_000,
      write: (reports) => store.write(reports),
      forget: (hostIds) => store.forget(hostIds).then(() => samples.forget(hostIds)),
      identity: () => store.identity(),
      point: (hostId, timestamp) => store.point(hostId, timestamp),
      range: (hostId, start, end, limit) => store.range(hostId, start, end, limit),
    } satisfies Partial<Target>);
    if (kind === 'raw') return target;
    target.packed = { chunks: (hostId, range) => this.#pageOf(store, hostId, range) };
    target.samples = this.#sampleStoreOf(store, samples);
    return kind === 'local' ? makeLocal(target) : target;
  }

  /** The methods fail while `store` does. */
  #sampleStoreOf(store: MemoryTarget, samples: MemoryPages): SampleStore {
    return {
      write: (hosts, options) => store.identity().then(() => samples.writeSamples(hosts, options)),
      pages: async (hostId, range) => {
        await store.identity();
        const stored = await samples.pages(hostId, range);
        this.samplePagesRead += stored.pages.length;
        const pages = stored.pages.map((page) => ({ ...page, bytes: this.tamper(Buffer.from(page.bytes)) }));
        return { ...stored, pages };
      },
    };
  }

  /** One window per page, with one chunk per schema. */
  async #pageOf(store: MemoryTarget, hostId: string, range: ChunkRange): Promise<StoredChunks> {
    this.pagesRead++;
    // This call fails while the store does.
    await store.identity();
    const { first, reports, nextStart } = firstWindowOf(store, hostId, range);
    const schemas = [...new Map(reports.map(({ schema }) => [schema.hash, schema])).values()];
    const chunks = schemas.map(({ hash }) =>
      this.tamper(
        encodeChunk(
          reports.filter(({ schema }) => schema.hash === hash),
          this.lifetimeSeconds ?? this.retentionSeconds,
        ),
      ),
    );
    const slot = first === undefined ? undefined : range.cache?.(first, first + WINDOW_SECONDS);
    if (slot?.value === undefined) slot?.fill(Buffer.concat(chunks));
    return { chunks: slot?.value ? splitChunks(slot.value) : chunks, schemas, nextStart };
  }
}

/** Runs a request of the Prometheus API, and returns its parsed `data` and its warnings. */
export async function ask(
  thread: QueryThread,
  request: Partial<QueryRequest>,
  signal: AbortSignal = new AbortController().signal,
) {
  const empty = QueryRequest.decode(Buffer.alloc(0));
  const { data, end } = await thread.run('prometheus', { ...empty, kind: 'query', ...request }, signal);
  return {
    data: JSON.parse(Buffer.concat(data).toString()),
    warnings: end.warnings,
    ...(end.infos.length > 0 && { infos: end.infos }),
    ...(end.explanation && { explanation: JSON.parse(end.explanation) }),
  };
}
