import { Module, type DynamicModule } from '@nestjs/common';
import type { ControlGroup } from '@ringwatch/cluster-node';
import {
  CommitTick,
  countLive,
  createIngest,
  DropRules,
  FairIngest,
  findHeldKeys,
  HaFilter,
  HaPairs,
  RecentDrops,
  ReplicaElection,
  ReporterLimits,
  SystemIngest,
  type IngestPartitions,
  type WriteMeter,
} from '@ringwatch/ingest';
import type { Clock } from '@ringwatch/kernel';
import { OtlpReceiver } from '@ringwatch/otlp';
import { targetLabels } from '@ringwatch/query';
import { WriteDecoder } from '@ringwatch/remote-write';
import { BatchDecoder } from '@ringwatch/samples';
import { publishLimitUses, type ServiceProcess } from '@ringwatch/service';
import type { ReadPath } from '../query/read-path.ts';
import type { SettingsHolder } from '../settings.ts';
import { BackfillController } from './backfill.controller.ts';
import { HaPairsController } from './ha-pairs.controller.ts';
import { IngestController } from './ingest.controller.ts';
import { IngestMetrics } from './ingest-metrics.ts';
import { createOtlpReceiver } from './otlp-receiver.ts';
import { OTLP_BYTES_MAX, OtlpController } from './otlp.controller.ts';
import { RemoteWriteController } from './remote-write.controller.ts';
import { ReportsController } from './reports.controller.ts';
import { RoutingController } from './routing.controller.ts';
import { dropCounter, sampleCounter } from './sample-metrics.ts';
import { SelfReportController } from './self-report.controller.ts';
import { publishHaPairs, publishSenders } from './sender-metrics.ts';

export interface IngestParts {
  readonly process: Pick<ServiceProcess, 'metrics' | 'logger'>;
  readonly ingestPartitions: IngestPartitions;
  readonly control: ControlGroup;
  readonly settings: SettingsHolder;
  readonly clock: Clock;
  readonly readPath: ReadPath;
  readonly otlpBytesMax: number;
}

/**
 * Accepts reports and samples over HTTP and gRPC. Exports the write path and the clients' usage of their
 * limits.
 */
@Module({})
export class IngestModule {
  static of(parts: IngestParts, meter: WriteMeter): DynamicModule {
    const { process, ingestPartitions: partitions, control, settings, clock, otlpBytesMax } = parts;
    const metrics = new IngestMetrics(process.metrics);
    const drops = new RecentDrops(clock, process.logger);
    publishSenders(process.metrics, partitions.seriesBudget, drops);
    const { ingest, limits } = createIngest({
      drops,
      meter,
      dropRules: new DropRules({
        selectors: () => settings.dropSeries,
        targetLabels,
        onDropped: dropCounter(process.metrics),
        logger: process.logger,
      }),
      partitions,
      settings,
      clock,
      logger: process.logger,
      onResult: (result) => metrics.count(result),
      onSamples: sampleCounter(process.metrics),
      onAcknowledged: metrics.recordAcknowledgement,
      brokers: () => countLive(control.state.members.values()),
    });
    metrics.publishHeldBack(() => ingest.heldBack);
    publishLimitUses(process.metrics, () => limits.uses());
    const dropped = process.metrics.counter(
      'ringwatch_samples_deduplicated_total',
      'Dropped samples of standby replicas of HA pairs',
    );
    const haPairs = new HaPairs(control, () => settings.haPairs, clock);
    publishHaPairs(process.metrics, haPairs);
    const haFilter = new HaFilter({
      election: new ReplicaElection(control, clock, process.logger),
      settings: () => settings.haPairs,
      futureMaxMs: () => settings.current.limits.futureMaxMs,
      clock,
      onDropped: (samples) => dropped.inc(samples),
    });
    const { budgetBytes } = partitions.seriesBudget.usage;
    const findKey = findHeldKeys(partitions);
    return {
      module: IngestModule,
      controllers: [
        BackfillController,
        HaPairsController,
        IngestController,
        OtlpController,
        RemoteWriteController,
        ReportsController,
        RoutingController,
        SelfReportController,
      ],
      providers: [
        { provide: BatchDecoder, useValue: new BatchDecoder({ clock, budgetBytes, findKey }) },
        { provide: WriteDecoder, useValue: new WriteDecoder(clock, budgetBytes, findKey) },
        { provide: CommitTick, useValue: new CommitTick(clock) },
        { provide: RecentDrops, useValue: drops },
        { provide: FairIngest, useValue: ingest },
        { provide: OTLP_BYTES_MAX, useValue: otlpBytesMax },
        { provide: OtlpReceiver, useValue: createOtlpReceiver(parts) },
        { provide: HaFilter, useValue: haFilter },
        { provide: HaPairs, useValue: haPairs },
        { provide: ReporterLimits, useValue: limits },
        { provide: SystemIngest, useValue: new SystemIngest({ partitions, settings, clock, meter }) },
      ],
      exports: [FairIngest, ReporterLimits],
    };
  }
}
