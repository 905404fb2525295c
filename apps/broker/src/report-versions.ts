import type { SettingsHolder } from '@ringwatch/cluster-node';
import { ConfigSyncFinder, reportVersions } from '@ringwatch/config-store/internal';
import { PACKAGE, packageDefinition } from '@ringwatch/contracts';
import { describeUnconfigured, UNCONFIGURED } from '@ringwatch/health';
import { systemClock } from '@ringwatch/kernel/system';
import { processNameOf, type ConsulLogin, type ServiceProcess } from '@ringwatch/service';
import { UnaryClients } from '@ringwatch/service/nest';
import type { Certificates } from '@ringwatch/tls';
import { memberCredentials } from '@ringwatch/tls/grpc';
import type { BrokerConfig } from './config.ts';

export interface ConfigSyncContact {
  /** The reports keep it current, unless the broker was given config-sync's address. */
  readonly finder: ConfigSyncFinder;
  /** Whether the last report arrived. Undefined before the first attempt. */
  isUp: boolean | undefined;
  /** Returns why this broker has no configuration, or undefined if it has one. */
  readonly describeUnconfigured: () => string | undefined;
}

/** Reports this broker's versions to config-sync until it stops, and a missing configuration on `/readyz`. */
export function startVersionReports(
  { config, lifecycle, logger, readiness }: ServiceProcess<BrokerConfig>,
  { inForce }: SettingsHolder,
  consul: ConsulLogin | undefined,
  certificates: Certificates | undefined,
): ConfigSyncContact {
  const finder = new ConfigSyncFinder(consul, { dataDir: config.dataDir, logger });
  const contact: ConfigSyncContact = {
    finder,
    isUp: undefined,
    describeUnconfigured: () =>
      describeUnconfigured({
        consulUrl: consul?.url,
        reader: inForce.reader,
        knowsConfigSync: config.configSyncGrpc !== undefined || finder.lastKnown.length > 0,
      }),
  };
  readiness.watchProblem(UNCONFIGURED, contact.describeUnconfigured);
  const credentials = memberCredentials(certificates, config, ['config-sync']);
  const service = { package: PACKAGE, packageDefinition, service: 'ConsumerService' };
  const clients = new UnaryClients({ ...service, method: 'ReportVersions', credentials });
  const drained = new AbortController();
  const reporting = reportVersions({
    role: 'broker',
    name: processNameOf(config, certificates?.current.member.name),
    reader: {
      get documents() {
        return inForce.running;
      },
      get sources() {
        return inForce.reader.sources;
      },
      onChange: (listener) => {
        const stops = [inForce.reader.onChange(listener), inForce.onChange(listener)];
        return () => stops.forEach((stop) => stop());
      },
    },
    addresses: () => finder.grpcAddresses(config.configSyncGrpc),
    send: (address, report, signal) => clients.call(address, report, signal),
    onResult: (isReachable) => void (contact.isUp = isReachable),
    clock: systemClock,
    logger,
    signal: drained.signal,
  });
  lifecycle.on('close', 'version reports', async () => {
    drained.abort();
    await Promise.all([reporting, finder.close()]);
    clients.close();
  });
  return contact;
}
