import { CONFIG_SYNC_SERVICE, configSyncMeta } from '@ringwatch/config-store/internal';
import type { EmbeddedConsul } from '@ringwatch/consul-client';
import { ServiceRegistry } from '@ringwatch/consul-client/internal';
import { parseHostPort } from '@ringwatch/kernel';
import { reachableAddress, type ServiceProcess } from '@ringwatch/service';
import type { RunningApp } from '@ringwatch/service/nest';
import type { ConfigSyncConfig } from './config.ts';

const portOf = (address: string): number => parseHostPort(address.replace(/^https?:\/\//, ''))?.port ?? 0;

/**
 * Registers config-sync in its embedded Consul, so that brokers and gateways find it as in a real Consul.
 *
 * The service has no health check, because this process serves every query that can return it. Its id is
 * fixed, so each start replaces the previous address. A failure is logged, and does not prevent the start.
 */
export async function registerEmbedded(
  { config, lifecycle, logger }: ServiceProcess<ConfigSyncConfig>,
  embedded: EmbeddedConsul,
  { http, grpc = '' }: RunningApp,
): Promise<void> {
  const service = {
    id: CONFIG_SYNC_SERVICE,
    name: CONFIG_SYNC_SERVICE,
    address: config.advertise ?? reachableAddress(config.listen),
    port: portOf(http),
    meta: configSyncMeta(portOf(grpc), config.https),
    checks: [],
  };
  await new ServiceRegistry(embedded).register(service, lifecycle.signal).catch((err: unknown) => {
    logger.warn({ err }, 'cannot register config-sync in the embedded store; restart config-sync to retry');
  });
}
