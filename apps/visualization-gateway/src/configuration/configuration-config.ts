import { configSyncFields } from '@ringwatch/service';
import { z } from 'zod';

/** The flags that connect a gateway to config-sync. */
export const configurationConfig = z.object({
  ...configSyncFields(),
  configSyncUrl: z
    .url({ protocol: /^https?$/ })
    .optional()
    .meta({
      description: "URL of config-sync, for the dashboard's Configuration view and for creating alerts",
      defaultText: 'a config-sync in Consul',
    }),
  configSyncTokenFile: z
    .string()
    .min(1)
    .optional()
    .describe('File with a token that reads configuration and edits rules for signed-in viewers'),
});
