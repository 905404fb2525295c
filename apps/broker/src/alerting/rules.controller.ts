import type { Metadata, ServerUnaryCall } from '@grpc/grpc-js';
import { Controller, Inject, UseGuards } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import type { GetRulesReply, GetRulesRequest } from '@ringwatch/contracts';
import { MemberGuard } from '../cluster/member-guard.ts';
import { cancellationOf } from '../query/server-stream.ts';
import { RuleListing } from './rule-listing.ts';

@Controller()
@UseGuards(MemberGuard)
export class RulesController {
  constructor(@Inject(RuleListing) private readonly listing: RuleListing) {}

  @GrpcMethod('MonitorService', 'GetRules')
  getRules(
    request: GetRulesRequest,
    _metadata: Metadata,
    call: ServerUnaryCall<unknown, unknown>,
  ): Promise<GetRulesReply> {
    return this.listing.getRules(request, cancellationOf(call));
  }
}
