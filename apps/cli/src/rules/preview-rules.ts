/** `ringwatch rules preview`: replays rules over the results of a gateway's range queries. */
import { existsSync } from 'node:fs';
import { BUILT_IN_RULES, previewRule, ruleOf, type Firing, type Rule } from '@ringwatch/alerting';
import { listSamples, seriesOfResult } from '@ringwatch/kernel/text';
import {
  asLines,
  EXIT,
  Failure,
  plural,
  unixSeconds,
  type BrokerApi,
  type ConfigSyncFlags,
} from '@ringwatch/operator-client';
import { format, formatLabels, parse, parseDuration, parseSampleValue, selectorsOf } from '@ringwatch/promql';
import { table } from '../cluster-view.ts';
import type { CommandContext } from '../command-context.ts';
import { gatewayOf, RESPONSE_MS_MAX, throwUnreachable, type GatewayFlags } from '../query/gateway-flag.ts';
import { sendQuery } from '../query/query-command.ts';
import { readValidFiles } from './import-rules.ts';
import { StoredRules } from './stored-rules.ts';

export interface PreviewFlags extends ConfigSyncFlags, GatewayFlags {
  readonly file?: string;
  readonly expr?: string;
  readonly for?: string;
  readonly keepFiringFor?: string;
  readonly start?: string;
  readonly end?: string;
}

type Range = Parameters<typeof previewRule>[1];

interface RulePreview extends Awaited<ReturnType<typeof previewRule>> {
  readonly name: string;
  readonly group: string;
  /** The gateway's warnings, such as those about missing data. */
  readonly warnings: readonly string[];
}

const DEFAULTS = { builtIn: BUILT_IN_RULES };
/** `--json` has all firings. */
const ROWS_MAX = 100;

function durationOf(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const durationMs = text === '0' ? 0 : parseDuration(text);
  if (durationMs !== undefined) return durationMs;
  throw new Failure(`${flag} "${text}" is not a duration, such as 30s, 5m or 1h30m`, EXIT.usage);
}

async function selectRules(
  name: string | undefined,
  flags: PreviewFlags,
  { print }: CommandContext,
): Promise<Rule[]> {
  if (flags.expr !== undefined) {
    const document = { expression: flags.expr, severity: 'warning', labels: { severity: '' } } as const;
    return [ruleOf(name ?? 'Preview', document, DEFAULTS)];
  }
  if (flags.file !== undefined) {
    const { rules } = await readValidFiles([flags.file], print);
    const selected = rules.filter(
      (rule) => rule.document.record === undefined && (name ?? rule.name) === rule.name,
    );
    if (selected.length > 0) return selected.map((rule) => ruleOf(rule.name, rule.document, DEFAULTS));
    throw new Failure(`${flags.file} has no alerting rule${name === undefined ? '' : ` named "${name}"`}`);
  }
  if (name === undefined) throw new Failure('name a stored rule, or pass --file or --expr', EXIT.usage);
  if (/\.ya?ml$/i.test(name) && existsSync(name))
    throw new Failure(`${name} is a file; pass it with --file`, EXIT.usage);
  const rule = (await StoredRules.read(flags)).get(name);
  if (rule.isRecording)
    throw new Failure(`${name} is a recording rule, which never fires; use "ringwatch query"`, EXIT.usage);
  return [{ ...rule, isBuiltIn: false }];
}

