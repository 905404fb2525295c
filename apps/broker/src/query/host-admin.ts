/** Operations on one host that need its partition's leader or storage targets, and so are not queries. */
import type { HostDescriptions, WriteRouter } from '@ringwatch/cluster-node';
import type {
  DeleteHostReply,
  DeleteHostRequest,
  RetireHostReply,
  RetireSelfRequest,
} from '@ringwatch/contracts';
import type { Reporter } from '@ringwatch/ingest';
import { Fault, toFault } from '@ringwatch/kernel';
import { checkHostId, LIMITS_CEILING } from '@ringwatch/metrics';

/** The log keeps this many characters of the name of the client that deletes or retires a host. */
const NAME_MAX = 200;

export class HostAdmin {
  constructor(private readonly writes: Pick<WriteRouter, 'deleteHost' | 'retireHost' | 'describeHost'>) {}

  /** @throws {Fault} `invalid_argument` for an invalid host id, `not_found` for an unknown host. */
  async deleteHost({ hostId, by = '' }: DeleteHostRequest): Promise<DeleteHostReply> {
    const fault = checkHostId(hostId, LIMITS_CEILING);
    try {
      return await this.writes.deleteHost(hostId, by.slice(0, NAME_MAX));
    } catch (error) {
      // A known host is deleted even if ingest refuses its id: legacy ids may have other characters.
      throw toFault(error).code === 'not_found' ? (fault ?? error) : error;
    }
  }

  /** @throws {Fault} `not_found` for an unknown host. */
  async retireHost(hostId: string, by: string, stoppedMs?: number): Promise<RetireHostReply> {
    await this.writes.retireHost({ hostId, by: by.slice(0, NAME_MAX), stoppedMs });
    return {};
  }

  /** @throws {Fault} as {@link retireHost}; `permission_denied` unless the sender may report for the host. */
  async retireSelf({ hostId, stoppedMs }: RetireSelfRequest, sender: Reporter): Promise<RetireHostReply> {
    if (!Number.isFinite(stoppedMs) || stoppedMs <= 0) {
      const detail = `cannot retire the host: stopped_ms is ${stoppedMs}; send a time in Unix milliseconds`;
      throw new Fault('invalid_argument', detail, { reason: 'time_invalid' });
    }
    sender.scope.check(hostId);
    return this.retireHost(hostId, sender.name, stoppedMs);
  }

  /** The host's reports that the store refused. */
  refused(hostId: string): Promise<HostDescriptions['refused']> {
    return this.writes.describeHost(hostId, 'refused');
  }

  /** The storage clusters that hold the host's reports. */
  storageOf(hostId: string): Promise<HostDescriptions['storage']> {
    return this.writes.describeHost(hostId, 'storage');
  }
}
