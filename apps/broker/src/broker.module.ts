import { Module, type DynamicModule } from '@nestjs/common';
import { FairIngest, createIngest, type IngestResult, countLive, ReporterLimits } from '@ringwatch/ingest';
import type { Clock } from '@ringwatch/kernel';
import { Clients, Lifecycle, publishLimitUses, Readiness, type ServiceProcess } from '@ringwatch/service';
import { BackupController, CONFIG_SYNC_FINDER, type ConfigSyncFinder } from './backup/backup.controller.ts';
import { ClusterView } from './cluster/cluster-view.ts';
import { ClusterController } from './cluster/cluster.controller.ts';
import { ControlGroup } from './cluster/control-group.ts';
import { HostsController } from './query/hosts.controller.ts';
import { IngestController } from './ingest/ingest.controller.ts';
import { IngestMetrics } from './ingest/ingest-metrics.ts';
import { MonitorController, SUBSCRIPTION_SOURCE } from './query/monitor.controller.ts';
import { Monitor } from './monitor.ts';
import { Reporters } from './ingest/reporters.ts';
import { ReportsController } from './ingest/reports.controller.ts';
import { StatusController } from './status/status.controller.ts';
import { StatusPageController } from './status/status-page.controller.ts';
import { BrokerStatus } from './status/broker-status.ts';
import { Partitions } from './storage/partitions.ts';
import { PeerController } from './cluster/peer.controller.ts';
import { QueryController } from './query/query.controller.ts';
import { ReadPath } from './query/read-path.ts';
import { RecoveryController } from './cluster/recovery.controller.ts';
import { Recovery } from './cluster/recovery.ts';
import { RestoreMode } from './backup/restore-mode.ts';
import { SettingsHolder } from './settings.ts';
import { SnapshotsController } from './backup/snapshots.controller.ts';
import { Snapshots } from './backup/snapshots.ts';

export interface BrokerParts {
  readonly process: Pick<ServiceProcess, 'lifecycle' | 'metrics' | 'readiness' | 'access' | 'logger'>;
  readonly partitions: Partitions;
  readonly readPath: ReadPath;
  readonly control: ControlGroup;
  readonly view: ClusterView;
  readonly recovery: Recovery;
  readonly snapshots: Snapshots;
  readonly settings: SettingsHolder;
  readonly status: BrokerStatus;
  readonly clients: Clients;
  readonly reporters: Reporters;
  readonly findConfigSync: ConfigSyncFinder;
  readonly clock: Clock;
  /** Port of the HTTP listener; 0 before it listens. */
  readonly httpPort: () => number;
}

/** All the wiring of the broker's controllers. */
@Module({})
export class BrokerModule {
  static of(parts: BrokerParts): DynamicModule {
    const { process, partitions, control, view, recovery, snapshots, settings, status } = parts;
    const { clock, httpPort } = parts;
    const metrics = new IngestMetrics(process.metrics);
    const onResult = (result: IngestResult): void => metrics.count(result);
    const brokers = (): number => countLive(control.state.members.values());
    const { ingest: fair, limits } = createIngest({ partitions, settings, clock, onResult, brokers });
    metrics.publishHeldBack(() => fair.heldBack);
    publishLimitUses(process.metrics, () => limits.uses());
    const restoreMode = new RestoreMode(settings, clock, process.logger);
    process.lifecycle.on('close', 'restore mode', () => restoreMode.end());
    return {
      module: BrokerModule,
      controllers: [
        IngestController,
        ReportsController,
        HostsController,
        MonitorController,
        QueryController,
        PeerController,
        StatusController,
        StatusPageController,
        ClusterController,
        RecoveryController,
        SnapshotsController,
        BackupController,
      ],
      providers: [
        { provide: Readiness, useValue: process.readiness },
        { provide: Lifecycle, useValue: process.lifecycle },
        { provide: SUBSCRIPTION_SOURCE, useValue: { partitions, httpPort } },
        { provide: Clients, useValue: parts.clients },
        { provide: Reporters, useValue: parts.reporters },
        { provide: Partitions, useValue: partitions },
        { provide: ControlGroup, useValue: control },
        { provide: ClusterView, useValue: view },
        { provide: Recovery, useValue: recovery },
        { provide: Snapshots, useValue: snapshots },
        { provide: SettingsHolder, useValue: settings },
        { provide: RestoreMode, useValue: restoreMode },
        { provide: CONFIG_SYNC_FINDER, useValue: parts.findConfigSync },
        { provide: BrokerStatus, useValue: status },
        { provide: FairIngest, useValue: fair },
        { provide: ReporterLimits, useValue: limits },
        { provide: ReadPath, useValue: parts.readPath },
        { provide: Monitor, useValue: new Monitor(partitions) },
      ],
    };
  }
}
