/**
 * The lanes to advertised addresses. Each uses the credentials of the configured brokers.
 *
 * 1. A lane carries reports only after the broker at its address has returned the expected cluster id. So an
 *    unreachable address delays no batch, and an address that NAT maps to another cluster receives no report.
 * 2. A lane never reconnects. Its batches move to the fallback lane, and its address is suspended.
 * 3. A lane leaves a broker that is cut off from its cluster as quickly as the fallback lane does.
 */
import type { BatchAck } from '@ringwatch/contracts';
import { Fault, silentLogger, toFault } from '@ringwatch/kernel';
import { LEADERLESS } from './ingest-batch.ts';
import { PushLane, type LaneSettings } from './push-lane.ts';

export interface DirectListener {
  onAck(lane: PushLane, ack: BatchAck): void;
  onVerified(): void;
  /** A verified lane was closed, and its batches have moved to the fallback lane. */
  onLost(lane: PushLane): void;
}

/** The maximum number of direct connections of one stream. */
const LANES_MAX = 64;
/** The first suspension of an address. Each consecutive failure makes it four times as long. */
const SUSPENSION_MS = 2_000;
const SUSPENSION_MAX_MS = 600_000;
/**
 * A lane leaves a silent leader after 2.5 s, when an election has ended. The fallback lane waits longer,
 * because no suspension limits its reconnects.
 */
const DIRECT_PROBE_TIMEOUT_MS = 1_500;

export class DirectLanes {
  readonly #lanes = new Map<string, { readonly lane: PushLane; isVerified: boolean }>();
  readonly #suspended = new Map<string, { readonly forMs: number; readonly untilMs: number }>();

  constructor(
    private readonly settings: LaneSettings,
    private readonly fallback: PushLane,
    private readonly listener: DirectListener,
  ) {}

  /** Returns the verified lane to an address. If there is none, it may start to open one. */
  laneTo(address: string, clusterId: string): PushLane | undefined {
    const known = this.#lanes.get(address);
    if (known !== undefined) return known.isVerified ? known.lane : undefined;
    const isSuspended = this.settings.clock.monotonicMs() < (this.#suspended.get(address)?.untilMs ?? 0);
    if (!isSuspended && this.#lanes.size < LANES_MAX) void this.#open(address, clusterId);
    return undefined;
  }

  get hasUnacknowledged(): boolean {
    for (const { lane } of this.#lanes.values()) if (lane.hasUnacknowledged) return true;
    return false;
  }

  /** Closes the empty lanes to other addresses than `wanted`, and drops their suspensions. */
  retain(wanted: ReadonlySet<string | undefined>): void {
    for (const address of this.#suspended.keys()) if (!wanted.has(address)) this.#suspended.delete(address);
    for (const [address, { lane }] of this.#lanes) {
      if (wanted.has(address) || !lane.isEmpty) continue;
      this.#lanes.delete(address);
      lane.close();
    }
  }

  close(): void {
    for (const { lane } of this.#lanes.values()) lane.close();
    this.#lanes.clear();
  }

  async #open(address: string, clusterId: string): Promise<void> {
    const lane: PushLane = new PushLane(
      {
        ...this.settings,
        brokers: [address],
        hasFallback: true,
        probeTimeoutMs: DIRECT_PROBE_TIMEOUT_MS,
        logger: silentLogger,
      },
      {
        onAck: (ack) => this.#onAck(address, lane, ack),
        onLost: (fault) => this.#drop(address, lane, fault),
      },
    );
    const entry = { lane, isVerified: false };
    this.#lanes.set(address, entry);
    try {
      if ((await lane.getLeaders()).clusterId !== clusterId)
        throw new Fault('failed_precondition', 'the broker at this address belongs to another cluster');
    } catch (error) {
      return this.#drop(address, lane, toFault(error));
    }
    if (this.#lanes.get(address) !== entry) return;
    entry.isVerified = true;
    this.listener.onVerified();
  }

  #onAck(address: string, lane: PushLane, ack: BatchAck): void {
    if (!ack.faults.some(({ reason }) => LEADERLESS.has(reason))) this.#suspended.delete(address);
    this.listener.onAck(lane, ack);
  }

  #drop(address: string, lane: PushLane, { code, detail }: Fault): void {
    const entry = this.#lanes.get(address);
    if (entry?.lane !== lane) return;
    this.#lanes.delete(address);
    const { clock, logger } = this.settings;
    const previousMs = this.#suspended.get(address)?.forMs;
    const forMs = previousMs === undefined ? SUSPENSION_MS : Math.min(4 * previousMs, SUSPENSION_MAX_MS);
    this.#suspended.set(address, { forMs, untilMs: clock.monotonicMs() + forMs });
    if (previousMs === undefined)
      logger.info(
        { broker: address, code, detail },
        'cannot send to a leader directly; using the configured brokers',
      );
    if (!entry.isVerified) return lane.close();
    lane.closeInto(this.fallback);
    this.listener.onLost(lane);
  }
}
