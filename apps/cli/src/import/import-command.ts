import { asLines, EXIT, plural, unixSeconds } from '@ringwatch/operator-client';
import type { Command } from 'commander';
import type { CommandContext } from '../command-context.ts';
import { appendTo } from '../query/gateway-flag.ts';
import { withTimeRange } from '../time-range.ts';
import type { Imported, ImportFlags } from './import-prometheus.ts';

interface Flags extends Partial<ImportFlags> {
  readonly start?: string;
  readonly end?: string;
}

const RANGE_NOTES = {
  start: 'default: 400 days ago',
  end: 'default: when its HA pair began to write, or ringwatch to scrape a prometheus.yml, or now',
};

export function addImportCommand(program: Command, { api, print }: CommandContext): void {
  const prometheus = program
    .command('import')
    .description('copy the history of another system')
    .command('prometheus <url>')
    .description('copy the samples of a running Prometheus; repeat the command to resume it');
  withTimeRange(prometheus, RANGE_NOTES, { start: 'since', end: 'until' })
    .option('--match <selector>', 'copy only the matching series')
    .option('--keep-label <name>', 'add this external label to the series; repeatable', appendTo)
    .option('--keep-bounds', 'keep the spelling of le and quantile, instead of that of the live series')
    .option('--rate <samples>', 'maximum samples per second')
    .option('--source-token-file <file>', 'file with a bearer token for Prometheus')
    .action(async (url: string, { start, end, ...given }: Flags) => {
      // Only the former flags accept an age without `now-`.
      for (const time of [start, end]) if (time !== undefined) unixSeconds(time);
      const flags = { ...given, since: start ?? given.since ?? '400d', until: end ?? given.until };
      const { importPrometheus } = await import('./import-prometheus.ts');
      const imported = await importPrometheus(api(), url, flags);
      print(imported, textOf(imported));
      if (imported.refused > 0) process.exitCode = EXIT.failed;
    });
}

function textOf({ since, until, written, rolledUp, refused, nativeHistograms }: Imported): string {
  const lines = [`imported ${since} to ${until}`, `${plural(written, 'sample')} stored`];
  if (written + rolledUp + refused + nativeHistograms.length === 0)
    lines.push('the source has no such samples; check --match and --start');
  if (rolledUp > 0) lines.push(`${plural(rolledUp, 'sample')} stored as hourly rollups`);
  if (refused > 0)
    lines.push(`${plural(refused, 'sample')} refused; correct the cause and repeat the command`);
  if (nativeHistograms.length > 0)
    lines.push(
      `native histograms skipped beyond the retention: ${nativeHistograms.join(', ')}`,
      'they have no rollups; to keep them, raise historyRetentionMs and repeat the command',
    );
  return asLines(lines);
}
