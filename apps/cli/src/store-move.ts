/**
 * `ringwatch store move`: hosts whose route leads to another storage cluster now take their reports with
 * them. It can be ended anywhere, and goes on where it was when it is begun again.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { compileGlob } from '@ringwatch/kernel';
import {
  moveHost,
  RedisHistory,
  RedisStore,
  type MovedStore,
  type MoveHostOptions,
} from '@ringwatch/metrics-store';
import { EXIT, Failure, type BrokerApi, type HostPlaces } from './broker-api.ts';

export interface MoveOptions {
  /** URLs of the two Redis. */
  readonly from: string;
  readonly to: string;
  readonly fromPrefix?: string;
  readonly toPrefix?: string;
  /** Name of the storage cluster that `to` is. */
  readonly cluster: string;
  /** `--history-window-seconds` of the brokers. */
  readonly windowSeconds: number;
  /** Glob of host ids. */
  readonly hosts: string;
  /** Reports a second. */
  readonly rate: number;
  readonly broker: BrokerApi;
  readonly onProgress: (line: string) => void;
}

export interface Moved {
  readonly hosts: number;
  readonly reports: number;
  /** Hosts that stay for now: they have reports that the other Redis does not take. */
  readonly staying: readonly string[];
  /** Hosts that belong elsewhere, or where they are. */
  readonly passedOver: number;
}

const PAGE = 1_000;
const SETTLED_POLL_MS = 1_000;
const TELL_EVERY = 100;
/** A route that was set just before the command holds in all partitions so much later, milliseconds. */
const ROUTED_WITHIN_MS = 3_000;

export async function moveHosts(options: MoveOptions): Promise<Moved> {
  const { broker, cluster, rate } = options;
  const places = [
    { url: options.from, prefix: options.fromPrefix },
    { url: options.to, prefix: options.toPrefix },
  ] as const;
  const [from, to] = places.map((place) => new RedisStore(place)) as [RedisStore, RedisStore];
  const [packed, packedTo] = places.map((place) =>
    RedisHistory.open({ ...place, windowSeconds: options.windowSeconds }),
  ) as [RedisHistory, RedisHistory];
  try {
    await Promise.all([from.ready(), to.ready()]);
    const there = textOf(await to.identity());
    if (textOf(await from.identity()) === there) throw new Failure('both are the same Redis', EXIT.usage);
    const { rawRetentionMs, historyRetentionMs } = await broker.settings();
    const stores: readonly MovedStore[] = [
      { from: packed, to: packedTo, retentionMs: historyRetentionMs },
      { from, to, retentionMs: rawRetentionMs },
    ];
    const hostIds = (await allHosts(from)).filter(compileGlob(options.hosts));
    const moved = { hosts: 0, reports: 0, staying: [] as string[], passedOver: 0 };
    const others = new Set<string>();
    const pace = (reports: number): Promise<void> => delay((reports * 1_000) / rate);
    for await (const [hostId, settled] of settledHosts(hostIds, there, options)) {
      if (typeof settled === 'string') {
        others.add(settled);
        moved.passedOver++;
        continue;
      }
      const { copied, staying } = await moveHost(hostId, { stores, settled, nowMs: Date.now, pace });
      moved.reports += copied;
      if (staying > 0) moved.staying.push(hostId);
      else moved.hosts++;
    }
    if (others.size > 0 && moved.passedOver === hostIds.length)
      throw new Failure(`no host is routed to ${cluster}, but to ${[...others].join(', ')}`, EXIT.usage);
    return moved;
  } finally {
    await Promise.all([from, to, packed, packedTo].map((store) => store.close()));
  }
}

/** Newest first. */
async function allHosts(store: RedisStore): Promise<string[]> {
  const hostIds: string[] = [];
  for (
    let page = await store.hostIds(0, PAGE);
    page.length > 0;
    page = await store.hostIds(hostIds.length, PAGE)
  )
    hostIds.push(...page);
  return [...new Set(hostIds)];
}

/**
 * Each host with what {@link settledIn} says of it. Those that seem to belong elsewhere while a new route may
 * still be on its way are asked for again at the end.
 */
async function* settledHosts(
  hostIds: readonly string[],
  there: string,
  options: MoveOptions,
): AsyncGenerator<readonly [hostId: string, settled: MoveHostOptions['settled'] | string]> {
  const routedAtMs = performance.now() + ROUTED_WITHIN_MS;
  const doubtful: string[] = [];
  for (const [i, hostId] of hostIds.entries()) {
    if (i % TELL_EVERY === 0) options.onProgress(`${i} of ${hostIds.length} hosts`);
    const isEarly = performance.now() < routedAtMs;
    const settled = await settledIn(there, hostId, options);
    if (isEarly && typeof settled === 'string') doubtful.push(hostId);
    else yield [hostId, settled];
  }
  if (doubtful.length > 0) await delay(Math.max(0, routedAtMs - performance.now()));
  for (const hostId of doubtful) yield [hostId, await settledIn(there, hostId, options)];
}

/**
 * Waits until brokers write nothing more of the host to where it was before. The name of another storage
 * cluster: it belongs there.
 */
async function settledIn(
  there: string,
  hostId: string,
  { broker, cluster, onProgress }: MoveOptions,
): Promise<MoveHostOptions['settled'] | string> {
  for (let polls = 0; ; polls++) {
    const places = await broker.placesOf(hostId);
    if (places.cluster !== cluster) return places.cluster;
    if (places.identity !== null && textOf(places.identity) !== there) {
      const detail = `--to is not where the brokers have ${cluster}: look at its server, database and prefix`;
      throw new Failure(detail, EXIT.usage);
    }
    if (places.identity !== null && places.settled !== null) return places.settled;
    if (polls === 0)
      onProgress('waiting until brokers have packed what was reported before the route: up to a window');
    await delay(SETTLED_POLL_MS);
  }
}

function textOf({ server, data }: NonNullable<HostPlaces['identity']>): string {
  return `${server} ${data}`;
}
