import { Controller, Param, Query } from '@nestjs/common';
import { BlockRestore } from '@ringwatch/cluster-node';
import { Route } from '@ringwatch/service/nest';
import { z } from 'zod';
import { adoptionResponse, partitionParams } from './block-schemas.ts';

const changeParams = partitionParams.extend({ bucket: z.string(), change: z.enum(['adopt', 'release']) });
const changeQuery = z.object({
  force: z
    .enum(['true', 'false'])
    .optional()
    .meta({ description: 'Adopts although another cluster uses the bucket' }),
});
const changeResponse = adoptionResponse.extend({ blocks: z.int() });

/** Serves `ringwatch store adopt` and `store release`. */
@Controller('api/v1/backup/partitions')
export class BucketsController {
  constructor(private readonly restore: BlockRestore) {}

  @Route({
    post: ':partition/buckets/:bucket/:change',
    right: 'operate',
    id: 'changeBucket',
    summary: "Adopts or releases a partition's folders in a shared bucket, if this broker is its leader",
    params: changeParams,
    query: changeQuery,
    response: changeResponse,
  })
  change(
    @Param() { partition, bucket, change }: z.output<typeof changeParams>,
    @Query() { force }: z.output<typeof changeQuery>,
  ): Promise<z.output<typeof changeResponse>> {
    return this.restore.changeBucket(partition, bucket, change, force === 'true');
  }
}
