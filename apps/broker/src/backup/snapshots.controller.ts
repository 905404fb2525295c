import { Controller, Get, Inject, Param, Post, Req } from '@nestjs/common';
import { Snapshots } from '@ringwatch/cluster-node';
import type { FastifyRequest } from 'fastify';
import { checkLocal } from '../check-local.ts';
import type { SnapshotAnswer } from '../rest-schemas.ts';

/** Snapshots on this broker's disk. They cost disk space and time, so only local requests are allowed. */
@Controller('api/v1/snapshots')
export class SnapshotsController {
  constructor(@Inject(Snapshots) private readonly snapshots: Snapshots) {}

  @Post()
  save(@Req() request: FastifyRequest): Promise<SnapshotAnswer> {
    checkLocal(request);
    return this.snapshots.save();
  }

  @Get(':name')
  verify(@Param('name') name: string, @Req() request: FastifyRequest): Promise<SnapshotAnswer> {
    checkLocal(request);
    return this.snapshots.verify(name);
  }
}
