import { DEFAULT_ALERTS_MAX } from '@ringwatch/alerting';
import { durationMsField, notificationConfig } from '@ringwatch/service';
import { z } from 'zod';

/** The broker's flags for rule evaluation and notifications. */
export const evaluationConfig = z.object({
  evaluateRules: z
    .boolean()
    .default(true)
    .describe('Evaluate rules while this broker leads the control group; set it on all brokers'),
  spreadRules: z
    .boolean()
    .default(true)
    .describe('Send costly rule queries to other brokers while the rule load is high'),
  alertSeries: z
    .boolean()
    .default(true)
    .describe('Store pending and firing alerts as the series ALERTS; set it on all brokers'),
  ruleIntervalMs: durationMsField(15_000, 'Evaluation interval of rules that set no interval', {
    minMs: 100,
    maxMs: 3_600_000,
  }),
  ruleAlertsMax: z
    .number()
    .int()
    .min(1)
    .max(20_000)
    .default(DEFAULT_ALERTS_MAX)
    .describe('Alerts that a stored rule without a limit raises at most'),
  heartbeat: z
    .boolean()
    .default(false)
    .describe('Always fire RingwatchHeartbeat, for Alertmanager; a heartbeat receiver implies it'),
  ...notificationConfig.shape,
});

export type EvaluationConfig = z.output<typeof evaluationConfig>;
