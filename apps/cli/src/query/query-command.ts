/** `ringwatch query`: evaluates PromQL through a gateway's Prometheus API. */
import { resultCsvLines, type QueryData } from '@ringwatch/kernel/text';
import { pipeline } from 'node:stream/promises';
import { dataForOutput, Failure, type BrokerApi } from '@ringwatch/operator-client';
import { Option, type Command } from 'commander';
import type { CommandContext } from '../command-context.ts';
import { TIME_SYNTAX, withTimeRange } from '../time-range.ts';
import {
  gatewayFailure,
  gatewayOf,
  gatewayOption,
  RESPONSE_MS_MAX,
  throwUnreachable,
  ADDRESS_REMEDY,
  type GatewayFlags,
} from './gateway-flag.ts';
import { queryRequest, type QueryFlags } from './query-request.ts';
import { tableText } from './query-output.ts';

interface Flags extends QueryFlags, GatewayFlags {
  readonly format: 'table' | 'json' | 'csv';
  readonly json?: boolean;
}

interface Response<Data = QueryData> {
  readonly status: 'success' | 'error';
  readonly data: Data;
  readonly error?: string;
  readonly warnings?: readonly string[];
  readonly infos?: readonly string[];
}

export function addQueryCommand(program: Command, { api }: CommandContext): void {
  const query = program
    .command('query <expression>')
    .description('evaluate a PromQL expression, at one time or over a range')
    .addOption(gatewayOption())
    .addOption(
      new Option('--time <time>', `the evaluation time: ${TIME_SYNTAX}; default: now`).conflicts([
        'start',
        'end',
        'step',
      ]),
    );
  withTimeRange(query, { start: 'makes this a range query', end: 'default: now' })
    .option('--step <duration>', 'seconds, or a duration such as 5m; default: about 250 steps')
    .option('--timeout <duration>', 'cancel the query after this time')
    .addOption(
      new Option('--format <name>', 'the output format').choices(['table', 'json', 'csv']).default('table'),
    )
    .action(async (expression: string, _flags: unknown, command: Command) => {
      const flags = command.optsWithGlobals<Flags>();
      const { endpoint, form } = queryRequest(expression, flags, Date.now());
      const response = await sendQuery(await gatewayOf(flags, api), endpoint, form);
      for (const warning of response.warnings ?? []) process.stderr.write(`warning: ${warning}\n`);
      for (const info of response.infos ?? []) process.stderr.write(`info: ${info}\n`);
      await print(response, flags.json === true ? 'json' : flags.format);
    });
}

/** @throws {Failure} with the gateway's message. */
export async function sendQuery<Data = QueryData>(
  gateway: BrokerApi,
  endpoint: string,
  form: URLSearchParams,
): Promise<Response<Data>> {
  const { status, body } = await gateway
    .postForm(`/prometheus/api/v1/${endpoint}`, form, RESPONSE_MS_MAX)
    .catch(throwUnreachable);
  const response = body as Response<Data> | null | undefined;
  if (response?.status === 'success') return response;
  if (response?.status === 'error') throw gatewayFailure(status, String(response.error));
  throw new Failure(`the server returned status ${status} and no Prometheus response; ${ADDRESS_REMEDY}`);
}

async function print(response: Response, format: Flags['format']): Promise<void> {
  const { data } = response;
  const isEmpty = data.result.length === 0;
  if (isEmpty && format === 'table') return void process.stderr.write('the query returned no series\n');
  const output =
    format === 'csv'
      ? dataForOutput(resultCsvLines(data), process.stdout.isTTY)
      : [format === 'json' ? `${JSON.stringify(response, undefined, 2)}\n` : tableText(data)];
  await pipeline(output, process.stdout, { end: false }).catch((error: NodeJS.ErrnoException) => {
    // A reader such as `head` may exit early.
    if (error.code !== 'EPIPE') throw error;
  });
}
