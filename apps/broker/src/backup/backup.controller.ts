import { Body, Controller, Inject, Query } from '@nestjs/common';
import { ClusterRollups, partOf, PastBackup, ReplicaSet } from '@ringwatch/cluster-node';
import { Fault } from '@ringwatch/kernel';
import { checkHostId, LIMITS_CEILING, rollupRecordFromJson, rollupRecordToJson } from '@ringwatch/metrics';
import { Route } from '@ringwatch/service/nest';
import type { z } from 'zod';
import {
  backupAnswer,
  restoreModeAnswer,
  restoreModeQuery,
  rollupsAnswer,
  rollupsBody,
  rollupsQuery,
  type BackupAnswer,
  type RestoreModeAnswer,
  type RollupsAnswer,
} from './backup-schemas.ts';
import { RestoreMode } from './restore-mode.ts';
import { SettingsHolder } from '../settings.ts';

/** Token of the {@link ConfigurationLocator}. */
export const CONFIGURATION_LOCATOR = Symbol('ConfigurationLocator');

/** Resolves with whether this broker follows a configuration, and the likely `host:port` of config-sync. */
export type ConfigurationLocator = () => Promise<Pick<BackupAnswer, 'hasConfiguration' | 'configSync'>>;

/** The parts of a backup and a restore that the report APIs do not cover. */
@Controller('api/v1/backup')
export class BackupController {
  constructor(
    @Inject(ReplicaSet) private readonly partitions: Pick<ReplicaSet, 'count' | 'local' | 'serves'>,
    @Inject(ClusterRollups) private readonly rollups: ClusterRollups,
    @Inject(SettingsHolder) private readonly settings: SettingsHolder,
    @Inject(RestoreMode) private readonly restoreMode: RestoreMode,
    @Inject(PastBackup) private readonly pasts: Pick<PastBackup, 'isSupported'>,
    @Inject(CONFIGURATION_LOCATOR) private readonly locateConfiguration: ConfigurationLocator,
  ) {}

  @Route({
    get: '',
    right: 'operate',
    id: 'describeBackup',
    summary: 'Returns retention, store kind and config-sync address',
    response: backupAnswer,
  })
  async describe(): Promise<BackupAnswer> {
    const { isShared, retention } = this.settings;
    const { hasConfiguration, configSync } = await this.locateConfiguration();
    return {
      isShared,
      retention,
      hasConfiguration,
      configSync,
      forwardsRollups: true,
      servesBlocks: true,
      refillsReports: true,
      hasImportedRollups: true,
      keepsPasts: this.pasts.isSupported,
    };
  }

  @Route({
    get: 'rollups',
    right: 'operate',
    id: 'getRollups',
    summary: 'One page of the hourly rollups of a host, about 512 KiB',
    query: rollupsQuery,
    response: rollupsAnswer,
    validate: validateHostRequest,
  })
  async readRollups(
    @Query() { hostId, start, source }: z.output<typeof rollupsQuery>,
  ): Promise<RollupsAnswer> {
    const { records, corruptDays, next } = await this.rollups.read(hostId, start, source === 'imported');
    const encoded = records.map(rollupRecordToJson).map((one) => ({ ...one, schemas: [...one.schemas] }));
    return { records: encoded, corruptDays: [...corruptDays], next };
  }

  @Route({
    post: 'rollups',
    right: 'operate',
    id: 'mergeRollups',
    summary: "Adds hourly rollups to the stores of the host's partition; idempotent",
    body: rollupsBody,
    validate: validateHostRequest,
  })
  async mergeRollups(@Body() { hostId, records }: z.output<typeof rollupsBody>): Promise<void> {
    await this.rollups.merge(hostId, records.map(rollupRecordFromJson));
  }

  @Route({
    put: 'restore-mode',
    right: 'operate',
    id: 'renewRestoreMode',
    summary: "Lifts this broker's ingest limits for 60 s",
    query: restoreModeQuery,
    response: restoreModeAnswer,
  })
  renewRestoreMode(@Query() { futureMs }: z.output<typeof restoreModeQuery>): RestoreModeAnswer {
    this.restoreMode.renew(futureMs);
    const { isShared, retention, documents, current } = this.settings;
    const wanted = partOf(current.limits, this.partitions.count);
    // The client polls every broker, so each checks only the replicas that it serves.
    const served = [...this.partitions.local].filter(([partition]) => this.partitions.serves(partition));
    const isReady = served.every(([, { replica }]) => {
      const { settings } = replica.state;
      const { newHostsPerHourMax: hosts, newSchemasPerHostHourMax: schemas } = settings;
      return hosts === wanted.newHostsPerHourMax && schemas === wanted.newSchemasPerHostHourMax;
    });
    return { isShared, retention, isReady, documents };
  }

  @Route({
    delete: 'restore-mode',
    right: 'operate',
    id: 'endRestoreMode',
    summary: 'Restores the ingest limits',
  })
  endRestoreMode(): void {
    this.restoreMode.end();
  }

  @Route({
    post: 'settle',
    right: 'operate',
    id: 'settleHistory',
    summary: "Flushes this broker's log, rolls up the expired rows, and reads the pasts of hosts",
  })
  settleHistory(): Promise<void> {
    return this.restoreMode.settle();
  }
}

/** @throws {Fault} `invalid_argument`: `request_invalid`, `host_id_invalid`. */
function validateHostRequest(schema: z.ZodType, value: unknown): unknown {
  const { data, error } = schema.safeParse(value);
  if (data === undefined) {
    const [issue] = error?.issues ?? [];
    const detail = `invalid request: ${issue?.path.join('.') || 'body'}: ${issue?.message.slice(0, 200)}`;
    throw new Fault('invalid_argument', detail, { reason: 'request_invalid' });
  }
  const { hostId } = data as { readonly hostId: string };
  const fault = checkHostId(hostId, LIMITS_CEILING);
  if (fault !== undefined) throw fault;
  return data;
}
