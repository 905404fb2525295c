/**
 * Assembles the gateway and opens its listeners. `main.ts` runs it as a process, and tests run it with a fake
 * broker.
 */
import { join, resolve } from 'node:path';
import type { ChannelCredentials } from '@grpc/grpc-js';
import { BrokerQueries, BROKERS_DEFAULT } from '@ringwatch/broker-client';
import { planBrokerDiscovery, SelfReportClient } from '@ringwatch/broker-client/internal';
import { followAccess, openConfigReader, type ConfigReader } from '@ringwatch/config-store';
import { ServiceAddresses } from '@ringwatch/consul-client';
import { RESERVE_FRACTION } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { jsonText, type LiveFeature } from '@ringwatch/live';
import {
  FleetView,
  FleetViews,
  PROMETHEUS_ROOT,
  AdminApi,
  PrometheusApi,
  QueryCache,
  StatusApi,
} from '@ringwatch/query-frontend';
import {
  BUILD,
  chooseConsulUrl,
  Clients,
  consulLoginOf,
  HTTP_PORTS,
  observeConsul,
  processNameOf,
  publishCacheUsage,
  publishConfigCopy,
  publishLimitUses,
  registrationOf,
  startSelfReports,
  TrustedProxies,
  type ServiceProcess,
} from '@ringwatch/service';
import {
  bootstrap,
  CONNECTIONS_MAX,
  CONNECTIONS_PER_ADDRESS_MAX,
  type BootstrapOptions,
  type RunningApp,
} from '@ringwatch/service/nest';
import { httpsOf, processCertificates, type Certificates } from '@ringwatch/tls';
import { memberCredentials } from '@ringwatch/tls/grpc';
import { startAlerts } from './alerts/start-alerts.ts';
import { useBatchBodies } from './batch/batch-schemas.ts';
import { BrokerConnectionMetrics } from './broker-connection-metrics.ts';
import { compressResponses } from './compress-responses.ts';
import { backendsOf, type GatewayConfig } from './config.ts';
import { connectConfigSync } from './configuration/connect-config-sync.ts';
import { useDocumentBodies } from './configuration/document-bodies.ts';
import { preferFramed } from './framed-connection.ts';
import { GatewaySettings } from './gateway-settings.ts';
import { GatewayStatus } from './gateway-status.ts';
import { Admission, LiveAdapter } from './live-adapter.ts';
import { connectNest, createSubscriptionClient } from './nest-connection.ts';
import { openReplay } from './open-replay.ts';
import { addPageRoutes, hasPage } from './page-routes.ts';
import { useErrorEnvelope } from './prometheus/error-envelope.ts';
import { useFormBodies } from './prometheus/form-bodies.ts';
import { explainMissingPrefix } from './prometheus/missing-prefix.ts';
import { useReadBodies } from './prometheus/read-bodies.ts';
import { QuicTransport } from './quic/quic-transport.ts';
import { ROUTE_RIGHTS } from './route-rights.ts';
import { openSampleSources } from './sample-sources.ts';
import { Setup } from './setup/setup.ts';
import { allowedOriginsOf, BrowserSessions } from './sign-in/browser-sessions.ts';
import { Streaming } from './stream/streaming.ts';
import { VisualizationGatewayModule } from './visualization-gateway.module.ts';

const BODY_BYTES_MAX = 16 * 1024;

/** Resolves when all listeners are open, even if the brokers or the configuration are unavailable. */
export async function openGateway(service: ServiceProcess<GatewayConfig>): Promise<RunningApp> {
  const { config, logger, lifecycle, metrics, readiness, access } = service;
  const { configRedisUrl: redisUrl, dataDir: folder, queryDeadlineMs } = config;
  const { consul, addresses, link, connection, https, certificates } = await linksOf(service);
  const reader = await openConfigReader({ consul, redisUrl, folder, logger });
  followAccess(access, reader);
  const connect = connection.observe(preferFramed(connectNest, certificates));
  const brokers = new BrokerQueries({ ...link, connect, queryDeadlineMs });
  const name = processNameOf(config, certificates?.current.member.name);
  const alerts = await startAlerts(service, brokers, link, name);
  const backends = backendsOf(config);
  const settings = new GatewaySettings(reader, backends['config']);
  const clock = systemClock;
  const stopping = lifecycle.signal;
  const sessions = await BrowserSessions.open(service, link);
  const live = { clock, brokers, settings, backends, ...openReplay(config.replayBytes, metrics, clock) };
  const features = (): readonly LiveFeature[] => quic.features;
  const samplesOf = openSampleSources(link, metrics);
  const views = new FleetViews({
    clock,
    access,
    open: (scope, signal, all) =>
      new FleetView(scope, {
        ...live,
        all,
        features,
        samples: samplesOf(scope),
        stream: { ...link, signal, logger },
      }),
  });
  broadcastIntervalChanges(settings, views);
  const status = new GatewayStatus({ views, brokers, settings, backends });
  status.publish(metrics, readiness);
  const trustedProxies = new TrustedProxies(config.trustedProxies);
  const guards = { trustedProxies, allowedOrigins: allowedOriginsOf(config), access, rights: ROUTE_RIGHTS };
  const admission = new Admission({ ...config, ...guards, readiness });
  logger.debug({ routes: admission.routes }, 'routes');
  publishMetrics(service, { reader, connection, views, admission });
  const cache = openQueryCache(service);
  const quic = new QuicTransport(service, views, admission);
  await quic.start();

  lifecycle.on('stop-accepting', 'viewers', () => views.stop());
  lifecycle.on('close', 'brokers', async () => {
    await views.close();
    brokers.close();
    await addresses.close();
    await reader.close();
  });
  const clients = new Clients(access, trustedProxies);
  const running = await bootstrap({
    module: VisualizationGatewayModule.of({
      views,
      admission,
      quic,
      clients,
      setup: new Setup(config.launch, clients, brokers, alerts.receivers, logger, config.formerListen),
      sessions,
      status,
      readiness,
      prometheus: new PrometheusApi(brokers, queryDeadlineMs, cache, {
        rules: alerts.rules,
        status: new StatusApi({ brokers: alerts.client, settings, build: BUILD, queryDeadlineMs }),
      }),
      admin: new AdminApi({ brokers: alerts.client, deadlineMs: queryDeadlineMs, cache, clock }),
      alerts,
      cache,
      reader,
      ...connectConfigSync(service, reader, consul, certificates),
      streaming: new Streaming({ brokers, queryDeadlineMs, clock, logger, metrics, stopping }),
      consul: registrationOf('ringwatch-gateway', consul, config, readiness),
    }),
    config,
    logger,
    lifecycle,
    readiness,
    metrics,
    access,
    rights: ROUTE_RIGHTS,
    https,
    http: httpOptions(service, quic),
    configure: (app) => void app.useWebSocketAdapter(new LiveAdapter(app, admission)),
  });
  reportSelf(service, new SelfReportClient(link.brokers, link.credentials), certificates);
  return running;
}

