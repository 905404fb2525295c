/**
 * Splits batches by partition leader, and sends each part on a direct lane or on the fallback lane, which
 * connects to the configured brokers. Any broker accepts any report, so a stale map costs only one hop.
 *
 * 1. The reports of a host keep their order. Before a partition changes its lane, new batches are held until
 *    all earlier batches are acknowledged. The batches of a lost lane precede later ones on the fallback
 *    lane.
 * 2. The map is requested after an acknowledgement, on the same connection. It needs no timer. When a
 *    broker begins to forward the reports, the next request follows soon.
 * 3. Only the leaders of partitions that the sender writes to get a lane, and an unused fallback lane
 *    disconnects. An agent therefore keeps one connection.
 */
import type { BatchAck } from '@ringwatch/contracts';
import { partitionOf } from '@ringwatch/hash-ring';
import { toFault } from '@ringwatch/kernel';
import type { Report } from '@ringwatch/metrics';
import { DirectLanes } from './direct-lanes.ts';
import { joinResults, type BatchResult } from './ingest-batch.ts';
import { leaderMapOf, type LeaderMap } from './leader-map.ts';
import { CLOSED, PushLane, type IngestState, type LaneSettings } from './push-lane.ts';

/** The intervals between requests for the map. Jitter extends each by up to 100%. */
const REFRESH_MS = 20_000;
/** After a lost lane: enough for an election, and for the brokers to learn its result. */
const REFRESH_AFTER_LOSS_MS = 4_000;
/** After the first of consecutive forwarded batches. */
const REFRESH_AFTER_FORWARD_MS = 500;
/** After a broker has denied the request, or a proxy that routes only the ingest rpcs has refused it. */
const REFRESH_AFTER_REFUSAL_MS = 300_000;

export interface LaneRouterSettings extends LaneSettings {
  readonly directWrites: boolean;
}

/** The direct lane of each partition. The other partitions use the fallback lane. */
interface Routes {
  readonly partitionCount: number;
  readonly lanes: Map<number, PushLane>;
}

export class LaneRouter {
  readonly #fallback: PushLane;
  readonly #direct: DirectLanes;
  /** The partitions that the sender has written to. */
  readonly #used = new Set<number>();
  /** Batches that wait for the routes to change, oldest first. */
  readonly #held: (() => void)[] = [];
  #map: LeaderMap | undefined;
  #routes: Routes = { partitionCount: 0, lanes: new Map() };
  /** Whether the map, the used partitions or the verified lanes changed after the routes were computed. */
  #isStale = false;
  #isSwitching = false;
  #refreshAtMs: number;
  #lostLanes = 0;
  /** The lanes whose last batch was forwarded. */
  readonly #forwarding = new WeakSet<PushLane>();

