import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import { Partitions } from '@ringwatch/cluster-node';
import type { GetLeadersReply } from '@ringwatch/contracts';

/** Serves the map with which clients send reports directly to the leaders of partitions. */
@Controller()
export class RoutingController {
  constructor(@Inject(Partitions) private readonly partitions: Partitions) {}

  @GrpcMethod('RoutingService', 'GetLeaders')
  getLeaders(): GetLeadersReply {
    const { poller } = this.partitions;
    return { ...poller.leaders(), members: poller.members() };
  }
}
