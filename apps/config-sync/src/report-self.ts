import { planBrokerDiscovery, SelfReportClient } from '@ringwatch/broker-client/internal';
import { ServiceAddresses, type EmbeddedConsul } from '@ringwatch/consul-client';
import { ServiceRegistry } from '@ringwatch/consul-client/internal';
import { systemClock } from '@ringwatch/kernel/system';
import { startSelfReports, type ConsulLogin, type ServiceProcess } from '@ringwatch/service';
import type { Certificates } from '@ringwatch/tls';
import { memberCredentials } from '@ringwatch/tls/grpc';
import type { ConfigSyncConfig } from './config.ts';

/**
 * Starts self-reports to the brokers of `--brokers`, or else to the registered brokers. Resolves when Consul
 * has responded, so startup should not wait for it.
 */
export async function reportSelf(
  service: ServiceProcess<ConfigSyncConfig>,
  certificates: Certificates | undefined,
  consul: ConsulLogin | undefined,
  embedded: EmbeddedConsul | undefined,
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
  const registry = given === undefined && embedded !== undefined ? new ServiceRegistry(embedded) : undefined;
  let registered: readonly string[] | undefined;
  const listBrokers = (): readonly string[] => registered ?? addresses.list();
  const client = new SelfReportClient(listBrokers, memberCredentials(certificates, config));
  lifecycle.on('close', 'self-reports', () => client.close());
  startSelfReports(service, {
    role: 'config-sync',
    certificateName: certificates?.current.member.name,
    clock: systemClock,
    send: async (batch, signal) => {
      const services = await registry?.list(signal);
      registered = services?.flatMap(({ meta }) =>
        meta['broker'] === undefined ? [] : (meta['grpc'] ?? []),
      );
      return client.send(batch, signal);
    },
  });
}
