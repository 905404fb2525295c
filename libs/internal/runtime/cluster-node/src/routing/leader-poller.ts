/**
 * Polls the other brokers for the partitions that they lead, while brokers hold only their shares. The
 * responses keep the directory current for partitions that this broker neither hosts nor writes to. Clients
 * receive the directory as the map of leaders.
 */
import { Metadata } from '@grpc/grpc-js';
import type { GetLeadershipReply, GetLeadersReply, MemberAddresses } from '@ringwatch/contracts';
import { alignedDelayMs, type Clock } from '@ringwatch/kernel';
import type { PartitionDirectory, PartitionDirectoryOptions } from './partition-directory.ts';
import type { PeerChannels } from './peer-channels.ts';

export interface LeaderPollerOptions extends Pick<
  PartitionDirectoryOptions,
  'state' | 'addressOf' | 'nodeId'
> {
  readonly clusterId: string;
  readonly directory: PartitionDirectory;
  readonly channels: Pick<PeerChannels, 'clientOf'>;
  readonly clock: Clock;
}

/** Also the deadline of each request. */
const POLL_EVERY_MS = 2_000;

export class LeaderPoller {
  #cancel = (): void => undefined;

  constructor(private readonly options: LeaderPollerOptions) {}

  start(): void {
    const { clock } = this.options;
    this.#cancel = clock.after(alignedDelayMs(clock, POLL_EVERY_MS), () => this.start());
    if (this.#isPartial) this.#poll();
  }

  /** Call this before the channels close. */
  stop(): void {
    this.#cancel();
  }

  /** Returns the map for clients. It has no leaders on a single broker. */
  leaders(): GetLeadersReply {
    const { clusterId, directory, state } = this.options;
    const { members, placements } = state();
    const hasMap = members.size > 1;
    const addresses: string[] = [];
    const leaders = (hasMap ? placements : []).map((_, partition) => {
      const address = directory.leaderOf(partition)?.address;
      return address === undefined ? 0 : addresses.indexOf(address) + 1 || addresses.push(address);
    });
    return { clusterId, addresses, leaders };
  }

  /** Returns the addresses to which clients can fail over. */
  members(): MemberAddresses {
    const { state, addressOf } = this.options;
    const running = [...state().members.values()].filter((member) => member.state !== 'down');
    return { addresses: running.map(({ nodeId, addresses }) => addressOf(nodeId) ?? addresses.grpc) };
  }

  get #isPartial(): boolean {
    const { members, placements } = this.options.state();
    return members.size > 3 && placements.some(({ replicas }) => replicas.length < members.size);
  }

  #poll(): void {
    const { state, addressOf, channels, directory, nodeId: self } = this.options;
    for (const { nodeId, addresses, state: memberState } of state().members.values()) {
      if (nodeId === self || memberState === 'down') continue;
      const record = (error: Error | null, reply: GetLeadershipReply): void => {
        // A broker that does not respond keeps its hints until a write fails or a successor reports.
        if (error === null) for (const led of reply.partitions) directory.recordLeadership(nodeId, led);
      };
      const client = channels.clientOf(addressOf(nodeId) ?? addresses.grpc);
      client.getLeadership({}, new Metadata(), { deadline: Date.now() + POLL_EVERY_MS }, record);
    }
  }
}
