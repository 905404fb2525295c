import { Controller, Inject, Param, Req } from '@nestjs/common';
import { Snapshots } from '@ringwatch/cluster-node';
import { Route } from '@ringwatch/service/nest';
import type { FastifyRequest } from 'fastify';
import { checkLocal } from '../check-local.ts';
import { snapshotAnswer, type SnapshotAnswer } from '../rest-schemas.ts';

/** Snapshots on this broker's disk. They cost disk space and time, so only local requests are allowed. */
@Controller('api/v1/snapshots')
export class SnapshotsController {
  constructor(@Inject(Snapshots) private readonly snapshots: Snapshots) {}

  @Route({
    post: '',
    right: 'operate',
    id: 'saveSnapshot',
    summary: "Saves a cluster snapshot on this broker's disk",
    response: snapshotAnswer,
    status: 201,
    // Released OpenAPI documents list this response under 200.
    variants: () => [{ status: 200 }],
  })
  save(@Req() request: FastifyRequest): Promise<SnapshotAnswer> {
    checkLocal(request);
    return this.snapshots.save();
  }

  @Route({
    get: ':name',
    right: 'operate',
    id: 'verifySnapshot',
    summary: 'Verifies the checksums of a snapshot',
    response: snapshotAnswer,
  })
  verify(@Param('name') name: string, @Req() request: FastifyRequest): Promise<SnapshotAnswer> {
    checkLocal(request);
    return this.snapshots.verify(name);
  }
}
