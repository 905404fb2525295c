import { Controller, Get, Inject, Post, Query, Req } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import { Recovery } from '@ringwatch/cluster-node';
import type { InspectGroupsReply, InspectGroupsRequest, RecoverGroupRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import type { FastifyRequest } from 'fastify';
import { checkLocal } from '../check-local.ts';
import { recoveryQuery, type RecoveryAnswer } from '../rest-schemas.ts';

/** Recovery from quorum loss. Only a request from the broker's own machine may perform it. */
@Controller('api/v1/recovery')
export class RecoveryController {
  constructor(@Inject(Recovery) private readonly recovery: Recovery) {}

  @Get()
  plan(): Promise<RecoveryAnswer> {
    return this.recovery.plan();
  }

  @Post()
  perform(@Req() request: FastifyRequest, @Query() query: unknown): Promise<RecoveryAnswer> {
    checkLocal(request);
    const { data } = recoveryQuery.safeParse(query);
    if (data === undefined) {
      const detail = 'invalid restartEmpty: expected partition numbers separated by commas, such as 3,7';
      throw new Fault('invalid_argument', detail, { reason: 'request_invalid' });
    }
    return this.recovery.perform(data.restartEmpty?.split(',').map(Number));
  }
}

/** Serves the broker that coordinates a recovery. */
@Controller()
export class RecoveryPeerController {
  constructor(@Inject(Recovery) private readonly recovery: Recovery) {}

  @GrpcMethod('PeerService', 'InspectGroups')
  inspectGroups(request: InspectGroupsRequest): Promise<InspectGroupsReply> {
    return this.recovery.inspect(request);
  }

  @GrpcMethod('PeerService', 'RecoverGroup')
  async recoverGroup(request: RecoverGroupRequest): Promise<object> {
    await this.recovery.recoverGroup(request);
    return {};
  }
}
