/** `ringwatch watch`: prints new reports or samples from the live feed of a gateway, one JSON line each. */
import { once } from 'node:events';
import { Fault } from '@ringwatch/kernel';
import { LiveClient, type ConnectionState } from '@ringwatch/live-client';
import { EXIT, Failure, tableCell, type GlobalFlags } from '@ringwatch/operator-client';
import { InvalidArgumentError, Option, type Command } from 'commander';
import type { CommandContext } from '../command-context.ts';
import { appendTo, gatewayFailure, gatewayOf } from './gateway-flag.ts';
import { filtersOf, ReportLines, type FilterFlags } from './watch-lines.ts';

interface Flags extends GlobalFlags, FilterFlags {
  readonly gateway?: readonly string[];
  readonly everyMs?: number;
  readonly count?: number;
  readonly samples?: boolean;
}

/** After a signal, a reader of standard output gets this long to consume the remaining lines. */
const FLUSH_MS = 1_000;

export function addWatchCommand(program: Command, { api }: CommandContext): void {
  const gateways =
    'a gateway; repeatable, for failover; default: port 7301 on the host of the first --broker';
  program
    .command('watch')
    .description('print the latest report of each host and then every new report, one JSON line each')
    .addOption(new Option('--gateway <url>', gateways).env('RINGWATCH_GATEWAY').argParser(appendTo))
    .option('--host <pattern>', 'only this host; * matches any text; repeatable', appendTo)
    .option('--label <name=value>', 'only hosts with this label; repeatable', appendTo)
    .option('--metric <pattern>', 'only this metric or series key; * matches any text; repeatable', appendTo)
    .option('--every-ms <ms>', 'print only the latest report of each host per period', positiveInteger)
    .addOption(
      new Option('--samples', 'print the new samples of imported series instead of reports').conflicts(
        'everyMs',
      ),
    )
    .option('--count <reports>', 'exit after this many reports or samples', positiveInteger)
    .action(async (_flags: unknown, command: Command) => {
      const flags = command.optsWithGlobals<Flags>();
      const addresses = flags.gateway?.flatMap((list) => list.split(',')) ?? [undefined];
      const gateways = await Promise.all(addresses.map((gateway) => gatewayOf({ ...flags, gateway }, api)));
      const endpoints = gateways.map(({ endpoint }) => endpoint);
      const client = new LiveClient({
        gateways: endpoints.map(({ url }) => url),
        token: endpoints[0]?.token,
        tls: endpoints.find(({ tls }) => tls !== undefined)?.tls,
      });
      await watch(client, endpoints.length, flags).finally(() => client.close());
    });
}

function positiveInteger(text: string): number {
  if (!/^[1-9]\d{0,14}$/.test(text)) throw new InvalidArgumentError('Expected a positive integer.');
  return Number(text);
}

function warn(message: string): void {
  process.stderr.write(`warning: ${tableCell(message)}\n`);
}

async function watch(client: LiveClient, gatewayCount: number, flags: Flags): Promise<void> {
  const stop = new AbortController();
  const { signal } = stop;
  for (const name of ['SIGINT', 'SIGTERM']) {
    process.once(name, () => {
      stop.abort();
      setTimeout(() => process.exit(), FLUSH_MS).unref();
    });
  }
  process.stdout.on('error', (error: NodeJS.ErrnoException) =>
    stop.abort(error.code === 'EPIPE' ? undefined : new Failure(`cannot write the output: ${error.message}`)),
  );
  process.stderr.on('error', () => undefined); // Warnings have no other destination.
  client.onState(connectionReporter(gatewayCount, flags, (failure) => stop.abort(failure)));
  try {
    await print(readLines(client, flags, signal), flags, signal);
  } catch (error) {
    if (error instanceof Fault && error.code === 'unauthenticated') throw gatewayFailure(401, error.detail);
    if (!signal.aborted) throw error;
  }
  if (signal.reason instanceof Failure) throw signal.reason;
}

/** Subscribes, and yields the lines of each event. */
async function* readLines(client: LiveClient, flags: Flags, signal: AbortSignal): AsyncGenerator<string[]> {
  const filters = filtersOf(flags);
  if (flags.samples === true) {
    const { formatSampleEvent } = await import('./watch-samples.ts');
    for await (const event of client.subscribeSamples(filters, { signal }))
      yield formatSampleEvent(event, warn);
    return;
  }
  const format = new ReportLines(warn, flags.metric !== undefined);
  for await (const event of client.subscribe(filters, { signal, everyMs: flags.everyMs }))
    yield format.of(event);
}

async function print(pages: AsyncIterable<string[]>, flags: Flags, signal: AbortSignal): Promise<void> {
  let remaining = flags.count ?? Infinity;
  for await (const page of pages) {
    const lines = page.slice(0, remaining);
    if (lines.length === 0) continue;
    if (!process.stdout.write(lines.join(''))) await once(process.stdout, 'drain', { signal });
    remaining -= lines.length;
    if (remaining === 0) return;
  }
}

/** Reports each outage once. Calls `fail` if no gateway can be reached at the start. */
function connectionReporter(
  gatewayCount: number,
  { samples }: Flags,
  fail: (failure: Failure) => void,
): (state: ConnectionState) => void {
  let latest: ConnectionState | undefined;
  let untried = gatewayCount;
  return (state) => {
    const previous = latest;
    latest = state;
    const { disconnect, transport, gateway, source } = state;
    if (disconnect !== undefined && disconnect !== previous?.disconnect) {
      if (--untried === 0)
        fail(new Failure(`${disconnect.detail}; set the gateway's address with --gateway`, EXIT.unavailable));
      else if (previous?.disconnect === undefined) warn(`${disconnect.detail}; reconnecting`);
    }
    if (transport !== undefined && previous?.transport === undefined) {
      untried = Infinity;
      if (previous?.disconnect !== undefined) process.stderr.write(`connected to ${gateway}\n`);
    }
    const missing = source?.missing.join('; ') ?? '';
    if (samples !== true && missing !== '' && missing !== previous?.source?.missing.join('; '))
      warn(`reports are delayed: ${missing}`);
  };
}
