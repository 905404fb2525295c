import { Module, type DynamicModule } from '@nestjs/common';
import { AlertClient } from '@ringwatch/broker-client/internal';
import { ConfigReader } from '@ringwatch/config-store';
import { DashboardMirror } from '@ringwatch/config-store/internal';
import { ConsulModule, type ConsulModuleOptions } from '@ringwatch/consul-client/nest';
import {
  FleetViews,
  AdminApi,
  ExportApi,
  PastAlerts,
  PrometheusApi,
  QueryAdmission,
  QueryCache,
  DeliveriesApi,
  RulesApi,
  SilencesApi,
} from '@ringwatch/query-frontend';
import { Clients, Readiness } from '@ringwatch/service';
import { AlertsController } from './alerts/alerts.controller.ts';
import { AlertQueriesController } from './alerts/alert-queries.controller.ts';
import type { AlertParts } from './alerts/start-alerts.ts';
import { BatchController } from './batch/batch.controller.ts';
import { TypedResults } from './typed-results.ts';
import { ClusterController } from './cluster.controller.ts';
import { AlertRulesController } from './configuration/alert-rules.controller.ts';
import { ConfigSyncApi } from './configuration/config-sync-api.ts';
import { ConfigurationController } from './configuration/configuration.controller.ts';
import { SavedConfigurationController } from './configuration/saved-configuration.controller.ts';
import { DashboardClient } from './dashboards/dashboard-client.ts';
import { DashboardsController } from './dashboards/dashboards.controller.ts';
import { HostsController } from './hosts.controller.ts';
import { AdminController } from './prometheus/admin.controller.ts';
import { ExportController } from './prometheus/export.controller.ts';
import { ProbesController } from './prometheus/probes.controller.ts';
import { GatewayStatus } from './gateway-status.ts';
import { LimitsController } from './limits.controller.ts';
import { Admission } from './live-adapter.ts';
import { LiveGateway } from './live.gateway.ts';
import { LoadController } from './load.controller.ts';
import { MetricsController } from './metrics.controller.ts';
import { NamesController } from './names.controller.ts';
import { PrometheusController } from './prometheus/prometheus.controller.ts';
import { QuicTransport } from './quic/quic-transport.ts';
import { TransportsController } from './quic/transports.controller.ts';
import { SessionController } from './session.controller.ts';
import { SetupController } from './setup/setup.controller.ts';
import { Setup } from './setup/setup.ts';
import { BrowserSessions } from './sign-in/browser-sessions.ts';
import { OidcController } from './sign-in/oidc.controller.ts';
import { StatusController } from './status.controller.ts';
import { StreamController } from './stream/stream.controller.ts';
import { Streaming } from './stream/streaming.ts';

export interface GatewayParts {
  readonly views: FleetViews;
  readonly admission: Admission;
  readonly quic: QuicTransport;
  readonly clients: Clients;
  readonly setup: Setup;
  readonly sessions: BrowserSessions;
  readonly status: GatewayStatus;
  readonly readiness: Readiness;
  readonly prometheus: PrometheusApi;
  readonly admin: AdminApi;
  readonly alerts: AlertParts;
  readonly streaming: Streaming;
  readonly cache: QueryCache;
  readonly reader: ConfigReader;
  readonly configSync: ConfigSyncApi;
  readonly dashboards: DashboardClient;
  readonly dashboardMirror: DashboardMirror;
  /** The gateway's registration in Consul; undefined without Consul. */
  readonly consul: ConsulModuleOptions | undefined;
}

/** Wires the gateway's controllers and providers. */
@Module({})
export class VisualizationGatewayModule {
  static of({
    views,
    admission,
    quic,
    clients,
    setup,
    sessions,
    status,
    readiness,
    prometheus,
    admin,
    streaming,
    alerts,
    cache,
    reader,
    configSync,
    dashboards,
    dashboardMirror,
    consul,
  }: GatewayParts): DynamicModule {
    return {
      module: VisualizationGatewayModule,
      imports: consul === undefined ? [] : [ConsulModule.register(consul)],
      controllers: [
        AdminController,
        AlertRulesController,
        AlertsController,
        BatchController,
        ClusterController,
        ConfigurationController,
        DashboardsController,
        HostsController,
        LimitsController,
        LoadController,
        MetricsController,
        NamesController,
        OidcController,
        AlertQueriesController,
        ExportController,
        ProbesController,
        PrometheusController,
        SavedConfigurationController,
        SessionController,
        SetupController,
        StatusController,
        StreamController,
        TransportsController,
      ],
      providers: [
        LiveGateway,
        { provide: FleetViews, useValue: views },
        { provide: QueryAdmission, useValue: new QueryAdmission(clients) },
        TypedResults,
        { provide: QueryCache, useValue: cache },
        { provide: ConfigReader, useValue: reader },
        { provide: ConfigSyncApi, useValue: configSync },
        { provide: DashboardClient, useValue: dashboards },
        { provide: DashboardMirror, useValue: dashboardMirror },
        { provide: Clients, useValue: clients },
        { provide: Setup, useValue: setup },
        { provide: BrowserSessions, useValue: sessions },
        { provide: Admission, useValue: admission },
        { provide: QuicTransport, useValue: quic },
        { provide: GatewayStatus, useValue: status },
        { provide: Readiness, useValue: readiness },
        { provide: PrometheusApi, useValue: prometheus },
        { provide: ExportApi, useValue: new ExportApi(prometheus) },
        { provide: AdminApi, useValue: admin },
        { provide: AlertClient, useValue: alerts.client },
        { provide: RulesApi, useValue: alerts.rules },
        { provide: PastAlerts, useValue: alerts.past },
        { provide: DeliveriesApi, useValue: alerts.deliveries },
        { provide: SilencesApi, useValue: alerts.silences },
        { provide: Streaming, useValue: streaming },
      ],
    };
  }
}
