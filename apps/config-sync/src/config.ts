import { parsePrimaryUrl } from '@ringwatch/redis-client';
import { commonFields, consulTokenFields, parsedField, portField, urlsField } from '@ringwatch/service';
import { hostPortField, selfReportFields } from '@ringwatch/service/internal';
import { z } from 'zod';

/** The configuration of config-sync itself. */
export const configSyncConfig = z.object({
  ...commonFields({ httpPort: 7201 }),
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
  redisUrl: parsedField(parsePrimaryUrl, 'Redis that receives a copy of the configuration; optional').meta({
    secret: true,
  }),
  ...selfReportFields(),
  brokers: z.array(hostPortField()).min(1).max(64).optional().meta({
    description: 'gRPC addresses of the brokers, for self-reports and the cluster version, host:port',
    defaultText: 'the brokers in Consul, if --consul-url is set',
  }),
});

export type ConfigSyncConfig = z.output<typeof configSyncConfig>;
