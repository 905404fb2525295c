/** `ringwatch losses`: lists and accepts permanent losses of history. */
import type { BrokerResponses } from '@ringwatch/contracts/internal/http';
import { Option, type Command } from 'commander';
import { table } from './cluster-view.ts';
import type { CommandContext } from './command-context.ts';
import { withListing } from './listing-command.ts';

type Losses = BrokerResponses['listLosses'];

const CAUSES: readonly Losses['losses'][number]['cause'][] = ['lost', 'corrupt', 'stranded'];
const HINT = 'If the data will not return, run: ringwatch losses accept\n';

export function addLossesCommands(program: Command, { api, print }: CommandContext): void {
  const losses = program.command('losses').description('list lost, corrupt and stranded history');
  withListing(losses, async () => {
    const response = (await api().request('GET', 'cluster/losses')) as Losses;
    const hint = response.losses.every(({ isAccepted }) => isAccepted) ? '' : HINT;
    print(response, formatLosses(response, 'no losses of stored history') + hint);
  });

  losses
    .command('accept')
    .description('accept the current losses as permanent, so that alerts resolve again')
    .addOption(new Option('--cause <cause>', 'accept only the losses of this cause').choices(CAUSES))
    .action(async ({ cause }: { readonly cause?: string }) => {
      const query = cause === undefined ? '' : `?cause=${cause}`;
      const response = (await api().request('POST', `cluster/losses/accept${query}`)) as Losses;
      print(response, formatLosses(response, 'no losses to accept'));
    });
}

function formatLosses({ losses }: Losses, emptyText: string): string {
  if (losses.length === 0) return `${emptyText}\n`;
  const rows = losses.map(({ cause, storage, until, isAccepted, detail }) => [
    cause,
    storage,
    new Date(until * 1_000).toISOString(),
    isAccepted ? 'yes' : 'no',
    detail,
  ]);
  return table([['CAUSE', 'STORAGE', 'UNTIL', 'ACCEPTED', 'DETAIL'], ...rows]);
}
