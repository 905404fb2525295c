/**
 * Starts a broker in this order: directory lock, settings, membership, partitions, listeners. Each step
 * registers its own shutdown hook.
 */
import { mkdir } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import {
  BackupAges,
  ClockGuard,
  ConsulDirectory,
  Recovery,
  restoreSnapshot,
  StoreMove,
  takeOverPartitions,
  toIngestPartitions,
  watchDiskNeed,
  WriteAvailability,
  type ControlGroup,
  type Membership,
  type OpenedPartitions,
  type StorageOptions,
} from '@ringwatch/cluster-node';
import { followAccess, openConfigReader, type ConfigReader } from '@ringwatch/config-store';
import { credentialsCheck } from '@ringwatch/config-store/internal';
import {
  IngestServiceService,
  PACKAGE,
  packageDefinition,
  RoutingServiceService,
} from '@ringwatch/contracts';
import { FairIngest, SystemIngest } from '@ringwatch/ingest';
import { Fault, sleep } from '@ringwatch/kernel';
import { acquireFileLock, isOwnerSocket, systemClock } from '@ringwatch/kernel/system';
import { LIMITS_CEILING } from '@ringwatch/metrics';
import { hasRawReports } from '@ringwatch/metrics-store';
import { inspectLegacyFolder, migrationGap, type LegacyFolder, type Migration } from '@ringwatch/migration';
import { otlpDefinition } from '@ringwatch/otlp';
import { Receivers } from '@ringwatch/receivers';
import {
  chooseConsulUrl,
  Clients,
  consulLoginOf,
  discoveryVariables,
  externalOf,
  formatHostPort,
  healthOf,
  HealthServer,
  HTTP_PORTS,
  observeConsul,
  processNameOf,
  publishConfigCopy,
  refuseToRun,
  startSelfReports,
  TrustedProxies,
  type ConsulLogin,
  type Https,
  type ProcessLogger,
  type ServiceProcess,
} from '@ringwatch/service';
import { bootstrap, tokenInterceptor, type RunningApp } from '@ringwatch/service/nest';
import { httpsOf, processCertificates, type Certificates } from '@ringwatch/tls';
import { authorizeMemberSocket, memberCredentials, guardedGrpc } from '@ringwatch/tls/grpc';
import { prepareEvaluation } from './alerting/start-evaluation.ts';
import { BrokerModule } from './broker.module.ts';
import { enforcesHostLimit, rolesOf, ROUTE_RIGHTS } from './call-access.ts';
import { recordRejectedWrites } from './ingest/sender-metrics.ts';
import { releaseAfterDeletions } from './release-memory.ts';
import { publishBackups } from './status/backup-metrics.ts';
import { BrokerHealth } from './status/broker-health.ts';
import { BrokerStatus } from './status/broker-status.ts';
import { publishClockHold } from './status/clock-metrics.ts';
import { publishCluster } from './cluster/cluster-metrics.ts';
import { ClusterView } from './cluster/cluster-view.ts';
import { Formation } from './cluster/formation.ts';
import { openLoads } from './cluster/open-loads.ts';
import { chooseCopyUrl } from './config-copy-url.ts';
import { hasOthers, hasPlaintextRules, type BrokerConfig } from './config.ts';
import { useIngestBodyParsers } from './ingest/json-body.ts';
import { useOtlpErrors } from './ingest/otlp-errors.ts';
import { joinCluster } from './cluster/join-cluster.ts';
import { measureLogLimit, openStorage } from './open-storage.ts';
import { withProgress } from './progress-log.ts';
import { openSeriesAdmin } from './query/open-series-admin.ts';
import { ReadPath } from './query/read-path.ts';
import { Reporters } from './ingest/reporters.ts';
import { startVersionReports, type ConfigSyncContact } from './report-versions.ts';
import { commitSettings, SettingsHolder } from './settings.ts';
import type { ConfigurationLocator } from './backup/backup.controller.ts';
import { openBackup } from './backup/open-backup.ts';

