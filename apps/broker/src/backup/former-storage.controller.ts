import { Body, Controller, Param } from '@nestjs/common';
import { FormerStorage } from '@ringwatch/cluster-node';
import { Route } from '@ringwatch/service/nest';
import { z } from 'zod';
import { adoptionResponse, partitionParams } from './block-schemas.ts';

const unmovedResponse = adoptionResponse.extend({ hostIds: z.array(z.string()) });
const moveBody = z.object({
  cluster: z.string().max(128).meta({ description: 'The storage cluster that the hosts are routed to' }),
  hosts: z.string().max(1_024).meta({ description: 'A glob of host ids' }),
});
const moveResponse = adoptionResponse.extend({ blocks: z.int().meta({ description: '0 if none are left' }) });
const detachResponse = adoptionResponse.extend({ clusters: z.array(z.string()) });

/** Serves `ringwatch store detach`, and the last passes of `store move`. */
@Controller('api/v1/backup/partitions')
export class FormerStorageController {
  constructor(private readonly storage: FormerStorage) {}

  @Route({
    get: ':partition/unmoved',
    right: 'operate',
    id: 'listUnmovedHosts',
    summary: 'Lists the hosts with history in a former storage cluster, if this broker leads the partition',
    params: partitionParams,
    response: unmovedResponse,
  })
  listUnmoved(
    @Param() { partition }: z.output<typeof partitionParams>,
  ): Promise<z.output<typeof unmovedResponse>> {
    return this.storage.listUnmoved(partition);
  }

  @Route({
    post: ':partition/move-blocks',
    right: 'operate',
    id: 'moveBlocks',
    summary: 'Moves some blocks out of former storage clusters, if this broker leads the partition',
    params: partitionParams,
    body: moveBody,
    response: moveResponse,
  })
  moveBlocks(
    @Param() { partition }: z.output<typeof partitionParams>,
    @Body() { cluster, hosts }: z.output<typeof moveBody>,
  ): Promise<z.output<typeof moveResponse>> {
    return this.storage.moveBlocks(partition, cluster, hosts);
  }

  @Route({
    post: ':partition/detach',
    right: 'operate',
    id: 'detachStorage',
    summary: "Detaches a partition's former storage clusters, if this broker is its leader",
    params: partitionParams,
    response: detachResponse,
  })
  detach(@Param() { partition }: z.output<typeof partitionParams>): Promise<z.output<typeof detachResponse>> {
    return this.storage.detach(partition);
  }
}
