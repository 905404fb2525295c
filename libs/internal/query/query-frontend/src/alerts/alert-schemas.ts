import { z } from 'zod';
import { seconds } from '../typed/rest-schemas.ts';

/** The start of the year 10000. */
const SECONDS_MAX = 253_402_300_800;
const TIME = 'Unix seconds, ISO 8601, or a relative time such as now+2h';

export const time = z
  .number({ error: `expected ${TIME}` })
  .min(0)
  .max(SECONDS_MAX);
const texts = z.record(z.string(), z.string());
const warnings = z.array(z.string());

export const silenceBody = z.strictObject({
  matchers: z.string().meta({ description: 'Such as alertname="HostOffline", instance=~"web-.*"' }),
  start: time.optional().meta({ description: `${TIME}. Default: now` }),
  end: time.meta({ description: TIME }),
  author: z.string().optional().meta({ description: 'Required if authentication is off' }),
  comment: z.string(),
});
export type SilenceBody = z.output<typeof silenceBody>;

export const silenceResponse = z.object({
  id: z.string(),
  state: z.enum(['scheduled', 'active', 'expired']),
  matchers: z.string(),
  hosts: z.array(z.string()).meta({ description: 'The hosts that its author could read' }),
  start: z.number(),
  end: z.number(),
  author: z.string(),
  comment: z.string(),
});
export type SilenceResponse = z.output<typeof silenceResponse>;

export const silencesResponse = z.object({
  silences: z.array(silenceResponse),
  mayChange: z.boolean().meta({ description: 'Whether the caller has the right configure:silences' }),
  warnings,
});

const alert = z.looseObject({
  labels: texts,
  annotations: texts,
  state: z.enum(['pending', 'firing', 'resolved']),
  activeAt: z.string(),
  resolvedAt: z.string().optional(),
  isSilenced: z.boolean().optional(),
  inhibitedBy: texts.optional().meta({ description: 'The labels of an alert that inhibits this one' }),
  isForwarded: z
    .boolean()
    .optional()
    .meta({ description: 'An Alertmanager gets the alert, even if it is silenced or inhibited here' }),
  isUnrouted: z.boolean().optional().meta({ description: 'There are receivers, but none accepts the alert' }),
  forwardedLabels: texts
    .optional()
    .meta({ description: 'Its labels there, if relabelling has changed them' }),
});
const rule = z.looseObject({
  name: z.string(),
  key: z.string().optional().meta({ description: 'The key in alert-rules, if the rule can be edited' }),
  query: z.string(),
  alerts: z.array(alert).optional(),
});

export const overviewResponse = z.object({
  groups: z
    .array(z.looseObject({ name: z.string(), rules: z.array(rule) }))
    .meta({ description: "As in Prometheus' /api/v1/rules" }),
  alertmanagerUrl: z.string().optional().meta({ description: "The URL of Alertmanager's page" }),
  hasAlertmanager: z
    .boolean()
    .optional()
    .meta({ description: 'Whether an Alertmanager gets the alerts, to which no silence applies' }),
  hasReceivers: z.boolean().optional().meta({
    description:
      'Whether the broker that evaluates rules has a receiver or an Alertmanager; absent if unknown',
  }),
  mayChangeRules: z.boolean().meta({ description: 'Whether the caller has the right configure:alert-rules' }),
  warnings,
});

export const historyQuery = z.strictObject({
  start: seconds.optional().meta({ description: `${TIME}. Default: one day before end` }),
  end: seconds.optional().meta({ description: `${TIME}. Default: now` }),
  matchers: z
    .string()
    .optional()
    .meta({ description: 'Such as alertname="HostOffline", instance=~"web-.*"' }),
  limit: z.coerce.number().int().min(1).max(10_000).default(1_000),
});
export type HistoryQuery = z.output<typeof historyQuery>;

export const historyResponse = z.object({
  periods: z
    .array(
      z.object({
        labels: texts,
        start: z.number(),
        end: z.number(),
        isFiring: z.boolean().meta({ description: 'The alert still fired at the end of the range' }),
      }),
    )
    .meta({ description: 'The latest start first' }),
  stepSeconds: z.number().meta({ description: 'The precision of the times' }),
  warnings,
});
export type HistoryResponse = z.output<typeof historyResponse>;

export const pastAlertQuery = z.strictObject({
  matchers: z
    .string()
    .meta({ description: 'The labels of the alert, such as alertname="Busy", instance="a"' }),
  time: seconds.meta({ description: `A time at which it fired: ${TIME}` }),
});
export type PastAlertQuery = z.output<typeof pastAlertQuery>;

const alertingRule = z.object({
  ...rule.pick({ name: true, key: true, query: true }).shape,
  duration: z.number(),
  labels: texts,
  annotations: texts,
});
export type AlertingRule = z.output<typeof alertingRule>;

export const pastAlertResponse = z.object({
  rule: alertingRule.optional().meta({ description: 'Absent if no version of the rule is known' }),
  isPastRule: z
    .boolean()
    .meta({ description: 'False if the rule is the current one, which may have changed' }),
  annotations: texts.meta({ description: 'With the values of that time' }),
});
export type PastAlertResponse = z.output<typeof pastAlertResponse>;

export const deliveriesResponse = z.object({
  deliveries: z
    .array(
      z.object({
        time: z.number().meta({ description: 'The time of the last attempt' }),
        receiver: z.string(),
        group: z.string().meta({ description: "The labels of the message's group" }),
        firing: z.number(),
        resolved: z.number(),
        isDelivered: z.boolean(),
        problem: z.string().optional(),
        attempts: z.number().meta({ description: 'Consecutive failures of one group are one record' }),
      }),
    )
    .meta({ description: 'Newest first' }),
  warnings,
});
export type DeliveriesResponse = z.output<typeof deliveriesResponse>;

export const testBody = z.strictObject({
  name: z.string().max(256).default('').meta({ description: 'Default: all receivers' }),
  once: z.boolean().optional().meta({ description: 'Send only from the broker that evaluates rules' }),
});

const testResults = z.array(
  z.object({
    name: z.string(),
    problem: z.string().optional(),
    hint: z.string().optional().meta({ description: 'A risk in the settings of the receiver' }),
  }),
);

export const testResponse = z.object({
  results: testResults.meta({ description: 'The results of the broker that evaluates rules' }),
  processes: z.array(z.object({ process: z.string(), results: testResults })),
  warnings: warnings.meta({ description: 'The other processes that failed, or have other receivers' }),
});
export type TestResponse = z.output<typeof testResponse>;
