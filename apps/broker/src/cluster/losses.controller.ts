import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Headers, Query } from '@nestjs/common';
import { ClusterLosses } from '@ringwatch/cluster-node';
import { LOSS_CAUSES } from '@ringwatch/cluster';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import { z } from 'zod';

const acceptQuery = z.object({
  cause: z.enum(LOSS_CAUSES).optional().meta({ description: 'Accept only the losses of this cause' }),
});

const loss = z.object({
  cause: z.enum(LOSS_CAUSES),
  storage: z.string().meta({ description: 'The storage cluster, or else the kind of store' }),
  until: z.number().meta({ description: 'The affected data is no newer than this time, in Unix seconds' }),
  detail: z.string(),
  isAccepted: z.boolean(),
});
const lossesResponse = z.object({ losses: z.array(loss) }).meta({ id: 'Losses' });
type LossesResponse = z.output<typeof lossesResponse>;

/** Lists and accepts permanent losses of history. */
@Controller('api/v1/cluster/losses')
export class LossesController {
  constructor(
    private readonly losses: ClusterLosses,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: '',
    right: 'read:*',
    id: 'listLosses',
    summary: 'Lists lost, corrupt and stranded history',
    response: lossesResponse,
  })
  list(): LossesResponse {
    return { losses: this.losses.list() };
  }

  @Route({
    post: 'accept',
    right: 'operate',
    id: 'acceptLosses',
    summary: 'Accepts the current losses as permanent, so that alerts resolve again',
    query: acceptQuery,
    response: lossesResponse,
  })
  async accept(
    @Headers() headers: IncomingHttpHeaders,
    @Query() { cause }: z.output<typeof acceptQuery>,
  ): Promise<LossesResponse> {
    return { losses: await this.losses.accept(cause, this.clients.nameOf(headers)) };
  }
}