/** The readiness check that fails until the broker accepts reports. */
const STARTING = 'start';
/** How long the listeners wait for a migration. A longer one continues in the background. */
const MIGRATION_WAIT_MS = 10_000;
const MIGRATION_POLL_MS = 50;
/** The cluster version from which processes without certificates present a credential. */
const CREDENTIALS_VERSION = 12;

/**
 * Resolves when all listeners are open. The broker accepts reports even while the store or the configuration
 * is unavailable; `/readyz` reports that state.
 * @throws {Fault} `failed_precondition` if another process has locked the data directory, `data_loss` if the
 *   log or the snapshot is corrupt.
 */
export async function startBroker(service: ServiceProcess<BrokerConfig>): Promise<RunningApp> {
  const { config, logger, lifecycle, metrics, readiness } = service;
  const { restore, offlineAfterMs: offlineMs } = config;
  const clock = systemClock;
  const receivers = await Receivers.open(config, {
    ...externalOf(config),
    env: discoveryVariables(),
    clock,
    logger,
    signal: lifecycle.signal,
  });
  const legacyFolder = await lockFolder(service);
  const certificates = processCertificates(config.certificates, 'broker', service, clock);
  readiness.set(STARTING, 'failed', 'waiting for the other brokers');
  const stopProbes = await serveProbes(
    service,
    httpsOf(config.https, certificates, { minVersion: config.httpsMinVersion }),
  );
  const logLimit = await measureLogLimit(config);
  const sizedConfig = { ...config, logBytesMax: logLimit.ceilingBytes };
  if (legacyFolder !== undefined) await legacyFolder.begin();
  else if (restore !== undefined)
    await restoreSnapshot(restore, sizedConfig, certificates?.current.member.name);
  const consulUrl = chooseConsulUrl(config, HTTP_PORTS.broker);
  const consul = observeConsul(metrics, consulLoginOf({ ...config, consulUrl }, certificates));
  const { reader, settings, configSync } = await followConfiguration(service, consul, certificates);
  const onBroken = (fault: Fault): void => exitImmediately(logger, fault);
  const onRefused = (fault: Fault): void => refuseToRun(logger, fault);
  const directory = openDirectory(service, consul);
  if (directory !== undefined) lifecycle.on('close', 'directory', () => directory.close());
  const membership = await joinCluster({ config, certificates, clock, logger, directory, legacyFolder });
  lifecycle.on('close', 'membership', membership.close);
  readiness.set(STARTING, 'failed', 'reading the log');
  const clockGuard = await openClockGuard(service, membership);
  if (hasOthers(config)) exitOnRollback(membership, onRefused);
  const opening = { config, certificates, membership, legacyFolder, settings, clock, logger, onBroken };
  const opened = await openStorage(service, { ...opening, logLimit, clockGuard, onRefused });
  const { partitions, routing, control, history, losses, peers, migration } = opened;
  commitSettings(service, settings, control, consul);
  const { member, others, nodeId, before, clearFormerCluster } = membership;
  const identity = { self: member.id, credentials: memberCredentials(certificates, config) };
  const hasAliases = (): boolean => settings.hasAliases(membership.founding);
  const readPath = new ReadPath({ process: service, ...opened, ...identity, nodeId, hasAliases, clock });
  lifecycle.on('close', 'memory', releaseAfterDeletions(partitions, readPath.thread));
  const backupAges = new BackupAges(() => control.state.backups, clock);
  publishBackups(backupAges, metrics);
  const view = new ClusterView(
    member.id,
    control,
    readPath,
    membership,
    watchFormation(service, opening, opened),
    opened,
    backupAges,
  );
  const availability = new WriteAvailability({ ...opened, others, leaderOf: (at) => view.leaderOf(at) });
  const status = publishStatus(service, opened, settings, certificates, {
    availability,
    hasAliases,
    readPath,
    health: new BrokerHealth(service, {
      opened,
      consulUrl,
      settings,
      configSync,
      guardedClock: clockGuard.clock,
    }),
  });
  publishCluster({ view, control, others, peers, offlineMs }, metrics, readiness);
  let port = 0;
  const httpPort = (): number => port;
  const { channels, writes } = routing;
  const recovery = new Recovery({ nodeId, control, partitions, channels, others, clock, offlineMs });
  if (before !== undefined) {
    await takeOverPartitions(partitions, { nodeId, clock });
    await clearFormerCluster();
  }
  await watchMigration(service, control, migration);
  const backup = await openBackup({ ...opening, config: sizedConfig }, opened);
  const clients = new Clients(service.access, new TrustedProxies(config.trustedProxies));
  const reporters = new Reporters(clients, certificates !== undefined);
  const parts = {
    partitions,
    routing,
    control,
    view,
    recovery,
    ...backup,
    clients,
    reporters,
    locateConfiguration: () => locateConfiguration(config, configSync, directory),
  };
  const shared = { process: service, ...parts, history, readPath, loads: openLoads(service, opened, others) };
  const { alerting, start: startEvaluation } = prepareEvaluation({
    ...shared,
    ...identity,
    availability,
    progress: opened.progress,
    channels,
    guardedClock: clockGuard.clock,
    reader,
    settings,
    receivers,
  });
  const running = await bootstrap({
    module: BrokerModule.of({
      otlpBytesMax: config.otlpBytesMax,
      dataDir: config.dataDir,
      ingestPartitions: toIngestPartitions(opened.host, writes),
      ...shared,
      ...identity,
      ...alerting,
      retention: opened.retention,
      retentionAdmin: opened.retentionAdmin,
      storeMove: await StoreMove.open({ ...opened, dataDir: config.dataDir, settings, logger }),
      seriesAdmin: openSeriesAdmin(service, opened, { readPath, nodeId }),
      losses,
      clockGuard,
      settings,
      status,
      reader,
      clock,
      httpPort,
    }),
    config,
    logger,
    lifecycle,
    readiness,
    metrics,
    access: service.access,
    rights: ROUTE_RIGHTS,
    https: httpsOf(config.https, certificates, { minVersion: config.httpsMinVersion }),
    http: { bodyBytesMax: LIMITS_CEILING.requestBytesMax },
    grpc: grpcOf(service, certificates, control),
    configure: async (app) => {
      readiness.clear(STARTING);
      await stopProbes();
      useIngestBodyParsers(app, () => settings.current.limits);
      useOtlpErrors(app);
      recordRejectedWrites(app, reporters);
    },
  });
  port = Number(new URL(running.http).port);
  membership.advertise(running);
  others.announceStart();
  lifecycle.on('stop-accepting', 'heartbeats', () => others.announceStop());
  // A single broker without rules may never run PromQL.
  readPath.warmUp.start(config.evaluateRules || control.state.members.size > 1);
  startEvaluation(running.app.get(FairIngest));
  reportSelf(service, running.app.get(SystemIngest), certificates);
  exitOnRemoval(service, others.forgotten);
  return running;
}

