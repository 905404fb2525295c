import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import { LeaderPoller } from '@ringwatch/cluster-node';
import type { GetLeadersReply } from '@ringwatch/contracts';

/** Serves the map with which clients send reports directly to the leaders of partitions. */
@Controller()
export class RoutingController {
  constructor(@Inject(LeaderPoller) private readonly poller: LeaderPoller) {}

  @GrpcMethod('RoutingService', 'GetLeaders')
  getLeaders(): GetLeadersReply {
    const { poller } = this;
    return { ...poller.leaders(), members: poller.members() };
  }
}
