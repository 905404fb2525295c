/** Reads and formats the heaviest senders, hosts and queries of a cluster. */
import type { BrokerResponses } from '@ringwatch/contracts/internal/http';
import { asLines, type BrokerApi } from '@ringwatch/operator-client';
import { table } from './cluster-view.ts';

type Ranking = BrokerResponses['getLoad'];

const SUMMARY_ROWS = 3;
const SUMMARY_TEXT_LENGTH = 60;
const MORE = 'ringwatch status --load lists more, with whole query texts';
const HIDDEN = 'senders and queries are hidden: they need the right operate, and read for all hosts';

/** @throws {Failure} */
export async function readLoad(api: BrokerApi): Promise<Ranking> {
  return (await api.request('GET', 'load')) as Ranking;
}

export function formatLoad(ranking: Ranking): string {
  return formatRows(ranking, Infinity, Infinity);
}

/** The first rows, for `ringwatch status`. */
export function formatLoadSummary(ranking: Ranking): string {
  return `${formatRows(ranking, SUMMARY_ROWS, SUMMARY_TEXT_LENGTH)}${MORE}\n`;
}

function formatRows(ranking: Ranking, rowsMax: number, textLengthMax: number): string {
  const { windowMs, samplesPerSecond, series, showsClients, warnings } = ranking;
  const window =
    windowMs < 60_000 ? `${Math.round(windowMs / 1_000)} s` : `${Math.ceil(windowMs / 60_000)} min`;
  const totals = `${formatAmount(samplesPerSecond)} samples/s, ${formatAmount(series)} series`;
  const notes = [...warnings.map((warning) => `incomplete: ${warning}`), ...(showsClients ? [] : [HIDDEN])];
  const tables = [senderRows(ranking), hostRows(ranking), queryRows(ranking, textLengthMax)]
    .filter((rows) => rows.length > 1)
    .map((rows) => table(rows.slice(0, 1 + rowsMax)));
  return [asLines([`load in the last ${window}: ${totals}`, ...notes]), ...tables].join('\n');
}

function senderRows({ senders }: Ranking): string[][] {
  const rows = senders.map(({ name, protocol, samplesPerSecond, requestsPerSecond, heaviestHost }) => [
    name,
    protocol,
    formatAmount(samplesPerSecond),
    formatAmount(requestsPerSecond),
    heaviestHost || '-',
  ]);
  return [['sender', 'protocol', 'samples/s', 'requests/s', 'heaviest host'], ...rows];
}

function hostRows({ hosts, showsClients }: Ranking): string[][] {
  const rows = hosts.map(({ hostId, series, samplesPerSecond, sender, protocol }) => [
    hostId,
    formatAmount(series),
    formatAmount(samplesPerSecond),
    sender === '' ? '' : `${sender} by ${protocol}`,
  ]);
  return [['host', 'series', 'samples/s', showsClients ? 'sender' : ''], ...rows];
}

function queryRows({ queries }: Ranking, textLengthMax: number): string[][] {
  const rows = queries.map(({ client, kind, text, runs, failures, durationMs, samples }) => {
    const line = kind.startsWith('query') || kind === 'rule' ? text : `${kind} ${text}`;
    return [
      client,
      `${formatAmount(durationMs / 1_000)} s`,
      failures === 0 ? formatAmount(runs) : `${formatAmount(runs)} (${formatAmount(failures)} failed)`,
      formatAmount(samples),
      line.length > textLengthMax ? `${line.slice(0, textLengthMax)}…` : line,
    ];
  });
  return [['client', 'total time', 'runs', 'samples', 'query'], ...rows];
}

function formatAmount(amount: number): string {
  const digits = amount < 10 ? { maximumSignificantDigits: 2 } : { maximumFractionDigits: 0 };
  return amount.toLocaleString('en', digits);
}