async function openClockGuard(
  { config: { dataDir }, logger, lifecycle, metrics }: ServiceProcess<BrokerConfig>,
  { others }: Membership,
): Promise<ClockGuard> {
  const guard = await ClockGuard.open({ dataDir, others, clock: systemClock, logger });
  lifecycle.on('close', 'clock', () => guard.close());
  publishClockHold(guard.clock, metrics);
  return guard;
}

function watchFormation(
  { lifecycle: { signal } }: ServiceProcess<BrokerConfig>,
  { membership: { hasBootstrapped, others }, clock }: Pick<StorageOptions, 'membership' | 'clock'>,
  { control, partitions }: OpenedPartitions,
): Formation {
  const isComplete = (): boolean =>
    others.haveStarted && control.group.lead !== 0 && partitions.leaderless.length === 0;
  return new Formation({ hasBootstrapped, isComplete, clock, signal });
}

function publishStatus(
  { config, metrics, readiness }: ServiceProcess<BrokerConfig>,
  opened: OpenedPartitions,
  settings: SettingsHolder,
  certificates: Certificates | undefined,
  {
    availability,
    hasAliases,
    readPath,
    health,
  }: { availability: WriteAvailability; hasAliases: () => boolean; readPath: ReadPath; health: BrokerHealth },
): BrokerStatus {
  const { partitions, logSpace, control } = opened;
  const name = processNameOf(config, certificates?.current.member.name);
  // Without evaluation, the committed alerts never resolve.
  const readAlerts = (): ControlGroup['state']['alerts'] =>
    config.evaluateRules ? control.state.alerts : new Map();
  const { hostRetentionMs, redisCodec: codec, ruleIntervalMs, ruleAlertsMax } = config;
  const status = new BrokerStatus(name, partitions, logSpace, opened, settings, readAlerts, {
    health,
    hostRetentionMs,
    head: { bytesMax: readPath.headLimit, usage: () => readPath.thread.headUsage },
    series: () => opened.host.seriesBudget.usage,
    diskNeed: watchDiskNeed({ dataDir: config.dataDir, stores: opened, settings, logSpace }),
    readDefaults: () => ({ nodeExporterAliases: hasAliases(), codec, ruleIntervalMs, ruleAlertsMax }),
  });
  status.publish(metrics, readiness, availability);
  return status;
}

