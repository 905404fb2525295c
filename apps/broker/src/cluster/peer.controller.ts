import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod, GrpcStreamCall } from '@nestjs/microservices';
import type { ServerDuplexStream } from '@grpc/grpc-js';
import { LocalWrites, ReplicaSet } from '@ringwatch/cluster-node';
import type {
  DeleteHostReply,
  DeleteHostRequest,
  DescribeHostReply,
  DescribeHostRequest,
  ForwardDeletionReply,
  ForwardDeletionRequest,
  ForwardSamplesReply,
  ForwardSamplesRequest,
  GetLeadershipReply,
  GetRollupsReply,
  GetRollupsRequest,
  Part,
  PartOutcome,
  RetireHostReply,
} from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { SchemaTable } from '@ringwatch/metrics';
import type { RetireHost } from '@ringwatch/partition';
import { Lifecycle } from '@ringwatch/service';
import { serveInOrder } from '../ingest/push-stream.ts';

const FORWARDED_SCHEMAS_MAX = 200_000;
const FORWARDED_KEY_BYTES_MAX = 64 * 1024 * 1024;

/** Serves requests from other brokers: forwarded writes and deletions, and reads of hourly rollups. */
@Controller()
export class PeerController {
  /** Shared by all streams, so that a peer's new stream validates no known schema again. */
  readonly #schemas = new SchemaTable(FORWARDED_SCHEMAS_MAX, FORWARDED_KEY_BYTES_MAX, { sharesKeys: true });

  constructor(
    @Inject(ReplicaSet) private readonly partitions: Pick<ReplicaSet, 'partitionOf' | 'replica'>,
    private readonly writes: LocalWrites,
    private readonly lifecycle: Lifecycle,
  ) {}

  @GrpcStreamCall('PeerService', 'Forward')
  forward(call: ServerDuplexStream<Part, PartOutcome>): Promise<void> {
    const answer = (part: Part): Promise<PartOutcome> => this.writes.storePart(part, this.#schemas);
    return serveInOrder(call, { answer, bytesOf: ({ block }) => block.length }, this.lifecycle.signal);
  }

  @GrpcMethod('PeerService', 'ForwardSamples')
  forwardSamples(request: ForwardSamplesRequest): Promise<ForwardSamplesReply> {
    return this.writes.storeForwardedSamples(request);
  }

  @GrpcMethod('PeerService', 'DeleteHost')
  deleteHost({ hostId, by = '' }: DeleteHostRequest): Promise<DeleteHostReply> {
    return this.writes.deleteHost(hostId, by);
  }

  @GrpcMethod('PeerService', 'ForwardRetirement')
  async forwardRetirement(request: RetireHost): Promise<RetireHostReply> {
    await this.writes.retireHost(request);
    return {};
  }

  @GrpcMethod('PeerService', 'ForwardDeletion')
  async forwardDeletion({ partition, json }: ForwardDeletionRequest): Promise<ForwardDeletionReply> {
    if (json === '') throw new Fault('invalid_argument', 'cannot delete series: the request is empty');
    return { index: await this.writes.deleteSeries(partition, JSON.parse(json)) };
  }

  @GrpcMethod('PeerService', 'GetRollups')
  async getRollups({ hostId, start, isImported }: GetRollupsRequest): Promise<GetRollupsReply> {
    const { rollups } = this.partitions.replica(this.partitions.partitionOf(hostId)).reader;
    const { records, corruptDays, next } = await (isImported === true
      ? rollups.readImported(hostId, start)
      : rollups.read(hostId, start));
    return {
      records: records.map((record) => ({ ...record, schemas: [...record.schemas] })),
      corruptDays: [...corruptDays],
      next,
    };
  }

  @GrpcMethod('PeerService', 'GetLeadership')
  getLeadership(): GetLeadershipReply {
    return this.writes.leadership();
  }

  @GrpcMethod('PeerService', 'DescribeHost')
  describeHost({ hostId, topic }: DescribeHostRequest): DescribeHostReply {
    return { json: JSON.stringify(this.writes.describeHost(hostId, topic)) };
  }
}
