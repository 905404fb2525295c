import { Controller, Inject, Query, Req } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import { Recovery } from '@ringwatch/cluster-node';
import type { InspectGroupsReply, InspectGroupsRequest, RecoverGroupRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { Route } from '@ringwatch/service/nest';
import type { FastifyRequest } from 'fastify';
import { checkLocal } from '../check-local.ts';
import { recoveryAnswer, recoveryQuery, type RecoveryAnswer } from '../rest-schemas.ts';

/** Recovery from quorum loss. Only a request from the broker's own machine may perform it. */
@Controller('api/v1/recovery')
export class RecoveryController {
  constructor(@Inject(Recovery) private readonly recovery: Recovery) {}

  @Route({
    get: '',
    right: 'operate',
    id: 'planRecovery',
    summary: 'Lists the Raft groups that have lost their quorum',
    response: recoveryAnswer,
  })
  plan(): Promise<RecoveryAnswer> {
    return this.recovery.plan();
  }

  @Route({
    post: '',
    right: 'operate',
    id: 'recover',
    summary: 'Permanently removes lost brokers to restore the quorum',
    query: recoveryQuery,
    response: recoveryAnswer,
    // The caller's address is checked first.
    validate: 'in-handler',
    status: 201,
    // Released OpenAPI documents list this response under 200.
    variants: () => [{ status: 200 }],
  })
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