/** Reports a rollback to the other brokers before the exit, so that `ringwatch members` can name it. */
function exitOnRollback({ guard, others }: Membership, exit: (fault: Fault) => void): void {
  guard.start(() => void others.greetAll().finally(() => exit(guard.fault)));
}

/** The exit code is 0, so that a supervisor does not restart a broker that cannot rejoin. */
function exitOnRemoval({ logger, lifecycle }: ServiceProcess, removed: AbortSignal): void {
  const exit = (): void => {
    const detail = 'to join again, start it with an empty data directory';
    logger.warn({ reason: 'forgotten_member', detail }, 'the cluster has removed this broker; exiting');
    void lifecycle.shutdown('removed from the cluster');
  };
  if (removed.aborted) exit();
  else removed.addEventListener('abort', exit, { once: true });
}

function reportSelf(
  service: ServiceProcess<BrokerConfig>,
  ingest: SystemIngest,
  certificates: Certificates | undefined,
): void {
  startSelfReports(service, {
    role: 'broker',
    certificateName: certificates?.current.member.name,
    clock: systemClock,
    send: (batch) => ingest.storeBatch(batch),
  });
}

async function followConfiguration(
  service: ServiceProcess<BrokerConfig>,
  consul: ConsulLogin | undefined,
  certificates: Certificates | undefined,
): Promise<{
  readonly reader: ConfigReader;
  readonly settings: SettingsHolder;
  readonly configSync: ConfigSyncContact;
}> {
  const { config, logger, lifecycle, metrics } = service;
  const folder = join(config.dataDir, 'config');
  const reader = await openConfigReader({ consul, redisUrl: chooseCopyUrl(config, logger), folder, logger });
  lifecycle.on('close', 'settings', () => reader.close());
  publishConfigCopy(metrics, reader);
  followAccess(service.access, reader);
  const credentials = credentialsCheck(reader, ['storage-clusters'], config.credentialsDir, systemClock);
  if (config.redisUrl !== undefined) service.readiness.watchProblem('credentials', credentials);
  const settings = new SettingsHolder(reader, config.redisUrl !== undefined);
  const configSync = startVersionReports(service, settings, consul, certificates);
  return { reader, settings, configSync };
}

async function locateConfiguration(
  { consulUrl, redisUrl, configRedisUrl }: BrokerConfig,
  { finder, describeUnconfigured }: ConfigSyncContact,
  directory: ConsulDirectory | undefined,
): ReturnType<ConfigurationLocator> {
  const hasFlag = (consulUrl ?? redisUrl ?? configRedisUrl) !== undefined;
  // config-sync may have started since the last lookup.
  if (!hasFlag) await finder.find().catch(() => undefined);
  // A backup must not fail for lack of a config-sync that is only a default.
  if (!hasFlag && describeUnconfigured() !== undefined) return { hasConfiguration: false };
  const configSync = await directory?.findConfigSync(formatHostPort, finder.lastKnown);
  return { hasConfiguration: true, configSync };
}

/** Locks the data directory. A directory to migrate is verified first, so a rejection changes nothing. */
async function lockFolder(service: ServiceProcess<BrokerConfig>): Promise<LegacyFolder | undefined> {
  const { dataDir } = service.config;
  const legacyFolder = await withProgress(service, () => inspectLegacyFolder(dataDir, hasRawReports));
  await mkdir(dataDir, { recursive: true });
  service.lifecycle.on('close', 'lock', acquireFileLock(join(dataDir, 'lock')));
  return legacyFolder;
}

