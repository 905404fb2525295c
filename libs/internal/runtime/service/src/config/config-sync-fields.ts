import { z } from 'zod';
import { hostPortField } from './common-fields.ts';

/** Fields to spread into the schema of a process that reports its configuration versions. */
export function configSyncFields() {
  return {
    configSyncGrpc: z.array(hostPortField()).min(1).max(8).optional().meta({
      description: "gRPC addresses of config-sync, for version reports and a gateway's dashboards, host:port",
      defaultText: 'the config-sync processes in Consul',
    }),
  };
}
