import { Module, type DynamicModule } from '@nestjs/common';
import { ClusterRollups, Snapshots } from '@ringwatch/cluster-node';
import type { Clock } from '@ringwatch/kernel';
import type { ServiceProcess } from '@ringwatch/service';
import type { SettingsHolder } from '../settings.ts';
import { BackupPeerController } from './backup-peer.controller.ts';
import { BackupController, CONFIG_SYNC_FINDER, type ConfigSyncFinder } from './backup.controller.ts';
import { RestoreMode } from './restore-mode.ts';
import { SnapshotsController } from './snapshots.controller.ts';

export interface BackupParts {
  readonly process: Pick<ServiceProcess, 'lifecycle' | 'logger'>;
  readonly snapshots: Snapshots;
  readonly rollups: ClusterRollups;
  readonly settings: SettingsHolder;
  readonly findConfigSync: ConfigSyncFinder;
  readonly clock: Clock;
}

/** Serves cluster snapshots and the routes of `ringwatch store backup` and `store restore`. */
@Module({})
export class BackupModule {
  static of({ process, snapshots, rollups, settings, findConfigSync, clock }: BackupParts): DynamicModule {
    const restoreMode = new RestoreMode(settings, clock, process.logger);
    process.lifecycle.on('close', 'restore mode', () => restoreMode.end());
    return {
      module: BackupModule,
      controllers: [SnapshotsController, BackupController, BackupPeerController],
      providers: [
        { provide: Snapshots, useValue: snapshots },
        { provide: ClusterRollups, useValue: rollups },
        { provide: RestoreMode, useValue: restoreMode },
        { provide: CONFIG_SYNC_FINDER, useValue: findConfigSync },
      ],
    };
  }
}
