import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Headers, Query } from '@nestjs/common';
import { movedGapSchema, movedGapsSchema, StoreMove } from '@ringwatch/cluster-node';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import { z } from 'zod';

const primary = z.object({
  usedBytes: z.number().optional(),
  limitBytes: z.number().optional(),
  evictionPolicy: z.string().optional(),
  evictedKeys: z.number().optional(),
  hasAof: z.boolean().optional(),
  hasFailedSave: z.boolean(),
  replicas: z.number(),
  offset: z.number().optional(),
  replicatedOffset: z.number().optional(),
});
const replica = movedGapSchema.extend({
  hosts: z.int(),
  remainingHosts: z.int(),
  bytes: z.record(z.string(), z.number()).meta({ description: 'The embedded size, by storage cluster' }),
  isVerified: z.boolean(),
  problem: z.string().optional().meta({ description: 'The first history that this replica cannot move' }),
});
const statusResponse = z.object({
  basis: z.string().meta({ description: 'A digest of the Redis servers and the members' }),
  partitionCount: z.int(),
  hasBegun: z.boolean(),
  hasEarlierHistory: z.boolean().optional().meta({
    description: 'True if Redis has the history that the embedded store lacks',
  }),
  replicas: z.array(replica),
  destinations: z.array(z.object({ cluster: z.string(), primaries: z.array(primary) })),
});
const stepResponse = z.object({
  reports: z.int(),
  samples: z.int(),
  rollupDays: z.int(),
  work: z.number().meta({ description: 'The compared data, in reports. The other fields count new data' }),
});
const flag = z.enum(['true', 'false']).optional();
const prepareQuery = z.strictObject({ retryProblems: flag });
const stepQuery = z.strictObject({ work: z.coerce.number().positive() });
const basisQuery = z.strictObject({ basis: z.string() });
const cutOverBody = z.strictObject({ gaps: movedGapsSchema.optional() }).optional();
const deleteQuery = z.strictObject({ dryRun: flag, acceptLoss: flag });

/** Serves `ringwatch store move --from embedded` and `ringwatch store delete-embedded`. */
@Controller('api/v1/store')
export class StoreMoveController {
  constructor(
    private readonly move: StoreMove,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: 'move',
    right: 'operate',
    id: 'getStoreMove',
    summary: "Describes Redis, and how much of this broker's embedded history it has",
    response: statusResponse,
  })
  status(): Promise<z.output<typeof statusResponse>> {
    return this.move.status();
  }

  @Route({
    post: 'move/prepare',
    right: 'operate',
    id: 'prepareStoreMove',
    summary: 'Flushes the partitions that this broker leads to Redis',
    query: prepareQuery,
  })
  prepare(@Query() { retryProblems }: z.output<typeof prepareQuery>): Promise<void> {
    return this.move.prepare(retryProblems === 'true');
  }

  @Route({
    post: 'move/steps',
    right: 'operate',
    id: 'stepStoreMove',
    summary: "Copies and verifies the next part of this broker's embedded history",
    query: stepQuery,
    response: stepResponse,
  })
  step(@Query() { work }: z.output<typeof stepQuery>): Promise<z.output<typeof stepResponse>> {
    return this.move.step(work);
  }

  @Route({
    post: 'move/confirm',
    right: 'operate',
    id: 'confirmStoreMove',
    summary: "Confirms that this broker's copy is still verified",
    query: basisQuery,
  })
  confirm(@Query() { basis }: z.output<typeof basisQuery>): Promise<void> {
    return this.move.confirm(basis);
  }

  @Route({
    post: 'move/cut-over',
    right: 'operate',
    id: 'completeStoreMove',
    summary: 'Makes all brokers read from Redis. Every member must have confirmed its copy',
    query: basisQuery,
    body: cutOverBody,
  })
  cutOver(
    @Headers() headers: IncomingHttpHeaders,
    @Query() { basis }: z.output<typeof basisQuery>,
    @Body() body: z.output<typeof cutOverBody>,
  ): Promise<void> {
    return this.move.cutOver(basis, body?.gaps ?? [], this.clients.nameOf(headers));
  }

  @Route({
    delete: 'embedded',
    right: 'operate',
    id: 'deleteEmbeddedStore',
    summary: 'Deletes the embedded store of every broker, if Redis still has the moved history',
    query: deleteQuery,
  })
  deleteSource(
    @Headers() headers: IncomingHttpHeaders,
    @Query() { dryRun, acceptLoss }: z.output<typeof deleteQuery>,
  ): Promise<void> {
    return this.move.deleteSource(
      { isDryRun: dryRun === 'true', acceptsLoss: acceptLoss === 'true' },
      this.clients.nameOf(headers),
    );
  }
}
