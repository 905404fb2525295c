/** `ringwatch changes`: ranks series through a gateway's `/api/v1/changes`, which validates the flags. */
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { formatSeriesKey } from '@ringwatch/metrics';
import { EXIT, Failure, tableCell } from '@ringwatch/operator-client';
import type { Command } from 'commander';
import { table } from '../cluster-view.ts';
import type { CommandContext } from '../command-context.ts';
import { withTimeRange } from '../time-range.ts';
import { appendTo, gatewayOf, gatewayOption, requestGateway, type GatewayFlags } from './gateway-flag.ts';

const PARAMETERS = ['k', 'start', 'end', 'baseline'] as const;
const SIGNIFICANT_DIGITS = 5;

interface Flags extends GatewayFlags, Partial<Record<(typeof PARAMETERS)[number], string>> {
  readonly match?: readonly string[];
  readonly json?: boolean;
}

type Changes = GatewayResponses['rankChanges'];

export function addChangesCommand(program: Command, { api }: CommandContext): void {
  const changes = program
    .command('changes [host]')
    .description('list the series of a host or selector that departed most from the preceding period')
    .addOption(gatewayOption())
    .option(
      '--match <selector>',
      'only the series of this PromQL selector or expression; repeatable',
      appendTo,
    )
    .option('-k, --k <count>', 'the number of series, from 1 to 100; default: 10');
  withTimeRange(changes, { start: 'default: 15 minutes before --end', end: 'default: now' })
    .option('--baseline <seconds>', 'the length of the preceding period; default: four ranges, at least 600')
    .action(async (host: string | undefined, _flags: unknown, command: Command) => {
      const flags = command.optsWithGlobals<Flags>();
      const path = `changes?${formatParameters(host, flags)}`;
      const response = await requestGateway<Changes>(await gatewayOf(flags, api), 'GET', path);
      for (const gap of response.missing)
        process.stderr.write(`warning: partial response: ${tableCell(gap)}\n`);
      for (const warning of response.warnings ?? []) process.stderr.write(`warning: ${tableCell(warning)}\n`);
      if (flags.json === true) process.stdout.write(`${JSON.stringify(response, undefined, 2)}\n`);
      else process.stdout.write(formatChanges(response));
    });
}

function formatParameters(host: string | undefined, flags: Flags): string {
  if (host === undefined && flags.match === undefined)
    throw new Failure('give a host, as in "ringwatch changes web-1", or --match', EXIT.usage);
  const parameters = new URLSearchParams(host === undefined ? {} : { host });
  for (const name of PARAMETERS) if (flags[name] !== undefined) parameters.set(name, flags[name]);
  for (const selector of flags.match ?? []) parameters.append('match', selector);
  return parameters.toString();
}

function formatChanges({ series, compared }: Changes): string {
  if (series.length === 0) return `no change in ${compared} compared series\n`;
  const rows = series.map(({ score, kind, before, during, isRate, labels }) => {
    const { __name__: name = '', ...others } = labels;
    const values = [before, during].map((value) => formatValue(value, isRate));
    return [score.toFixed(1), kind, ...values, formatSeriesKey(name, others)];
  });
  return table([['score', 'change', 'before', 'during', 'series'], ...rows]);
}

function formatValue(value: number | undefined, isRate: boolean): string {
  if (value === undefined) return '-';
  return `${Number(value.toPrecision(SIGNIFICANT_DIGITS))}${isRate ? '/s' : ''}`;
}