/** Reports any broker's migration on `/readyz`, and waits a limited time for this broker's own. */
async function watchMigration(
  service: ServiceProcess,
  control: ControlGroup,
  migration: Migration | undefined,
): Promise<void> {
  const gap = (): string | undefined => migrationGap(control.state.members.values())?.why;
  if (gap() !== undefined)
    service.readiness.watch('migration', () => {
      const detail = gap();
      return detail === undefined ? { state: 'ok' } : { state: 'degraded', detail };
    });
  if (migration === undefined) return;
  const untilMs = systemClock.monotonicMs() + MIGRATION_WAIT_MS;
  await withProgress(service, async () => {
    while ((!migration.isFinished || gap() !== undefined) && systemClock.monotonicMs() < untilMs)
      await sleep(systemClock, MIGRATION_POLL_MS);
  });
}

function grpcOf(
  { access, config }: ServiceProcess<BrokerConfig>,
  certificates: Certificates | undefined,
  control: ControlGroup,
) {
  const callers = { rolesOf, enforcesHostLimit, guests: tokenInterceptor(access, ROUTE_RIGHTS) };
  return {
    package: PACKAGE,
    packageDefinition: { ...packageDefinition, ...otlpDefinition(config.otlpBytesMax) },
    ...guardedGrpc(certificates, callers),
    admitsFormerRelease: () => control.state.clusterVersion < CREDENTIALS_VERSION,
    framedStreams: [IngestServiceService.push.path, RoutingServiceService.getLeaders.path],
    // A gateway that is refused uses gRPC, where it can present a token.
    authorizeFramed: (socket: Socket) =>
      hasPlaintextRules(config) && !isOwnerSocket(socket)
        ? undefined
        : authorizeMemberSocket(certificates, callers, socket),
  };
}

function openDirectory(
  { config, logger, readiness }: ServiceProcess<BrokerConfig>,
  consul: ConsulLogin | undefined,
): ConsulDirectory | undefined {
  const { bootstrapExpect, peers } = config;
  if (bootstrapExpect !== undefined && (consul === undefined || peers.length > 0)) {
    const detail = '--bootstrap-expect requires --consul-url and cannot be combined with --peers';
    throw new Fault('failed_precondition', detail, { reason: 'bootstrap_without_consul' });
  }
  if (consul === undefined) return undefined;
  const peersPath = join(config.dataDir, 'discovery', 'peers.json');
  return new ConsulDirectory({ consul, peersPath, health: () => healthOf(readiness), logger, readiness });
}

/**
 * Serves health probes during startup, which may take long.
 * @returns a function that stops the server.
 */
async function serveProbes(
  service: ServiceProcess<BrokerConfig>,
  https: Https | undefined,
): Promise<() => Promise<void>> {
  const { listen, httpPort, allowedHosts } = service.config;
  // No prober knows an ephemeral port yet.
  if (httpPort === 0) return () => Promise.resolve();
  const cause = hasOthers(service.config) ? '; a new cluster is forming until all its brokers run' : '';
  const starting = new Fault('unavailable', `this broker is starting${cause}; retry in a few seconds`, {
    reason: 'starting',
    retryAfterMs: 1_000,
  });
  const server = await HealthServer.listen({ ...service, https, allowedHosts }, listen, httpPort, starting);
  return () => server.close();
}

/** Kills the process, so that no further report is acknowledged. */
function exitImmediately(logger: ProcessLogger, fault: Fault): void {
  // The flush comes first, because an asynchronous write of the last line would not survive SIGKILL.
  logger.flushSync();
  logger.error({ error: fault, cause: String(fault.cause) }, 'log or store has failed; exiting immediately');
  // An orderly exit waits for native stores, which may hang on the very disk that failed.
  process.kill(process.pid, 'SIGKILL');
  // PID 1 in a container ignores its own SIGKILL, but not an abort.
  process.abort();
}
