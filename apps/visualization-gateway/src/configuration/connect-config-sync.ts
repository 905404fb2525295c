import type { ConfigReader } from '@ringwatch/config-store';
import { ConfigSyncFinder, DashboardMirror, reportVersions } from '@ringwatch/config-store/internal';
import { PACKAGE, packageDefinition } from '@ringwatch/contracts';
import { describeUnconfigured, UNCONFIGURED } from '@ringwatch/health';
import { systemClock } from '@ringwatch/kernel/system';
import { processNameOf, type ConsulLogin, type ServiceProcess } from '@ringwatch/service';
import { UnaryClients } from '@ringwatch/service/nest';
import type { Certificates } from '@ringwatch/tls';
import { memberCredentials } from '@ringwatch/tls/grpc';
import type { GatewayConfig } from '../config.ts';
import { DashboardClient } from '../dashboards/dashboard-client.ts';
import { ConfigSyncApi } from './config-sync-api.ts';

/**
 * Reports this gateway's configuration versions to config-sync, and mirrors the dashboards, until it stops.
 * @returns the clients that call config-sync for viewers.
 */
export function connectConfigSync(
  { config, lifecycle, logger, readiness }: ServiceProcess<GatewayConfig>,
  reader: ConfigReader,
  consul: ConsulLogin | undefined,
  certificates: Certificates | undefined,
): { configSync: ConfigSyncApi; dashboards: DashboardClient; dashboardMirror: DashboardMirror } {
  const finder = new ConfigSyncFinder(consul, { dataDir: config.dataDir, logger });
  readiness.watchProblem(UNCONFIGURED, () => {
    const knowsConfigSync = config.configSyncGrpc !== undefined || finder.lastKnown.length > 0;
    return describeUnconfigured({ consulUrl: consul?.url, reader, knowsConfigSync });
  });
  const credentials = memberCredentials(certificates, config, ['config-sync']);
  const service = { package: PACKAGE, packageDefinition, service: 'ConsumerService' };
  const clients = new UnaryClients({ ...service, method: 'ReportVersions', credentials });
  const drained = new AbortController();
  const reporting = reportVersions({
    role: 'gateway',
    name: processNameOf(config, certificates?.current.member.name),
    reader,
    addresses: () => finder.grpcAddresses(config.configSyncGrpc),
    send: (address, report, signal) => clients.call(address, report, signal),
    clock: systemClock,
    logger,
    signal: drained.signal,
  });
  lifecycle.on('close', 'version reports', async () => {
    drained.abort();
    await Promise.all([reporting, finder.close()]);
    clients.close();
  });
  const dashboards = new DashboardClient(() => finder.grpcAddresses(config.configSyncGrpc), credentials);
  lifecycle.on('close', 'dashboards', () => dashboards.close());
  const dashboardMirror = new DashboardMirror(
    {
      list: async () => (await dashboards.read('ListDashboards')).dashboards,
      get: (key) => dashboards.read('GetDashboard', key),
    },
    systemClock,
  );
  void dashboardMirror.run(lifecycle.signal);
  return { configSync: new ConfigSyncApi(config, finder), dashboards, dashboardMirror };
}
