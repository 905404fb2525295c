import { Controller, Param } from '@nestjs/common';
import { FormerStorage } from '@ringwatch/cluster-node';
import { Route } from '@ringwatch/service/nest';
import { z } from 'zod';
import { adoptionResponse, partitionParams } from './block-schemas.ts';

const unmovedResponse = adoptionResponse.extend({ hostIds: z.array(z.string()) });
const detachResponse = adoptionResponse.extend({ clusters: z.array(z.string()) });

/** Serves `ringwatch store detach`, and the last pass of `store move`. */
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
