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
  const { broker, cluster, rate, onProgress } = options;
  const routedAtMs = performance.now() + ROUTED_WITHIN_MS;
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
    for (const [i, hostId] of hostIds.entries()) {
      if (i % TELL_EVERY === 0) onProgress(`${i} of ${hostIds.length} hosts`);
      const settled = await settledIn(there, hostId, routedAtMs, options);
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
 * Waits until brokers write nothing more of the host to where it was before. The name of another storage
 * cluster: it belongs there, and still did at `routedAtMs`, monotonic.
 */
async function settledIn(
  there: string,
  hostId: string,
  routedAtMs: number,
  { broker, cluster, onProgress }: MoveOptions,
): Promise<MoveHostOptions['settled'] | string> {
  for (let polls = 0; ; polls++) {
    const places = await routedPlacesOf(hostId, routedAtMs, { broker, cluster });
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

/** Where a host seems to belong elsewhere too early, brokers are asked again. */
async function routedPlacesOf(
  hostId: string,
  routedAtMs: number,
  { broker, cluster }: Pick<MoveOptions, 'broker' | 'cluster'>,
): Promise<HostPlaces> {
  const earlyMs = routedAtMs - performance.now();
  const places = await broker.placesOf(hostId);
  if (places.cluster === cluster || earlyMs <= 0) return places;
  await delay(earlyMs);
  return broker.placesOf(hostId);
}

function textOf({ server, data }: NonNullable<HostPlaces['identity']>): string {
  return `${server} ${data}`;
}
