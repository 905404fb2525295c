import type { Metadata, ServerUnaryCall, ServerWritableStream } from '@grpc/grpc-js';
import { Controller, Inject, UseGuards } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import { PeerQueries, RuleListing, type RunQueryRequest } from '@ringwatch/alerting-node';
import type { GetRulesReply, GetRulesRequest, ReadFrame } from '@ringwatch/contracts';
import type { Observable } from 'rxjs';
import { MemberGuard } from '../cluster/member-guard.ts';
import { cancellationOf, serverStream } from '../query/server-stream.ts';

@Controller()
@UseGuards(MemberGuard)
export class RulesController {
  constructor(
    @Inject(RuleListing) private readonly listing: RuleListing,
    @Inject(PeerQueries) private readonly peerQueries: PeerQueries,
  ) {}

  @GrpcMethod('MonitorService', 'GetRules')
  getRules(
    request: GetRulesRequest,
    _metadata: Metadata,
    call: ServerUnaryCall<unknown, unknown>,
  ): Promise<GetRulesReply> {
    return this.listing.getRules(request, cancellationOf(call));
  }

  @GrpcMethod('RuleService', 'RunQuery')
  runQuery(
    request: RunQueryRequest,
    _metadata: Metadata,
    call: ServerWritableStream<RunQueryRequest, ReadFrame>,
  ): Observable<never> {
    return serverStream(call, (signal) => this.peerQueries.serve(request, signal));
  }
}
