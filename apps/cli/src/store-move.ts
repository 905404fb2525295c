/**
 * `ringwatch store move`: moves the stored reports of hosts whose route now names another storage cluster. It
 * can be interrupted at any point, and resumes when it is run again.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { listUnmovedHosts, moveBlocks } from '@ringwatch/backup';
import { compileGlob } from '@ringwatch/kernel';
import {
  compareDestination,
  moveHost,
  RedisHistory,
  RedisStore,
  SourceDeletions,
  type MovedStore,
  type MoveHostOptions,
} from '@ringwatch/metrics-store';
import { EXIT, Failure, plural, type BrokerApi, type HostStorage } from '@ringwatch/operator-client';
import { checkOwnClock } from './broker-clocks.ts';
import { printWarnings } from './confirm.ts';

export interface MoveOptions {
  /** The URLs of the source and destination Redis. */
  readonly from: string;
  readonly to: string;
  readonly fromPrefix?: string;
  readonly toPrefix?: string;
  /** The name of the destination storage cluster. */
  readonly cluster: string;
  /** `--history-window-seconds` of the brokers. */
  readonly windowSeconds: number;
  /** Glob of host ids. */
  readonly hosts: string;
  /** Maximum reports per second. */
  readonly rate: number;
  /** The checks of the destination that only warn. */
  readonly ignoredChecks: readonly string[];
  readonly broker: BrokerApi;
  readonly onProgress: (line: string) => void;
}

export interface Moved {
  readonly hosts: number;
  readonly reports: number;
  readonly blocks: number;
  /** Hosts that were not moved, because the destination refused some of their reports. */
  readonly staying: readonly string[];
  /** Hosts whose route does not name the destination. */
  readonly passedOver: number;
}

type Outcome = 'moved' | 'staying' | 'passed-over';
type Identity = NonNullable<HostStorage['identity']>;
type SettledHost = Pick<MoveHostOptions, 'settled'> & Pick<HostStorage, 'retention'>;

/** The Redis of `--to`. */
interface Destination {
  readonly identity: Identity;
  readonly deletions: Pick<SourceDeletions, 'checkIdentity'>;
}

const PAGE = 1_000;
const SETTLED_POLL_MS = 1_000;
/** Brokers notice a restart or a failover of Redis within this many polls. */
const RESTART_POLLS_MAX = 30;
const PROGRESS_EVERY = 100;
/** Moved hosts leave the source in batches, because each batch waits for the destination's replicas. */
const DELETE_EVERY_MS = 20_000;
/** The time within which a new route takes effect in all partitions. */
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
    const identity = await to.identity();
    const deletions = new SourceDeletions(to, identity);
    const destination = { identity, deletions };
    if (textOf(await from.identity()) === textOf(identity))
      throw new Failure('--from and --to are the same Redis', EXIT.usage);
    const settings = await broker.settings();
    await checkOwnClock(broker, 'move the hosts');
    const isSelected = compileGlob(options.hosts);
    const stored = await allHosts(from, packed);
    const hostIds = stored.filter(isSelected);
    await checkSafety([from, to], hostIds.length / Math.max(1, stored.length), options.ignoredChecks);
    const outcomes = new Map<string, Outcome>();
    const others = new Set<string>();
    let copiedReports = 0;
    const pace = (reports: number): Promise<void> => delay((reports * 1_000) / rate);
    const moveAll = async (selected: readonly string[]): Promise<void> => {
      let deletedAtMs = performance.now();
      for await (const [hostId, storage] of settledHosts(selected, destination, options)) {
        if (typeof storage === 'string') {
          others.add(storage);
          outcomes.set(hostId, 'passed-over');
          continue;
        }
        const { settled, retention = settings } = storage;
        const stores: readonly MovedStore[] = [
          { from: packed, to: packedTo, retentionMs: retention.historyRetentionMs },
          { from, to, retentionMs: retention.rawRetentionMs },
        ];
        const move = { stores, settled, nowMs: Date.now, pace, deferDeletion: deletions.defer };
        const { copied, staying } = await moveHost(hostId, move);
        copiedReports += copied;
        outcomes.set(hostId, staying > 0 ? 'staying' : 'moved');
        if (performance.now() - deletedAtMs < DELETE_EVERY_MS) continue;
        await deletions.flush();
        deletedAtMs = performance.now();
      }
      await deletions.flush();
    };
    await moveAll(hostIds);
    // A host stays if the brokers seal one of its windows before the copy is read back, so it is tried again.
    const staying = [...outcomes.keys()].filter((hostId) => outcomes.get(hostId) === 'staying');
    await moveAll([...new Set([...(await listRemaining(options)).filter(isSelected), ...staying])]);
    const hostsWith = (outcome: Outcome): string[] =>
      [...outcomes.keys()].filter((hostId) => outcomes.get(hostId) === outcome);
    const moved = {
      hosts: hostsWith('moved').length,
      reports: copiedReports,
      blocks: await moveBlocks(broker, cluster, options.hosts),
      staying: hostsWith('staying'),
      passedOver: hostsWith('passed-over').length,
    };
    if (others.size > 0 && moved.passedOver === outcomes.size)
      throw new Failure(
        `no host is routed to ${cluster}; the routes name ${[...others].join(', ')}`,
        EXIT.usage,
      );
    return moved;
  } finally {
    await Promise.all([from, to, packed, packedTo].map((store) => store.close()));
  }
}

