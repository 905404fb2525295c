import { CONFIG_SYNC_SERVICE, configSyncMeta } from '@ringwatch/config-store/internal';
import { PACKAGE, packageDefinition } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import {
  Clients,
  consulLoginOf,
  IN_CONFIGURATION,
  observeConsul,
  publishConfigCopy,
  registrationOf,
  TrustedProxies,
  type ServiceProcess,
} from '@ringwatch/service';
import { bootstrap, tokenInterceptor, type RunningApp } from '@ringwatch/service/nest';
import { httpsOf, processCertificates, type Role } from '@ringwatch/tls';
import { guardedGrpc } from '@ringwatch/tls/grpc';
import { allowBulkBodies } from './change-requests.ts';
import type { ConfigSyncConfig } from './config.ts';
import { ConfigStatus } from './config-status.ts';
import { ConfigSyncModule } from './config-sync.module.ts';
import { mountKv } from './kv-routes.ts';
import { openConfigStore } from './open-config-store.ts';
import { publishHealth } from './publish-health.ts';
import { publishStorages } from './publish-storages.ts';
import { registerEmbedded } from './register-embedded.ts';
import { reportSelf } from './report-self.ts';
import { ROUTE_RIGHTS } from './route-rights.ts';

/** Returns the certificate roles that may call a gRPC method. */
function rolesOf(path: string): readonly Role[] {
  if (path.startsWith(`/${PACKAGE}.DashboardService/`)) return ['gateway'];
  return path === `/${PACKAGE}.ConsumerService/ReportVersions` ? ['broker', 'gateway'] : ['operator'];
}

/** Opens the stores, then the listener. @throws {Fault} when the embedded store cannot be opened. */
export async function startConfigSync(service: ServiceProcess<ConfigSyncConfig>): Promise<RunningApp> {
  const { config, logger, lifecycle, metrics, readiness } = service;
  if (config.access === IN_CONFIGURATION)
    throw new Fault(
      'invalid_argument',
      'config-sync cannot use --access config; give it the path of a rules file',
      {
        reason: 'access_not_a_file',
      },
    );
  const certificates = processCertificates(config.certificates, 'config-sync', service, systemClock);
  const https = httpsOf(config.https, certificates, {
    asksForCertificates: true,
    minVersion: config.httpsMinVersion,
  });
  const consul = observeConsul(metrics, consulLoginOf(config, certificates));
  const opened = await openConfigStore(config, consul, logger);
  const { store, embedded, close } = opened;
  lifecycle.on('close', 'configuration', close);
  await store.start();
  const authority = embedded === undefined ? 'consul' : 'embedded';
  const status = new ConfigStatus(store, authority, () => opened.carryOver?.problem);
  status.publish(metrics, readiness);
  publishHealth(service, opened);
  publishConfigCopy(metrics, store);
  publishStorages(service, opened, consul);
  const trustedProxies = new TrustedProxies(config.trustedProxies);
  const running = await bootstrap({
    module: ConfigSyncModule.of(
      opened,
      status,
      authority,
      new Clients(service.access, trustedProxies),
      registrationOf(
        CONFIG_SYNC_SERVICE,
        consul,
        config,
        readiness,
        configSyncMeta(config.grpcPort, config.https),
      ),
    ),
    config,
    logger,
    lifecycle,
    readiness,
    metrics,
    access: service.access,
    rights: ROUTE_RIGHTS,
    https,
    http: {
      configure: async (fastify) => {
        allowBulkBodies(fastify);
        if (embedded === undefined) return;
        const { access } = service;
        await mountKv(fastify, {
          kv: embedded,
          logger,
          trustedProxies,
          access,
          https,
          stopping: lifecycle.signal,
        });
      },
    },
    grpc: {
      package: PACKAGE,
      packageDefinition,
      ...guardedGrpc(certificates, {
        rolesOf,
        guests: tokenInterceptor(service.access, ROUTE_RIGHTS),
      }),
    },
  });
  if (embedded !== undefined) await registerEmbedded(service, embedded, running);
  void reportSelf(service, certificates, consul, embedded);
  return running;
}
