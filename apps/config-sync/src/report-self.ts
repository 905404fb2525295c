import { planBrokerDiscovery, SelfReportClient } from '@ringwatch/broker-client/internal';
import { ServiceAddresses } from '@ringwatch/consul-client';
import { systemClock } from '@ringwatch/kernel/system';
import { startSelfReports, type ConsulLogin, type ServiceProcess } from '@ringwatch/service';
import type { Certificates } from '@ringwatch/tls';
import { memberCredentials } from '@ringwatch/tls/grpc';
import type { ConfigSyncConfig } from './config.ts';

/**
 * Starts self-reports to the brokers of `--brokers`, or else to the brokers in Consul. Resolves when Consul
 * has responded, so startup should not wait for it.
 */
export async function reportSelf(
  service: ServiceProcess<ConfigSyncConfig>,
  certificates: Certificates | undefined,
  consul: ConsulLogin | undefined,
): Promise<void> {
  const { config, lifecycle, logger, readiness } = service;
  const given = config.brokers;
  // Writes of rules need the brokers too, so a denied lookup degrades readiness even without self-reports.
  const addresses = await ServiceAddresses.open({
    given,
    consul,
    ...planBrokerDiscovery(config.dataDir, logger),
    fallback: [],
    readiness,
  });
  lifecycle.on('close', 'broker addresses', () => addresses.close());
  if (config.selfReportIntervalMs === 0) return;
  if (given === undefined && consul === undefined)
    return logger.info({}, 'self-reports are off, because neither --brokers nor --consul-url is set');
  const client = new SelfReportClient(addresses.list, memberCredentials(certificates, config));
  lifecycle.on('close', 'self-reports', () => client.close());
  startSelfReports(service, {
    role: 'config-sync',
    certificateName: certificates?.current.member.name,
    clock: systemClock,
    send: (batch, signal) => client.send(batch, signal),
  });
}
