/** `ringwatch top`: ranks hosts through a gateway's `/api/v1/top`, which also validates the flags. */
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { findMeasure, measureExpr, MEASURES, type Measure } from '@ringwatch/host-measures';
import { EXIT, Failure, formatBytes, tableCell, type BrokerApi } from '@ringwatch/operator-client';
import { Option, type Command } from 'commander';
import { table } from '../cluster-view.ts';
import type { CommandContext } from '../command-context.ts';
import { withTimeRange } from '../time-range.ts';
import {
  appendTo,
  gatewayFailure,
  gatewayOf,
  gatewayOption,
  RESPONSE_MS_MAX,
  throwUnreachable,
  ADDRESS_REMEDY,
  type GatewayFlags,
} from './gateway-flag.ts';

const PARAMETERS = ['expr', 'k', 'order', 'function', 'together', 'start', 'end'] as const;
const SIGNIFICANT_DIGITS = 6;
const MEASURE_IDS = MEASURES.map(({ id }) => id);
/** The window holds two samples that are a minute apart. */
const RATE_WINDOW = '120s';
const OVER_LIMIT = 422;
const TIME_UNITS = Object.entries({ d: 86_400, h: 3_600, min: 60 });

interface Flags extends GatewayFlags, Partial<Record<(typeof PARAMETERS)[number], string>> {
  readonly measure?: string;
  readonly label?: readonly string[];
  readonly json?: boolean;
}

type TopResponse = GatewayResponses['topHosts'];
type HttpResponse = Awaited<ReturnType<BrokerApi['get']>>;

interface Ranking {
  readonly response: TopResponse;
  readonly unit: Measure['unit'];
}

export function addTopCommand(program: Command, { api }: CommandContext): void {
  const top = program
    .command('top [metric]')
    .description(
      'list the hosts with the highest or lowest values of a metric, a measure such as cpu, or PromQL',
    )
    .addOption(gatewayOption())
    .addOption(
      new Option('--measure <name>', 'rank by a measure, even if a metric has the same name').choices(
        MEASURE_IDS,
      ),
    )
    .option('--expr <expression>', 'rank by a PromQL expression instead of a metric')
    .option('-k, --k <count>', 'the number of hosts, from 1 to 1000; default: 10')
    .option('--order <name>', 'top or bottom; default: top')
    .option('--function <name>', 'avg, max, min, last, rate or p95; default: avg, or rate for a counter')
    .option('--together <name>', 'combine the series of a host with avg, sum, min or max');
  withTimeRange(top, { start: 'default: five minutes before --end', end: 'default: now' })
    .option('--label <name=value>', 'only hosts with this label; repeatable', appendTo)
    .action(async (metric: string | undefined, _flags: unknown, command: Command) => {
      const flags = command.optsWithGlobals<Flags>();
      const { response, unit } = await rank(await gatewayOf(flags, api), metric, flags);
      for (const gap of response.missing)
        process.stderr.write(`warning: partial response: ${tableCell(gap)}\n`);
      for (const warning of response.warnings ?? []) process.stderr.write(`warning: ${tableCell(warning)}\n`);
      if (flags.json === true) process.stdout.write(`${JSON.stringify(response, undefined, 2)}\n`);
      else if (response.hosts.length > 0)
        process.stdout.write(tableOf(response, process.stdout.isTTY ? unit : 'number'));
    });
}

/** The argument names a measure only if no host has a metric with that name. */
async function rank(gateway: BrokerApi, metric: string | undefined, flags: Flags): Promise<Ranking> {
  if ([metric, flags.measure, flags.expr].filter((source) => source !== undefined).length !== 1)
    throw new Failure(
      'give either a metric, as in "ringwatch top load1", or --expr or --measure',
      EXIT.usage,
    );
  const chosen = findMeasure(flags.measure);
  if (chosen !== undefined) return rankByMeasure(gateway, chosen, flags);
  const response = rankingOf(await send(gateway, parametersOf(metric, flags)));
  const measure = findMeasure(metric);
  if (measure === undefined || response.total > 0) return { response, unit: 'number' };
  return rankByMeasure(gateway, measure, flags);
}

/** A query that exceeds a limit of the brokers is repeated in the form that reads fewer series. */
async function rankByMeasure(gateway: BrokerApi, measure: Measure, flags: Flags): Promise<Ranking> {
  const query = (isLarge: boolean): Promise<HttpResponse> => {
    const expr = measureExpr(measure, { window: RATE_WINDOW, isLarge, omitsDown: true });
    return send(gateway, parametersOf(undefined, { function: 'avg', ...flags, expr }));
  };
  const first = await query(false);
  const response = rankingOf(first.status === OVER_LIMIT ? await query(true) : first);
  return { response, unit: response.function === 'rate' ? 'number' : measure.unit };
}

function parametersOf(metric: string | undefined, flags: Flags): URLSearchParams {
  const parameters = new URLSearchParams(metric === undefined ? {} : { metric });
  for (const name of PARAMETERS) if (flags[name] !== undefined) parameters.set(name, flags[name]);
  for (const label of flags.label ?? []) parameters.append('label', label);
  return parameters;
}

function send(gateway: BrokerApi, parameters: URLSearchParams): Promise<HttpResponse> {
  return gateway.get(`/api/v1/top?${parameters.toString()}`, RESPONSE_MS_MAX).catch(throwUnreachable);
}

function rankingOf({ status, body }: HttpResponse): TopResponse {
  const { hosts, detail } = (body ?? {}) as { readonly hosts?: unknown; readonly detail?: string };
  if (status === 200 && Array.isArray(hosts)) return body as TopResponse;
  if (status !== 404 && detail !== undefined) throw gatewayFailure(status, detail);
  throw new Failure(`the server returned status ${status} and no ranking; ${ADDRESS_REMEDY}`);
}

function tableOf(response: TopResponse, unit: Measure['unit']): string {
  const rows = response.hosts.map(({ hostId, value }, i) => [`${i + 1}`, hostId, formatRanked(value, unit)]);
  return table([['rank', 'host', response.function], ...rows]);
}

/** The table rounds its values. `--json` has the exact ones. */
export function formatRanked(value: number, unit: Measure['unit']): string {
  switch (unit) {
    case 'percent':
      return `${(100 * value).toFixed(1)} %`;
    case 'bytes-per-second':
      return `${formatBytes(value)}/s`;
    case 'seconds': {
      const [name, seconds] = TIME_UNITS.find(([, each]) => value >= each) ?? ['s', 1];
      return `${(value / seconds).toFixed(1)} ${name}`;
    }
    case 'number': {
      const isLarge = Math.abs(value) >= 10 ** SIGNIFICANT_DIGITS;
      return String(isLarge ? Math.round(value) : Number(value.toPrecision(SIGNIFICANT_DIGITS)));
    }
  }
}
