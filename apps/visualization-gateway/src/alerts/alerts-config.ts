import { durationMsField, notificationConfig } from '@ringwatch/service';
import { z } from 'zod';

/** The gateway's flags for its own alerts. */
export const alertsConfig = z.object({
  evaluateRules: z
    .boolean()
    .default(true)
    .describe('Raise an alert when no broker is reachable or the cluster has lost its quorum'),
  ruleIntervalMs: durationMsField(15_000, 'How often the gateway checks the cluster for these alerts', {
    minMs: 100,
    maxMs: 3_600_000,
  }),
  ...notificationConfig.shape,
});

export type AlertsConfig = z.output<typeof alertsConfig>;
