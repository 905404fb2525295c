import { Module, type DynamicModule } from '@nestjs/common';
import { SeriesAdmin, type Routing } from '@ringwatch/cluster-node';
import { Monitor } from '@ringwatch/query';
import { DeletionController } from './deletion.controller.ts';
import { HostAdmin } from './host-admin.ts';
import { HostsController } from './hosts.controller.ts';
import { MonitorController, SUBSCRIPTION_SOURCE } from './monitor.controller.ts';
import { QueryController } from './query.controller.ts';
import { ReadPath } from './read-path.ts';
import { StreamController } from './stream.controller.ts';

export interface QueryParts {
  readonly routing: Pick<Routing, 'writes'>;
  readonly readPath: ReadPath;
  readonly seriesAdmin: SeriesAdmin;
  /** Returns the port of the HTTP listener, or 0 before it listens. */
  readonly httpPort: () => number;
}

/** Serves typed queries, PromQL, subscriptions and the deletion of hosts and series. */
@Module({})
export class QueryModule {
  /** @param ingest the ingest module, whose limit usage `GetClientUses` returns. */
  static of({ routing, readPath, seriesAdmin, httpPort }: QueryParts, ingest: DynamicModule): DynamicModule {
    return {
      module: QueryModule,
      imports: [ingest],
      controllers: [
        DeletionController,
        HostsController,
        MonitorController,
        QueryController,
        StreamController,
      ],
      providers: [
        { provide: SUBSCRIPTION_SOURCE, useValue: { ...readPath.feeds, httpPort } },
        { provide: ReadPath, useValue: readPath },
        { provide: Monitor, useValue: readPath.monitor },
        { provide: HostAdmin, useValue: new HostAdmin(routing.writes) },
        { provide: SeriesAdmin, useValue: seriesAdmin },
      ],
    };
  }
}
