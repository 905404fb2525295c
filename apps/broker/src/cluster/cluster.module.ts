import { Module, type DynamicModule } from '@nestjs/common';
import { ClockGuard, ClusterLosses, Recovery } from '@ringwatch/cluster-node';
import { ClockController } from './clock.controller.ts';
import { ClusterController } from './cluster.controller.ts';
import { HistoryController } from './history.controller.ts';
import { LoadController } from './load.controller.ts';
import { LossesController } from './losses.controller.ts';
import { PeerController } from './peer.controller.ts';
import { RecoveryController, RecoveryPeerController } from './recovery.controller.ts';

export interface ClusterModuleParts {
  readonly recovery: Recovery;
  readonly clockGuard: ClockGuard;
  readonly losses: ClusterLosses;
}

/** Serves cluster administration, recovery from quorum loss, and requests that other brokers forward. */
@Module({})
export class ClusterModule {
  static of({ recovery, losses, clockGuard }: ClusterModuleParts): DynamicModule {
    return {
      module: ClusterModule,
      controllers: [
        ClockController,
        ClusterController,
        HistoryController,
        LoadController,
        LossesController,
        RecoveryController,
        RecoveryPeerController,
        PeerController,
      ],
      providers: [
        { provide: ClockGuard, useValue: clockGuard },
        { provide: Recovery, useValue: recovery },
        { provide: ClusterLosses, useValue: losses },
      ],
    };
  }
}