async function previewThrough(gateway: BrokerApi, rule: Rule, range: Range): Promise<RulePreview> {
  if (rule.broken !== undefined) throw new Failure(`rule ${rule.key} is invalid: ${rule.broken}`, EXIT.usage);
  const warnings = new Set<string>();
  const preview = await previewRule(rule, range, async ({ startMs, endMs }, stepMs) => {
    const [start = '', end = '', step = ''] = [startMs, endMs, stepMs].map((ms) => String(ms / 1_000));
    const form = new URLSearchParams({ query: rule.expression, start, end, step });
    const response = await sendQuery(gateway, 'query_range', form).catch(({ message, exitCode }: Failure) => {
      throw new Failure(`the preview of ${rule.name} failed: ${message}`, exitCode);
    });
    for (const warning of response.warnings ?? []) warnings.add(warning);
    return seriesOfResult(response.data).map((series) => ({
      labels: series.metric,
      points: listSamples(series, ({ count }) => count).map(
        ([seconds, text]) => [seconds * 1_000, parseSampleValue(text) ?? Number.NaN] as const,
      ),
    }));
  });
  for (const selector of await emptySelectors(gateway, rule, range))
    warnings.add(`${selector} matches no series in this range; check the metric name and the labels`);
  return { name: rule.name, group: rule.group, ...preview, warnings: [...warnings] };
}

async function emptySelectors(gateway: BrokerApi, rule: Rule, { startMs, endMs }: Range): Promise<string[]> {
  const [start, end, empty] = [String(startMs / 1_000), String(endMs / 1_000), [] as string[]];
  for (const selector of new Set(selectorsOf(parse(rule.expression)).map((node) => format(node)))) {
    const query = new URLSearchParams({ 'match[]': selector, start, end, limit: '1' });
    const { body } = await gateway
      .get(`/prometheus/api/v1/series?${query.toString()}`, RESPONSE_MS_MAX)
      .catch(throwUnreachable);
    if ((body as { data?: unknown[] } | undefined)?.data?.length === 0) empty.push(selector);
  }
  return empty;
}

const isoTime = (timeMs: number): string => new Date(timeMs).toISOString().replace('.000Z', 'Z');

function firingRow({ labels: all, value, firedAtMs, resolvedAtMs }: Firing): string[] {
  const { alertname: _, ...labels } = all;
  const resolved = resolvedAtMs === undefined ? 'still firing' : isoTime(resolvedAtMs);
  return [isoTime(firedAtMs), resolved, value, formatLabels(labels)];
}

function previewText({ name, stepMs, firings, failures, warnings }: RulePreview): string {
  const lines = [
    `${name} would have fired ${plural(firings.length, 'time')}, evaluated every ${stepMs / 1_000} s`,
    ...warnings.map((warning) => `warning: ${warning}`),
  ];
  if (failures !== undefined) {
    const { count, firstAtMs, detail } = failures;
    lines.push(
      `warning: ${plural(count, 'evaluation')} failed, the first at ${isoTime(firstAtMs)}: ${detail}`,
    );
  }
  if (firings.length > ROWS_MAX) lines.push(`the last ${ROWS_MAX} follow; --json prints all`);
  const rows = firings.slice(-ROWS_MAX).map(firingRow);
  return (
    asLines(lines) + (rows.length === 0 ? '' : table([['FIRED', 'RESOLVED', 'VALUE', 'LABELS'], ...rows]))
  );
}

export async function previewRules(
  name: string | undefined,
  flags: PreviewFlags,
  context: CommandContext,
): Promise<void> {
  const nowMs = Date.now();
  const { start = 'now-1d', end = 'now' } = flags;
  const range = {
    startMs: unixSeconds(start, nowMs) * 1_000,
    endMs: unixSeconds(end, nowMs) * 1_000,
  };
  if (range.startMs > range.endMs) throw new Failure(`--start ${start} is after --end ${end}`, EXIT.usage);
  const forMs = durationOf('--for', flags.for);
  const keepMs = durationOf('--keep-firing-for', flags.keepFiringFor);
  const gateway = await gatewayOf(flags, context.api);
  const rules: RulePreview[] = [];
  for (const rule of await selectRules(name, flags, context)) {
    const tried = { ...rule, forMs: forMs ?? rule.forMs, keepFiringForMs: keepMs ?? rule.keepFiringForMs };
    rules.push(await previewThrough(gateway, tried, range));
  }
  context.print({ ...range, rules }, rules.map(previewText).join('\n'));
}
