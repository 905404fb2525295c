import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Headers, Inject, Param, Query } from '@nestjs/common';
import { BlockExport, BlockRestore, BlockUploads, ReplicaSet } from '@ringwatch/cluster-node';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import type { z } from 'zod';
import { BinaryBody } from '../ingest/binary-body.ts';
import {
  adoptionResponse,
  digestQuery,
  digestResponse,
  importBody,
  listingResponse,
  partitionParams,
  PIECE_BYTES_MAX,
  placementsBody,
  placementsResponse,
  rangeQuery,
  replicasResponse,
  uploadParams,
  uploadQuery,
} from './block-schemas.ts';

type PartitionParams = z.output<typeof partitionParams>;

/** Copies history blocks for incremental backups. A block has many hosts, so reads also need `read:*`. */
@Controller('api/v1/backup')
export class BlocksController {
  constructor(
    @Inject(ReplicaSet) private readonly partitions: Pick<ReplicaSet, 'clusterId'>,
    private readonly blocks: BlockExport,
    private readonly restore: BlockRestore,
    private readonly uploads: BlockUploads,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: 'partitions',
    right: 'operate',
    id: 'listBackupReplicas',
    summary: 'Lists the brokers that hold each partition',
    response: replicasResponse,
  })
  listReplicas(): z.output<typeof replicasResponse> {
    const { replicas, buckets } = this.restore;
    return { clusterId: this.partitions.clusterId, buckets, replicas };
  }

  @Route({
    get: 'partitions/:partition/blocks',
    right: 'operate',
    id: 'listBlocks',
    summary:
      "Lists a replica's blocks and the history that they lack; also needs the right to read all hosts",
    params: partitionParams,
    response: listingResponse,
  })
  list(
    @Headers() headers: IncomingHttpHeaders,
    @Param() { partition }: PartitionParams,
  ): Promise<z.output<typeof listingResponse>> {
    this.clients.check(headers, 'read:*');
    return this.blocks.list(partition);
  }

  @Route({
    get: 'partitions/:partition/bytes',
    right: 'operate',
    id: 'readBlock',
    summary: 'Returns a range of a listed block; also needs the right to read all hosts',
    params: partitionParams,
    query: rangeQuery,
    status: 200,
    success: { content: { 'application/octet-stream': {} } },
  })
  async read(
    @Headers() headers: IncomingHttpHeaders,
    @Param() { partition }: PartitionParams,
    @Query() { name, ...range }: z.output<typeof rangeQuery>,
  ): Promise<Buffer> {
    this.clients.check(headers, 'read:*');
    const { buffer, byteOffset, length } = await this.blocks.read(partition, name, range);
    return Buffer.from(buffer, byteOffset, length);
  }

  @Route({
    post: 'placements',
    right: 'operate',
    id: 'placeHosts',
    summary: 'Returns the partition, retention and bucket of each host',
    body: placementsBody,
    response: placementsResponse,
  })
  place(@Body() { hostIds }: z.output<typeof placementsBody>): z.output<typeof placementsResponse> {
    return { placements: hostIds.map((hostId) => this.restore.placementOf(hostId)) };
  }

  @Route({
    get: 'partitions/:partition/digests',
    right: 'operate',
    id: 'findBlock',
    summary: 'Returns whether a replica lists a block with this digest',
    params: partitionParams,
    query: digestQuery,
    response: digestResponse,
  })
  async find(
    @Param() { partition }: PartitionParams,
    @Query() block: z.output<typeof digestQuery>,
  ): Promise<z.output<typeof digestResponse>> {
    return { isListed: await this.restore.has(partition, block) };
  }

  @Route({
    put: 'uploads/:id',
    right: 'operate',
    id: 'uploadBlock',
    summary: 'Receives the next piece of a block, of at most 1 MiB',
    params: uploadParams,
    query: uploadQuery,
    accepts: { 'application/octet-stream': {} },
  })
  @BinaryBody(PIECE_BYTES_MAX)
  upload(
    @Param() { id }: z.output<typeof uploadParams>,
    @Query() { offset }: z.output<typeof uploadQuery>,
    @Body() piece: Buffer,
  ): Promise<void> {
    return this.uploads.write(id, offset, piece);
  }

  @Route({
    post: 'partitions/:partition/blocks',
    right: 'operate',
    id: 'importBlock',
    summary: 'Verifies an uploaded block and adds it to a replica; idempotent by digest',
    params: partitionParams,
    body: importBody,
  })
  import(
    @Param() { partition }: PartitionParams,
    @Body() { upload, isRolledUp }: z.output<typeof importBody>,
  ): Promise<void> {
    return this.restore.import(partition, upload, isRolledUp);
  }

  @Route({
    post: 'partitions/:partition/adopt',
    right: 'operate',
    id: 'adoptBlocks',
    summary: "Makes a replica's queries find the imported blocks; the leader also adds their hosts",
    params: partitionParams,
    response: adoptionResponse,
  })
  async adopt(@Param() { partition }: PartitionParams): Promise<z.output<typeof adoptionResponse>> {
    return { isLeader: await this.restore.adopt(partition) };
  }
}
