import type { SettingsHolder } from '@ringwatch/cluster-node';
import { ConfigSyncFinder, reportVersions } from '@ringwatch/config-store/internal';
import { PACKAGE, packageDefinition } from '@ringwatch/contracts';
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
}

/** Reports this broker's configuration versions to config-sync until the broker stops. */
export function startVersionReports(
  { config, lifecycle, logger }: ServiceProcess<BrokerConfig>,
  { inForce }: SettingsHolder,
  consul: ConsulLogin | undefined,
  certificates: Certificates | undefined,
): ConfigSyncContact {
  const finder = new ConfigSyncFinder(consul, { dataDir: config.dataDir, logger });
  const contact: ConfigSyncContact = { finder, isUp: undefined };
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
