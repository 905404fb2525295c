/** `ringwatch retention apply`: previews the retention in force, and applies it to stored history. */
import type { BrokerResponses } from '@ringwatch/contracts/internal/http';
import { asLines, formatBytes, plural, tableCell } from '@ringwatch/operator-client';
import type { Command } from 'commander';
import { describeDuration } from '@ringwatch/kernel';
import type { CommandContext } from './command-context.ts';
import { confirmPreview } from './confirm.ts';

type Preview = BrokerResponses['previewRetention'];
type Effect = Preview['effects'][number];

interface Flags {
  readonly yes?: boolean;
  readonly dryRun?: boolean;
}

/** A preview reads the header of every window in Redis. */
const RESPONSE_MS_MAX = 900_000;
const OUTCOMES = { deleted: 'Deleted now', shortened: 'Expires earlier', lengthened: 'Kept longer' };
const SHORTENED_NOTE =
  'History that expires earlier still gets this whole retention. ' +
  'An earlier setting, a restore, an import or a wrong clock gave it a longer one.';
const UNCHANGED = '  No change: no stored history has another retention';
const DONE = 'applied the retention; the stores follow in the background, and --dry-run shows what remains\n';

export function addRetentionCommands(program: Command, { api, print }: CommandContext): void {
  program
    .command('retention')
    .description('apply a changed retention to stored history')
    .command('apply')
    .description('give stored history the retention now in force, after a preview and a confirmation')
    .option('-y, --yes', 'apply without confirmation')
    .option('--dry-run', 'print the preview and change nothing')
    .action(async ({ dryRun = false, yes = false }: Flags) => {
      const broker = api();
      const preview = (await broker.request(
        'GET',
        'retention/preview',
        undefined,
        RESPONSE_MS_MAX,
      )) as Preview;
      const text = describePreview(preview);
      if (dryRun) return print({ dryRun, applied: false, ...preview }, text);
      if (!yes) await confirmPreview('applying a retention', text, 'Apply this retention to stored history?');
      await broker.request('POST', `retention/apply?digest=${preview.digest}`, undefined, RESPONSE_MS_MAX);
      print({ dryRun, applied: true, ...preview }, yes ? text + DONE : DONE);
    });
}

function describePreview({ rules, effects, usesDefault, hasRawReports }: Preview): string {
  const lines = rules.flatMap(({ hosts, historyMs, rawMs }, position) => {
    const others = position === 0 ? 'All hosts' : 'Other hosts';
    const subject = position === rules.length - 1 ? others : `Hosts ${tableCell(hosts)}`;
    const raw = hasRawReports ? `, raw reports ${describeDuration(rawMs)}` : '';
    const own = effects.filter(({ rule }) => rule === position).map(describeEffect);
    return [`${subject}: ${describeDuration(historyMs)}${raw}`, ...(own.length > 0 ? own : [UNCHANGED])];
  });
  if (effects.some(({ outcome }) => outcome === 'shortened')) lines.push(SHORTENED_NOTE);
  if (usesDefault) lines.push('brokers/settings has no historyRetentionMs, so its default applies.');
  return asLines([
    ...lines,
    'Hourly rollups stay for rollupRetentionMs, by default 400 days. Expired history does not return.',
  ]);
}

function describeEffect({ outcome, data, hosts, startMs, endMs, bytes }: Effect): string {
  const amount = data === 'raw-reports' ? 'raw reports' : `about ${formatBytes(bytes)}`;
  const subject = data === 'rollups' ? 'hourly rollups' : plural(hosts, 'host');
  const range = `from ${new Date(startMs).toISOString()} until ${new Date(endMs).toISOString()}`;
  return `  ${OUTCOMES[outcome]}: ${amount} of ${subject}, ${range}`;
}
