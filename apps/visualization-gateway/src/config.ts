import { parseRedisUrl } from '@ringwatch/redis-client';
import {
  advertiseField,
  commonFields,
  configFileFields,
  consulTokenFields,
  consulUrlField,
  hostPortField,
  HTTP_PORTS,
  parsedField,
  selfReportFields,
  staleAccessFields,
} from '@ringwatch/service';
import { REPLAY_BYTES_MAX } from '@ringwatch/live';
import { z } from 'zod';
import { alertsConfig } from './alerts/alerts-config.ts';
import { configurationConfig } from './configuration/configuration-config.ts';
import { quicConfig } from './quic/quic-config.ts';
import { setupConfig } from './setup/setup-config.ts';
import { signInConfig } from './sign-in/sign-in-config.ts';

/** A keepalive ping waits behind a full window, so more than HTTP/2's default fails on a slow link. */
const HTTP2_WINDOW_BYTES = 65_535;

/** The gateway's configuration. Run-time settings are in the settings document instead. */
export const gatewayConfig = z.object({
  ...configFileFields(),
  ...commonFields({ httpPort: HTTP_PORTS.gateway }),
  advertise: advertiseField('that this process registers in Consul'),
  brokers: z.array(hostPortField()).min(1).max(64).optional().meta({
    description: 'gRPC addresses of the brokers, host:port',
    defaultText: 'the brokers in Consul, or else 127.0.0.1:7102',
  }),
  queryDeadlineMs: z
    .number()
    .int()
    .min(1)
    .max(3_600_000)
    .default(35_000)
    .describe("How long a query may take, in ms; keep it above the brokers' --query-timeout-ms"),
  queryCacheBytes: z
    .number()
    .int()
    .min(0)
    .default(32 * 1024 * 1024)
    .describe('Size of the cache for queries with Cache-Control: max-age; 0 turns it off'),
  streamWindowBytes: z
    .number()
    .int()
    .min(HTTP2_WINDOW_BYTES)
    .max(4 * 1024 * 1024)
    .default(HTTP2_WINDOW_BYTES)
    .describe('Bytes of a live feed or streamed query that a broker may send per round trip'),
  dashboardDir: z
    .string()
    .min(1)
    .optional()
    .meta({ description: 'Directory of the built dashboard', defaultText: 'dashboard, next to the program' }),
  allowedOrigins: z
    .array(z.url({ protocol: /^https?$/ }))
    .max(64)
    .default([])
    .describe("Origins of the dashboard besides the gateway's own, for /live and for session cookies"),
  replayBytes: z
    .number()
    .int()
    .min(0)
    .default(REPLAY_BYTES_MAX)
    .describe('Memory limit for the last 60 s of reports, from which live subscriptions resume'),
  socketsMax: z
    .number()
    .int()
    .min(1)
    .default(10_000)
    .describe('Maximum number of concurrent viewers; all but the largest client may exceed it by 25%'),
  socketsPerAddressMax: z
    .number()
    .int()
    .min(1)
    .default(256)
    .describe('Maximum number of concurrent viewers from one address'),
  ...quicConfig.shape,
  backends: z
    .array(z.string().regex(/^[a-z]+=[^\s=]{1,64}$/, 'expected part=back end'))
    .max(8)
    .default([])
    .describe('Back ends to show in the dashboard, such as store=redis'),
  dataDir: z
    .string()
    .min(1)
    .default('.ringwatch/visualization-gateway')
    .describe('Directory of the configuration snapshot and the session keys'),
  sessionKeys: z.string().min(1).optional().meta({
    description:
      'File with the session keys, which all gateways must share; see ringwatch access session-keys',
    defaultText: 'a file in the data directory, created at the first start',
  }),
  ...signInConfig.shape,
  ...alertsConfig.shape,
  consulUrl: consulUrlField(),
  ...consulTokenFields(),
  ...configurationConfig.shape,
  ...setupConfig.shape,
  ...selfReportFields(),
  ...staleAccessFields(),
  configRedisUrl: parsedField(parseRedisUrl, 'URL of the Redis copy of the configuration').meta({
    secret: true,
  }),
});

export type GatewayConfig = z.output<typeof gatewayConfig>;

/** `['store=redis']` as `{ store: 'redis' }`. */
export function backendsOf(config: Pick<GatewayConfig, 'backends'>): Readonly<Record<string, string>> {
  return Object.fromEntries(config.backends.map((entry) => entry.split('=') as [string, string]));
}