  constructor(private readonly settings: LaneRouterSettings) {
    this.#refreshAtMs = settings.directWrites ? -Infinity : Infinity;
    this.#fallback = new PushLane(settings, {
      onAck: (ack) => this.#onAck(this.#fallback, ack),
      // The lane may have rejected the batch that a switch was waiting for.
      onLost: () => this.#updateRoutes(),
    });
    this.#direct = new DirectLanes(settings, this.#fallback, {
      onAck: (lane, ack) => this.#onAck(lane, ack),
      onVerified: () => this.#invalidate(),
      onLost: (lane) => this.#onLost(lane),
    });
  }

  get state(): IngestState {
    const [direct] = this.#fallback.isPaused ? this.#routes.lanes.values() : [];
    const { state } = direct ?? this.#fallback;
    // A direct lane is verified, so its broker has responded.
    return direct !== undefined && state.kind === 'connecting' ? { ...state, kind: 'connected' } : state;
  }

  get disconnects(): number {
    return this.#fallback.disconnects + this.#lostLanes;
  }

  /** Resolves when the outcome of every report is known. @throws {Fault} `cancelled` after {@link close}. */
  enqueue(reports: readonly Report[], onLeaderless: () => void): Promise<BatchResult> {
    if (this.#isClosed) return Promise.reject(CLOSED);
    if (this.#isSwitching)
      return new Promise((resolve) => this.#held.push(() => resolve(this.enqueue(reports, onLeaderless))));
    if (this.#routes.partitionCount === 0) return this.#fallback.enqueue(reports, onLeaderless);
    const results = Array.from(this.#split(reports), ([lane, part]) => lane.enqueue(part, onLeaderless));
    return Promise.all(results).then(joinResults);
  }

  close(): void {
    this.#fallback.close();
    this.#direct.close();
    for (const release of this.#held.splice(0)) release();
  }

  get #isClosed(): boolean {
    return this.#fallback.state.kind === 'closed';
  }

  #split(reports: readonly Report[]): Map<PushLane, Report[]> {
    const { partitionCount, lanes } = this.#routes;
    const usedBefore = this.#used.size;
    const parts = new Map<PushLane, Report[]>();
    for (const report of reports) {
      const partition = partitionOf(report.hostId, partitionCount);
      this.#used.add(partition);
      const lane = lanes.get(partition) ?? this.#fallback;
      parts.getOrInsert(lane, []).push(report);
    }
    this.#isStale ||= this.#used.size > usedBefore;
    return parts;
  }

  #onAck(lane: PushLane, { forwarded = false }: BatchAck): void {
    const beginsForwarding = forwarded && this.#map !== undefined && !this.#forwarding.has(lane);
    if (forwarded) this.#forwarding.add(lane);
    else this.#forwarding.delete(lane);
    if (this.settings.clock.monotonicMs() >= this.#refreshAtMs) void this.#refresh(lane);
    else if (beginsForwarding) this.#refreshIn(REFRESH_AFTER_FORWARD_MS);
    this.#updateRoutes();
  }

  #onLost(lost: PushLane): void {
    this.#lostLanes++;
    const { lanes } = this.#routes;
    for (const [partition, lane] of lanes) if (lane === lost) lanes.delete(partition);
    this.#refreshIn(REFRESH_AFTER_LOSS_MS);
    this.#updateRoutes();
  }

  async #refresh(lane: PushLane): Promise<void> {
    const source = brokerOf(lane);
    this.#refreshIn(REFRESH_MS);
    try {
      this.#map = leaderMapOf(await lane.getLeaders(), source);
    } catch (error) {
      const { code } = toFault(error);
      if (code !== 'unimplemented' && code !== 'permission_denied') return;
      this.#map = undefined;
      this.#refreshIn(REFRESH_AFTER_REFUSAL_MS);
    }
    this.#invalidate();
  }

  #refreshIn(delayMs: number): void {
    const { clock, random } = this.settings;
    this.#refreshAtMs = clock.monotonicMs() + delayMs * (1 + random.next());
  }

  #invalidate(): void {
    this.#isStale = true;
    this.#updateRoutes();
  }

  /** Installs the wanted routes, or holds new batches until that is safe. */
  #updateRoutes(): void {
    if (!this.#isStale || this.#isClosed) return;
    const wanted = this.#wantedRoutes();
    const isBusy = this.#fallback.hasUnacknowledged || this.#direct.hasUnacknowledged;
    this.#isSwitching = isBusy && !haveSameLanes(wanted, this.#routes);
    if (this.#isSwitching) return;
    this.#isStale = false;
    if (wanted.partitionCount !== this.#routes.partitionCount) this.#used.clear();
    this.#routes = wanted;
    this.#direct.retain(new Set(Array.from(this.#used, (partition) => this.#map?.leaders[partition])));
    const needsFallback = this.#used.size === 0 || wanted.lanes.size < this.#used.size;
    if (needsFallback) this.#fallback.resume();
    else if (this.#fallback.isEmpty) this.#fallback.pause();
    for (const release of this.#held.splice(0)) release();
  }

  #wantedRoutes(): Routes {
    const { clusterId = '', leaders = [] } = this.#map ?? {};
    const routes: Routes = { partitionCount: leaders.length, lanes: new Map() };
    if (leaders.length !== this.#routes.partitionCount) return routes;
    const fallback = this.#fallback;
    const connected =
      !fallback.isPaused && fallback.state.kind === 'connected' ? brokerOf(fallback) : undefined;
    const current = new Set(Array.from(this.#routes.lanes.values(), brokerOf));
    for (const partition of this.#used) {
      const address = leaders[partition];
      // The fallback lane may be connected to the leader already.
      if (address === undefined || (address === connected && !current.has(address))) continue;
      const lane = this.#direct.laneTo(address, clusterId);
      if (lane !== undefined) routes.lanes.set(partition, lane);
    }
    return routes;
  }
}

function brokerOf({ state }: PushLane): string {
  return state.kind === 'closed' ? '' : state.broker;
}

function haveSameLanes({ lanes: a }: Routes, { lanes: b }: Routes): boolean {
  return a.size === b.size && Array.from(a).every(([partition, lane]) => b.get(partition) === lane);
}
