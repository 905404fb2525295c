/** Assembles an agent and opens its health server. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { BROKERS_DEFAULT } from '@ringwatch/broker-client';
import { KnownBrokers, planBrokerDiscovery } from '@ringwatch/broker-client/internal';
import { ServiceAddresses } from '@ringwatch/consul-client';
import { Fault } from '@ringwatch/kernel';
import { acquireFileLock, systemClock, systemRandom } from '@ringwatch/kernel/system';
import {
  consulLoginOf,
  formatHostPort,
  HealthServer,
  IN_CONFIGURATION,
  logListening,
  observeConsul,
  type ServiceProcess,
} from '@ringwatch/service';
import { httpsOf, processCertificates } from '@ringwatch/tls';
import { memberCredentials, tokenCredentials } from '@ringwatch/tls/grpc';
import { Agent } from './agent.ts';
import type { AgentConfig } from './config.ts';
import { retireSelf, watchStopSignals } from './retire-self.ts';
import { openScraping } from './scraping/open-scraping.ts';
import { scrapesConsul } from './scraping/scrape-fields.ts';

const NO_BROKERS = 'Consul is unreachable or lists no broker; using the fallback address meanwhile';

/** The caller must run the returned agent. */
export async function startAgent(service: ServiceProcess<AgentConfig>): Promise<Agent> {
  const { config, logger, lifecycle, metrics, readiness } = service;
  const { dataDir, listen, httpPort, access } = config;
  if (access === IN_CONFIGURATION)
    throw new Fault('invalid_argument', 'an agent does not support --access config: pass a rules file');
  const shouldRetire = config.retireOnStop ? watchStopSignals() : () => false;
  await mkdir(dataDir, { recursive: true });
  lifecycle.on('close', 'lock', acquireFileLock(join(dataDir, 'lock')));
  const certificates = processCertificates(config.certificates, 'agent', service, systemClock);
  const usesConsul = config.brokers === undefined || scrapesConsul(config);
  const consul = usesConsul ? observeConsul(metrics, consulLoginOf(config, certificates)) : undefined;
  const addresses = await ServiceAddresses.open({
    given: config.brokers,
    consul,
    ...planBrokerDiscovery(dataDir, logger),
    fallback: BROKERS_DEFAULT,
    readiness,
  });
  if (!addresses.areKnown) logger.warn({ brokers: BROKERS_DEFAULT }, NO_BROKERS);
  lifecycle.on('close', 'addresses', () => addresses.close());
  const https = httpsOf(config.https, certificates, { minVersion: config.httpsMinVersion });
  const { tokenFile, authority, proxyFile } = config;
  const credentials =
    tokenFile === undefined
      ? memberCredentials(certificates, config)
      : tokenCredentials({ tokenFile, authority, clock: systemClock, logger });
  const proxied =
    proxyFile === undefined
      ? undefined
      : (await import('./broker-proxy.ts')).connectThroughProxy(proxyFile, credentials, logger);
  const link = { credentials, clock: systemClock, logger, ...proxied };
  const known = new KnownBrokers({
    ...link,
    brokers: addresses.list,
    key: config.hostId,
    random: systemRandom,
  });
  if (config.directWrites) void known.run(lifecycle.signal);
  const options = { ...link, config, brokers: known.list };
  if (config.retireRemovedNodes !== undefined) {
    const { startNodeRetirement } = await import('./retire-nodes.ts');
    startNodeRetirement(service, options, config.retireRemovedNodes);
  }
  const scraping = await openScraping(service, { ...options, consul });
  const agent = new Agent({ ...options, scraping });
  agent.publish(metrics, readiness);
  const { allowedHosts } = config;
  const health = await HealthServer.listen({ ...service, https, allowedHosts }, listen, httpPort);
  lifecycle.on('close', 'health', () => health.close());
  lifecycle.on('drain', 'agent', async () => {
    await agent.close();
    // An agent that stops because of a failure must raise an alert.
    if (shouldRetire()) await retireSelf(options);
  });
  logListening(logger, {
    http: `${https === undefined ? 'http' : 'https'}://${formatHostPort(listen, health.port)}`,
  });
  return agent;
}
