import { parseBkmonitorRoot } from '@ringwatch/config-store/internal';
import { parsePrimaryUrl, parseRedisUrl } from '@ringwatch/redis-client';
import {
  advertiseField,
  commonFields,
  configFileFields,
  consulTokenFields,
  hostPortField,
  HTTP_PORTS,
  parsedField,
  portField,
  selfReportFields,
  staleAccessFields,
  urlsField,
} from '@ringwatch/service';
import { z } from 'zod';

/** The configuration of config-sync itself. */
export const configSyncConfig = z.object({
  ...configFileFields(),
  ...commonFields({ httpPort: HTTP_PORTS.configSync }),
  advertise: advertiseField('that this process registers in Consul'),
  grpcPort: portField(7202, 'gRPC port: documents'),
  dataDir: z
    .string()
    .min(1)
    .default('.ringwatch/config-sync')
    .describe('Folder for the configuration snapshot and, without Consul, the embedded store'),
  consulUrl: urlsField(
    ['http', 'https'],
    'Consul, the source of truth; if unset, the embedded store is used',
  ),
  ...consulTokenFields(),
  redisUrl: parsedField(parseRedisUrl, 'Redis that receives a copy of the configuration; optional').meta({
    secret: true,
  }),
  credentialsDir: z
    .string()
    .min(1)
    .optional()
    .describe('Directory of the files that documents name in credentials'),
  storageDiscovery: z
    .boolean()
    .default(true)
    .describe('Probe each storage address, and register it as a Consul service'),
  bkmonitorRoot: parsedField(
    parseBkmonitorRoot,
    "bk-monitor's metadata path in Consul; if unset, the bk-monitor output is off",
  ),
  bkmonitorRedisUrl: parsedField(parsePrimaryUrl, 'Redis that receives the routes for bk-monitor').meta({
    secret: true,
    defaultText: '--redis-url',
  }),
  bkmonitorPasswords: z
    .boolean()
    .default(false)
    .describe("Write the storages' user names and passwords to bk-monitor's Consul paths, in clear text"),
  ...selfReportFields(),
  ...staleAccessFields(),
  brokers: z.array(hostPortField()).min(1).max(64).optional().meta({
    description: 'gRPC addresses of the brokers, for self-reports, host:port',
    defaultText: 'the brokers in Consul, or in the embedded store',
  }),
});

export type ConfigSyncConfig = z.output<typeof configSyncConfig>;
