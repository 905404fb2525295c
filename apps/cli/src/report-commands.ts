import process from 'node:process';
import type { ExportOptions, Imported, ReadOptions } from '@ringwatch/backup';
import { toFault } from '@ringwatch/kernel';
import { parseIsoTime } from '@ringwatch/kernel/text';
import { EXIT, Failure, plural } from '@ringwatch/operator-client';
import { Option, type Command } from 'commander';
import type { CommandContext } from './command-context.ts';
import { withTimeRange } from './time-range.ts';

interface ExportFlags extends ExportOptions {
  readonly start?: string;
  readonly end?: string;
}

interface SendOptions {
  readonly format?: string;
  readonly rate?: string;
  readonly utcOffset?: string;
}

/** Adds `store export` and `store import`, which work through the brokers. */
export function addReportCommands(store: Command, { api, print }: CommandContext): void {
  const printImported = (imported: Imported): void => {
    print(imported, importedText(imported));
    if (imported.refused > 0) process.exitCode = EXIT.failed;
  };

  const exporting = store
    .command('export <file>')
    .description('export reports and samples to a file, or to standard output with -');
  const notes = { start: 'default: the oldest report', end: 'exclusive; default: after the newest report' };
  withTimeRange(exporting, notes, { start: 'from', end: 'to' })
    .option('--hosts <glob>', 'include only hosts that match', '*')
    .option('--metrics <names...>', 'include only these metric names or series keys')
    .option('--format <name>', 'ndjson, csv or parquet; default: from the file extension')
    .option('--no-samples', 'leave out imported series, which only ndjson can hold')
    .action(async (file: string, { start, end, ...given }: ExportFlags) => {
      const options = { ...given, from: start ?? given.from, to: end ?? given.to };
      const { exportReports } = await import('@ringwatch/backup');
      const exported = await withFailures(exportReports(api(), file, options));
      const { hosts, reports, samples, gaps } = exported;
      const series = samples === undefined ? '' : `, and ${plural(samples, 'sample')}`;
      process.stderr.write(`${plural(reports, 'report')} of ${plural(hosts, 'host')}${series}\n`);
      // With `-`, standard output carries the reports themselves.
      if (file !== '-') print({ file, ...exported }, '');
      if (gaps > 0) process.exitCode = EXIT.failed;
    });

  store
    .command('import <file>')
    .description('import reports and samples from a file')
    .option('--format <name>', 'ndjson, csv or parquet; default: from the file extension')
    .option('--rate <reports>', 'maximum reports per second')
    .option(
      '--encoding <name>',
      'encoding of a text file without a BOM, such as windows-1252; default: utf-8',
    )
    .addOption(
      new Option('--decimal-separator <char>', 'decimal separator in CSV; default: inferred').choices([
        '.',
        ',',
      ]),
    )
    .addOption(
      new Option('--date-order <order>', 'order of the day and the month in CSV, as in 03/04/2027').choices([
        'dmy',
        'mdy',
      ]),
    )
    .option('--host <id>', 'the host of a CSV file that names none; default: the label instance')
    .option('--metric <name>', 'the name of the series in CSV that have none')
    .option('--labels <columns...>', 'the columns in CSV or Parquet that identify series; default: inferred')
    .option(
      '--utc-offset <offset>',
      'offset of the times in CSV that have none, such as +02:00; default: UTC',
    )
    .action(async (file: string, { rate, utcOffset, ...given }: SendOptions & ReadOptions) => {
      const options = { ...given, utcOffsetSeconds: parseUtcOffset(utcOffset) };
      const { importFile } = await import('@ringwatch/backup');
      printImported(await withFailures(importFile(api(), file, rateOf(rate), options)));
    });
}

/** Converts every error to a {@link Failure}, so that the user sees no stack trace. */
export async function withFailures<R>(work: Promise<R>): Promise<R> {
  try {
    return await work;
  } catch (error) {
    throw error instanceof Failure ? error : new Failure(toFault(error).detail);
  }
}

function parseUtcOffset(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const epoch = parseIsoTime(`1970-01-01T00:00${text}`);
  if (epoch !== undefined && /^[+-]/.test(text)) return -epoch.seconds;
  throw new Failure(`--utc-offset must be an offset such as +02:00 or -05:00, got "${text}"`, EXIT.usage);
}

export function rateOf(text: string | undefined): number | undefined {
  if (text === undefined || Number(text) > 0) return text === undefined ? undefined : Number(text);
  throw new Failure(`--rate must be a positive number, got "${text}"`, EXIT.usage);
}

export function importedText({ accepted, duplicates, late, samples, refused, reasons }: Imported): string {
  const counts = [
    `${plural(accepted, 'report')} accepted`,
    plural(duplicates, 'duplicate'),
    `${late} late and stored as history`,
    ...(samples === undefined ? [] : [`${plural(samples, 'sample')} accepted`]),
    `${refused} refused`,
  ];
  const lines = reasons.map(({ reason, count, detail }) => `  ${count} ${reason}: ${detail}`);
  return `${[counts.join(', '), ...lines].join('\n')}\n`;
}
