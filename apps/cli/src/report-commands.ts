import process from 'node:process';
import { toFault } from '@ringwatch/kernel';
import { Option, type Command } from 'commander';
import { EXIT, Failure, type BrokerApi } from './broker-api.ts';
import type { ReadOptions } from './report-files/text-file.ts';
import type { ExportOptions } from './report-transfer.ts';
import type { Imported } from './store-import.ts';

export interface Surroundings {
  readonly api: () => BrokerApi;
  /** Prints an answer, as JSON or as text. */
  readonly print: (answer: object, text: string) => void;
}

interface SendOptions {
  readonly format?: string;
  readonly rate?: string;
}

/** Adds what `store` does by way of the brokers: `export` and `import`. */
export function addReportCommands(store: Command, { api, print }: Surroundings): void {
  const printImported = (imported: Imported): void => {
    print(imported, importedText(imported));
    if (imported.refused > 0) process.exitCode = EXIT.failed;
  };

  store
    .command('export <file>')
    .description('writes reports of the brokers to a file, or to standard output: -')
    .option('--from <time>', 'Unix seconds, or ISO 8601; default: the oldest report')
    .option('--to <time>', 'only what is dated before it; default: the newest')
    .option('--hosts <glob>', 'only these', '*')
    .option('--metrics <names...>', 'only these: names of metrics, or series keys')
    .option('--format <name>', 'ndjson, csv or parquet; default: what the name of the file ends in')
    .action(async (file: string, options: ExportOptions) => {
      const { exportReports } = await import('./report-transfer.ts');
      const { hosts, reports, lacking } = await inWords(exportReports(api(), file, options));
      process.stderr.write(`${reports} reports of ${hosts} hosts\n`);
      if (lacking > 0) process.exitCode = EXIT.failed;
    });

  store
    .command('import <file>')
    .description('sends the reports of such a file to the brokers')
    .option('--format <name>', 'ndjson, csv or parquet; default: what the name of the file ends in')
    .option('--rate <reports>', 'how many a second at most')
    .option(
      '--encoding <name>',
      'encoding of a text file without a BOM, such as windows-1252; default: utf-8',
    )
    .addOption(
      new Option('--decimal-separator <char>', 'of numbers in CSV; default: inferred').choices(['.', ',']),
    )
    .action(async (file: string, { rate, ...options }: SendOptions & ReadOptions) => {
      const { importFile } = await import('./report-transfer.ts');
      printImported(await inWords(importFile(api(), file, rateOf(rate), options)));
    });
}

/** @throws {Failure} for every fault: the operator needs no stack. */
export async function inWords<R>(work: Promise<R>): Promise<R> {
  try {
    return await work;
  } catch (error) {
    throw error instanceof Failure ? error : new Failure(toFault(error).detail);
  }
}

export function rateOf(text: string | undefined): number | undefined {
  if (text === undefined || Number(text) > 0) return text === undefined ? undefined : Number(text);
  throw new Failure('--rate is a number above 0', EXIT.usage);
}

export function importedText({ accepted, duplicates, late, refused, reasons }: Imported): string {
  const counts = [
    `${accepted} reports were accepted`,
    `${duplicates} were there already`,
    `${late} came late and went to the history`,
    `${refused} were refused`,
  ];
  const lines = reasons.map(({ reason, count, detail }) => `  ${count} ${reason}: ${detail}`);
  return `${[counts.join(', '), ...lines].join('\n')}\n`;
}
