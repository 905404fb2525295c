/** The schema of `alert-rules`. */
import { z } from 'zod';

const DAY_MS = 86_400_000;
const ORDER_MAX = 1_000_000;
const RULE_WAIT_MS_MAX = 30 * DAY_MS;
const RULE_ALERTS_MAX = 100_000;
const EXPRESSION_CHARS_MAX = 32_768;
const TEMPLATE_CHARS_MAX = 16_384;
const TEMPLATES_MAX = 64;
const ANY_NAME = /^\P{Cc}{1,128}$/u;

function texts(
  kind: string,
  name: RegExp,
  charsMax: number,
  countMax: number,
): z.ZodRecord<z.ZodString, z.ZodString> {
  return z
    .record(z.string().regex(name), z.string().max(charsMax))
    .refine((given) => Object.keys(given).length <= countMax, `at most ${countMax} ${kind}`);
}

export const plainLabels = texts('labels', /^[A-Za-z][A-Za-z0-9_]{0,127}$/, 256, 32);

const waitMs = z.number().int().min(0).max(RULE_WAIT_MS_MAX);
const ruleName = z.string().regex(/^\P{Cc}{1,256}$/u, 'expected 1 to 256 characters on one line');

export const alertRule = z
  .strictObject({
    expression: z
      .string()
      .min(1)
      .max(EXPRESSION_CHARS_MAX)
      .describe('The condition that fires the alert, in PromQL'),
    forMs: waitMs.optional().describe('How long it must hold before the alert fires, milliseconds'),
    severity: z.enum(['info', 'warning', 'critical']).describe('The severity of the alert'),
    labels: texts('labels', ANY_NAME, TEMPLATE_CHARS_MAX, TEMPLATES_MAX)
      .optional()
      .describe('Added to the alert; the values are templates'),
    summary: z.string().max(TEMPLATE_CHARS_MAX).optional().describe('The annotation summary, a template'),
    name: ruleName.optional().describe('The name of the alert; default: the key'),
    group: ruleName.optional().describe('The group in which the rule is listed'),
    intervalMs: z
      .number()
      .int()
      .min(1_000)
      .max(DAY_MS)
      .optional()
      .describe('The evaluation interval, milliseconds'),
    keepFiringForMs: waitMs
      .optional()
      .describe('How long the alert keeps firing after the condition ends, milliseconds'),
    annotations: texts('annotations', ANY_NAME, TEMPLATE_CHARS_MAX, TEMPLATES_MAX)
      .optional()
      .describe('Descriptions of the alert; the values are templates'),
    limit: z
      .number()
      .int()
      .min(1)
      .max(RULE_ALERTS_MAX)
      .optional()
      .describe('An evaluation that yields more alerts or series fails'),
    disabled: z.boolean().optional().describe('If true, the rule is not evaluated'),
    record: z
      .string()
      .regex(
        /^(?!__proto__$)[^\p{C}\p{Zl}\p{Zp}{}]{1,256}$/u,
        'expected a metric name of 1 to 256 characters, without braces',
      )
      .optional()
      .describe(
        'Makes this a recording rule, which stores its result under this metric name and ignores severity',
      ),
    order: z
      .number()
      .int()
      .min(0)
      .max(ORDER_MAX)
      .optional()
      .describe('The position in its group; lower numbers are evaluated first'),
    file: z
      .string()
      .regex(/^\P{Cc}{1,1024}$/u, 'expected 1 to 1024 characters on one line')
      .optional()
      .describe('The rule file that owns the rule; groups of different files are distinct'),
    queryOffsetMs: waitMs
      .optional()
      .describe('How far before the evaluation time the query runs, milliseconds'),
  })
  .meta({
    examples: [{ expression: 'load1 > 8', forMs: 60_000, severity: 'warning', labels: { team: 'web' } }],
  });