/** The move deletes the source's keys. @param share the fraction of the source's hosts that may move. */
async function checkSafety(
  [from, to]: readonly [RedisStore, RedisStore],
  share: number,
  ignoredChecks: readonly string[],
): Promise<void> {
  const source = await from.destination.readPrimaries();
  const sourceBytes = source.reduce((sum, { usedBytes = 0 }) => sum + usedBytes, 0);
  const findings = compareDestination(source, await to.destination.readPrimaries(), share * sourceBytes);
  const failures = findings.filter(({ check, isFailure }) => isFailure && !ignoredChecks.includes(check));
  const warnings = findings.filter((finding) => !failures.includes(finding));
  printWarnings(warnings.map(({ detail }) => `the destination: ${detail}`));
  if (failures.length === 0) return;
  const causes = failures.map(({ check, detail }) => `${detail} (or pass --ignore-checks ${check})`);
  throw new Failure(['cannot move the history to this destination:', ...causes].join('\n  '));
}

/** Hosts with reports, newest first, and then hosts that have only samples. */
async function allHosts(raw: RedisStore, packed: RedisHistory): Promise<string[]> {
  const hostIds = new Set<string>();
  for (const list of [raw.hostIds.bind(raw), packed.pageHostIds.bind(packed)]) {
    for (let offset = 0, isMore = true; isMore; offset += PAGE) {
      const page = await list(offset, PAGE);
      for (const hostId of page) hostIds.add(hostId);
      isMore = page.length === PAGE;
    }
  }
  return [...hostIds];
}

/** Redis does not list a host that has only rollups, or whose first samples were flushed during the move. */
async function listRemaining({ broker, onProgress }: MoveOptions): Promise<string[]> {
  try {
    return await listUnmovedHosts(broker);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    onProgress(`warning: cannot list the hosts that have only rollups, so they stay: ${error.message}`);
    return [];
  }
}

/**
 * Yields each host with its {@link settledIn} result. A host that appears to be routed elsewhere while a new
 * route may still be propagating is checked again at the end.
 */
async function* settledHosts(
  hostIds: readonly string[],
  destination: Destination,
  options: MoveOptions,
): AsyncGenerator<readonly [hostId: string, settled: SettledHost | string]> {
  const routedAtMs = performance.now() + ROUTED_WITHIN_MS;
  const doubtful: string[] = [];
  for (const [i, hostId] of hostIds.entries()) {
    if (i % PROGRESS_EVERY === 0) options.onProgress(`${i} of ${plural(hostIds.length, 'host')}`);
    const isEarly = performance.now() < routedAtMs;
    const settled = await settledIn(destination, hostId, options);
    if (isEarly && typeof settled === 'string') doubtful.push(hostId);
    else yield [hostId, settled];
  }
  if (doubtful.length > 0) await delay(Math.max(0, routedAtMs - performance.now()));
  for (const hostId of doubtful) yield [hostId, await settledIn(destination, hostId, options)];
}

/**
 * Waits until the brokers have stopped writing the host's reports to its previous storage cluster.
 * @returns the settled log position, or the name of another storage cluster if the host is routed there.
 */
export async function settledIn(
  destination: Destination,
  hostId: string,
  {
    broker,
    cluster,
    onProgress,
  }: Pick<MoveOptions, 'cluster' | 'onProgress'> & { broker: Pick<BrokerApi, 'storageOf'> },
): Promise<SettledHost | string> {
  for (let polls = 0; ; polls++) {
    const places = await broker.storageOf(hostId);
    if (places.cluster !== cluster) return places.cluster;
    const { identity, settled } = places;
    const isOther = identity !== null && textOf(identity) !== textOf(destination.identity);
    if (isOther) await destination.deletions.checkIdentity();
    if (isOther && (identity.data !== destination.identity.data || polls >= RESTART_POLLS_MAX)) {
      const detail = `--to is not the Redis of ${cluster}: check its server, database and prefix`;
      throw new Failure(detail, EXIT.usage);
    }
    if (!isOther && identity !== null && settled !== null) return { ...places, settled };
    const awaited = isOther
      ? 'notice the restart of the destination'
      : 'pack reports from before the route change';
    if (polls === 0) onProgress(`waiting for the brokers to ${awaited}`);
    await delay(SETTLED_POLL_MS);
  }
}

function textOf({ server, data }: Identity): string {
  return `${server} ${data}`;
}
