import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Headers } from '@nestjs/common';
import { AlertClient } from '@ringwatch/broker-client/internal';
import type { LoadRanking } from '@ringwatch/contracts/internal/load';
import { toFault } from '@ringwatch/kernel';
import { brokerFault } from '@ringwatch/query-frontend';
import { Clients } from '@ringwatch/service';
import { LOAD_ROUTE, selectLoadView } from '@ringwatch/service/nest';
import { Route } from './route.ts';

/** The cluster's heaviest senders, hosts and queries, within the client's rights. */
@Controller('api/v1')
export class LoadController {
  constructor(
    private readonly brokers: AlertClient,
    private readonly clients: Clients,
  ) {}

  @Route(LOAD_ROUTE)
  read(@Headers() headers: IncomingHttpHeaders): Promise<LoadRanking> {
    return this.brokers.rankLoad(selectLoadView(this.clients.identify(headers))).catch(throwForClient);
  }
}

function throwForClient(error: unknown): never {
  throw brokerFault(toFault(error));
}
