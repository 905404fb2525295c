import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod, GrpcStreamCall } from '@nestjs/microservices';
import type { ServerDuplexStream } from '@grpc/grpc-js';
import { Partitions } from '@ringwatch/cluster-node';
import type {
  DeleteHostReply,
  DeleteHostRequest,
  GetRollupsReply,
  GetRollupsRequest,
  Part,
  PartOutcome,
} from '@ringwatch/contracts';
import { toItemFault } from '@ringwatch/ingest';
import { Fault, toFault } from '@ringwatch/kernel';
import { Block, LIMITS_CEILING, resolveSchemas, SchemaTable, type Schema } from '@ringwatch/metrics';
import { Lifecycle } from '@ringwatch/service';
import { serveInOrder } from '../ingest/push-stream.ts';

/** Serves requests from other brokers: forwarded writes and deletions, and reads of hourly rollups. */
@Controller()
export class PeerController {
  constructor(
    @Inject(Partitions) private readonly partitions: Partitions,
    private readonly lifecycle: Lifecycle,
  ) {}

  @GrpcStreamCall('PeerService', 'Forward')
  forward(call: ServerDuplexStream<Part, PartOutcome>): Promise<void> {
    const schemas = new SchemaTable();
    const answer = (part: Part): Promise<PartOutcome> => this.#store(part, schemas);
    return serveInOrder(call, { answer, bytesOf: ({ block }) => block.length }, this.lifecycle.signal);
  }

  @GrpcMethod('PeerService', 'DeleteHost')
  deleteHost({ hostId, by = '' }: DeleteHostRequest): Promise<DeleteHostReply> {
    return this.partitions.deleteHostHere(hostId, by);
  }

  @GrpcMethod('PeerService', 'GetRollups')
  async getRollups({ hostId, start }: GetRollupsRequest): Promise<GetRollupsReply> {
    const { records, next } = await this.partitions.replicaOf(hostId).rollups.read(hostId, start);
    return { records: records.map((record) => ({ ...record, schemas: [...record.schemas] })), next };
  }

  async #store({ sequence, partition, block: bytes }: Part, table: SchemaTable): Promise<PartOutcome> {
    try {
      const block = new Block(bytes);
      const schemas = resolveSchemas(block.schemas, table, LIMITS_CEILING);
      const unknown = schemas.find((schema) => schema instanceof Fault);
      if (unknown !== undefined) throw unknown;
      const selection = { block, schemas: schemas as readonly Schema[], records: recordsOf(block) };
      const { index, statuses } = await this.partitions.submitHere(partition, selection);
      return { sequence, index, statuses: Buffer.from(statuses), fault: undefined };
    } catch (error) {
      const fault = toItemFault({ index: 0, fault: toFault(error) });
      return { sequence, index: 0, statuses: Buffer.alloc(0), fault };
    }
  }
}

function recordsOf(block: Block): number[] {
  const records: number[] = [];
  for (let at = block.start; at < block.end; at = block.next(at)) records.push(at);
  return records;
}
