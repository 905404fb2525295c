/** Operations on one host that need its partition's leader or storage targets, and so are not queries. */
import type { Partitions } from '@ringwatch/cluster-node';
import type { DeleteHostReply, DeleteHostRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { checkHostId, LIMITS_CEILING } from '@ringwatch/metrics';
import type { HostStorage, HostRefusals } from '@ringwatch/replica';

/** The log keeps this many characters of the name of the client that deletes a host. */
const NAME_MAX = 200;

export class HostAdmin {
  constructor(private readonly partitions: Partitions) {}

  /** @throws {Fault} `invalid_argument` for an invalid host id, `not_found` for an unknown host. */
  async deleteHost({ hostId, by = '' }: DeleteHostRequest): Promise<DeleteHostReply> {
    const { partitions } = this;
    const fault = checkHostId(hostId, LIMITS_CEILING);
    // A known host passes even if ingest refuses its id: release 529322a allowed more characters.
    const host = partitions.replicas[partitions.partitionOf(hostId)]?.state.hosts.get(hostId);
    if (fault !== undefined && host === undefined) throw fault;
    return partitions.writes.deleteHost(hostId, by.slice(0, NAME_MAX));
  }

  /**
   * The host's reports that the store refused.
   * @throws {Fault} `failed_precondition` if another broker writes the store.
   */
  refused(hostId: string): HostRefusals {
    const replica = this.partitions.replicaOf(hostId);
    if (replica.isFlushing) return replica.refused.of(hostId);
    const message = "this broker does not flush the host's reports; query the leader of its partition";
    throw new Fault('failed_precondition', message, { reason: 'not_leader' });
  }

  /** The storage clusters that hold the host's reports. */
  storageOf(hostId: string): HostStorage {
    return this.partitions.replicaOf(hostId).targets.storageOf(hostId);
  }
}
