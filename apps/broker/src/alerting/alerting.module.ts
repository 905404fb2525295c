import { Module, type DynamicModule } from '@nestjs/common';
import { ClusterTests, GatewayTests, LeaderClient, PeerQueries, RuleListing } from '@ringwatch/alerting-node';
import { Notifier, SilenceAdmin } from '@ringwatch/alerting';
import { NotificationsController } from './notifications.controller.ts';
import { ReceiverTestsController } from './receiver-tests.controller.ts';
import { RulesController } from './rules.controller.ts';

export interface AlertingParts {
  readonly ruleListing: RuleListing;
  readonly leader: LeaderClient;
  readonly silenceAdmin: SilenceAdmin;
  readonly peerQueries: PeerQueries;
  readonly notifier: Notifier;
  readonly clusterTests: ClusterTests;
  readonly gatewayTests: GatewayTests;
}

/** Serves the alerting rules, their alerts and silences. */
@Module({})
export class AlertingModule {
  static of({
    ruleListing,
    leader,
    silenceAdmin,
    peerQueries,
    notifier,
    clusterTests,
    gatewayTests,
  }: AlertingParts): DynamicModule {
    return {
      module: AlertingModule,
      controllers: [RulesController, NotificationsController, ReceiverTestsController],
      providers: [
        { provide: RuleListing, useValue: ruleListing },
        { provide: LeaderClient, useValue: leader },
        { provide: SilenceAdmin, useValue: silenceAdmin },
        { provide: PeerQueries, useValue: peerQueries },
        { provide: Notifier, useValue: notifier },
        { provide: ClusterTests, useValue: clusterTests },
        { provide: GatewayTests, useValue: gatewayTests },
      ],
    };
  }
}