function broadcastIntervalChanges(settings: GatewaySettings, views: FleetViews): void {
  settings.onInterval((intervalMs) => {
    for (const { hub } of views) hub.broadcast({ type: 'settings', intervalMs });
  });
}

function reportSelf(
  service: ServiceProcess<GatewayConfig>,
  client: SelfReportClient,
  certificates: Certificates | undefined,
): void {
  service.lifecycle.on('close', 'self-reports', () => client.close());
  startSelfReports(service, {
    role: 'gateway',
    certificateName: certificates?.current.member.name,
    clock: systemClock,
    send: (batch, signal) => client.send(batch, signal),
  });
}

function publishMetrics(
  { config, metrics }: ServiceProcess<GatewayConfig>,
  parts: {
    reader: ConfigReader;
    connection: BrokerConnectionMetrics;
    views: FleetViews;
    admission: Admission;
  },
): void {
  publishConfigCopy(metrics, parts.reader);
  parts.connection.publish(metrics, parts.views.all.feed);
  publishLimitUses(metrics, () => parts.admission.viewing.uses());
  metrics.gauge('ringwatch_live_viewers_limit', 'Limit on open viewers').set(config.socketsMax);
}

function openQueryCache({ config, metrics, lifecycle }: ServiceProcess<GatewayConfig>): QueryCache {
  const cache = new QueryCache(config.queryCacheBytes, systemClock);
  publishCacheUsage(metrics, 'gateway', 'Queries with a maximum age', () => cache.results?.usage);
  lifecycle.on('close', 'query cache', () => cache.results?.clear());
  return cache;
}

function httpOptions(
  { config, logger }: ServiceProcess<GatewayConfig>,
  quic: QuicTransport,
): NonNullable<BootstrapOptions['http']> {
  const dashboardDir = resolve(config.dashboardDir ?? join(import.meta.dirname, 'dashboard'));
  if (!hasPage(dashboardDir)) logger.warn({ dashboardDir }, 'no built page here: only the APIs are served');
  return {
    bodyBytesMax: BODY_BYTES_MAX,
    connectionsMax: Math.floor(config.socketsMax * (1 + RESERVE_FRACTION)) + CONNECTIONS_MAX,
    connectionsPerAddressMax: config.socketsPerAddressMax + CONNECTIONS_PER_ADDRESS_MAX,
    formPrefix: PROMETHEUS_ROOT,
    allowedOrigins: allowedOriginsOf(config),
    configure: (fastify) => {
      fastify.setReplySerializer(jsonText);
      useFormBodies(fastify);
      useReadBodies(fastify);
      useBatchBodies(fastify);
      useDocumentBodies(fastify);
      useErrorEnvelope(fastify);
      explainMissingPrefix(fastify);
      compressResponses(fastify);
      return addPageRoutes(fastify, dashboardDir, () => quic.policySource);
    },
  };
}

/** The addresses and credentials for Consul and the brokers, and the TLS settings for clients. */
async function linksOf(service: ServiceProcess<GatewayConfig>) {
  const { config } = service;
  const certificates = processCertificates(config.certificates, 'gateway', service, systemClock);
  const consulUrl = chooseConsulUrl(config, HTTP_PORTS.gateway);
  const consul = observeConsul(service.metrics, consulLoginOf({ ...config, consulUrl }, certificates));
  const addresses = await ServiceAddresses.open({
    given: config.brokers,
    consul,
    ...planBrokerDiscovery(config.dataDir, service.logger),
    fallback: BROKERS_DEFAULT,
    readiness: service.readiness,
  });
  const link = {
    brokers: addresses.list,
    credentials: memberCredentials(certificates, config),
    createClient: (address: string, credentials: ChannelCredentials) =>
      createSubscriptionClient(address, credentials, config.streamWindowBytes),
  };
  const connection = new BrokerConnectionMetrics();
  const https = httpsOf(config.https, certificates, { minVersion: config.httpsMinVersion });
  return { consul, addresses, link, connection, certificates, https };
}
