import { Module, type DynamicModule } from '@nestjs/common';
import { SilenceBackup, type LeaderClient } from '@ringwatch/alerting-node';
import {
  BlockExport,
  BlockRestore,
  BlockUploads,
  ClusterRollups,
  FormerStorage,
  PastBackup,
  ReportRefills,
  Snapshots,
  type ClockGuard,
  type ControlGroup,
} from '@ringwatch/cluster-node';
import type { Clock } from '@ringwatch/kernel';
import { RetentionHistory } from '@ringwatch/query';
import type { ServiceProcess } from '@ringwatch/service';
import type { SettingsHolder } from '../settings.ts';
import { BackupPeerController } from './backup-peer.controller.ts';
import { BackupController, CONFIGURATION_LOCATOR, type ConfigurationLocator } from './backup.controller.ts';
import { BlocksController } from './blocks.controller.ts';
import { BucketsController } from './buckets.controller.ts';
import { FormerStorageController } from './former-storage.controller.ts';
import type { BackupServices } from './open-backup.ts';
import { PastsController } from './pasts.controller.ts';
import { RefillsController } from './refills.controller.ts';
import { RestoreMode } from './restore-mode.ts';
import { SchedulesController } from './schedules.controller.ts';
import { SilencesController } from './silences.controller.ts';
import { SnapshotsController } from './snapshots.controller.ts';

export interface BackupParts extends BackupServices {
  readonly process: Pick<ServiceProcess, 'lifecycle' | 'logger'>;
  readonly control: ControlGroup;
  readonly leader: LeaderClient;
  readonly settings: SettingsHolder;
  readonly locateConfiguration: ConfigurationLocator;
  readonly retention: RetentionHistory;
  readonly clock: Clock;
  readonly clockGuard: ClockGuard;
}

/** Serves cluster snapshots and the routes of `ringwatch store backup` and `store restore`. */
@Module({})
export class BackupModule {
  static of(parts: BackupParts): DynamicModule {
    const { process, snapshots, rollups, uploads, settings, locateConfiguration, clock } = parts;
    const restoreMode = new RestoreMode(settings, clock, process.logger, parts.settleRestore);
    const silences = new SilenceBackup(parts.control, parts.leader, clock, parts.clockGuard.clock);
    process.lifecycle.on('close', 'restore mode', () => restoreMode.close());
    process.lifecycle.on('close', 'block uploads', () => uploads.clear());
    return {
      module: BackupModule,
      controllers: [
        SnapshotsController,
        BackupController,
        BackupPeerController,
        BlocksController,
        BucketsController,
        FormerStorageController,
        PastsController,
        RefillsController,
        SchedulesController,
        SilencesController,
      ],
      providers: [
        { provide: Snapshots, useValue: snapshots },
        { provide: ClusterRollups, useValue: rollups },
        { provide: BlockExport, useValue: parts.blockExport },
        { provide: BlockRestore, useValue: parts.blockRestore },
        { provide: FormerStorage, useValue: parts.formerStorage },
        { provide: PastBackup, useValue: parts.pasts },
        { provide: ReportRefills, useValue: parts.refills },
        { provide: RetentionHistory, useValue: parts.retention },
        { provide: BlockUploads, useValue: uploads },
        { provide: SilenceBackup, useValue: silences },
        { provide: RestoreMode, useValue: restoreMode },
        { provide: CONFIGURATION_LOCATOR, useValue: locateConfiguration },
      ],
    };
  }
}
