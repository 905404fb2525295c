import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Headers } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import { LoadCounter, LoadRanker } from '@ringwatch/cluster-node';
import type { CountLoadRequest, LoadCounts, LoadRanking, LoadView } from '@ringwatch/contracts/internal/load';
import { Clients } from '@ringwatch/service';
import { LOAD_ROUTE, Route, selectLoadView } from '@ringwatch/service/nest';

/** Serves the ranking of senders, hosts and queries to operators, gateways and other brokers. */
@Controller('api/v1')
export class LoadRankingController {
  constructor(
    private readonly ranker: LoadRanker,
    private readonly counter: LoadCounter,
    private readonly clients: Clients,
  ) {}

  @Route(LOAD_ROUTE)
  read(@Headers() headers: IncomingHttpHeaders): Promise<LoadRanking> {
    return this.ranker.rank(selectLoadView(this.clients.identify(headers)));
  }

  @GrpcMethod('LoadService', 'RankLoad')
  rankLoad(view: LoadView): Promise<LoadRanking> {
    return this.ranker.rank(view);
  }

  @GrpcMethod('LoadService', 'CountLoad')
  countLoad(request: CountLoadRequest): LoadCounts {
    return this.counter.count(request);
  }
}
