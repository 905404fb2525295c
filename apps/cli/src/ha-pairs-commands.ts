/** `ringwatch ha-pairs`: lists Prometheus HA pairs, and fails them over. */
import type { BrokerResponses } from '@ringwatch/contracts/internal/http';
import { asLines } from '@ringwatch/operator-client';
import type { Command } from 'commander';
import { table } from './cluster-view.ts';
import type { CommandContext } from './command-context.ts';
import { withListing } from './listing-command.ts';

type Listing = BrokerResponses['listHaPairs'];

const HEADER = ['PAIR', 'REPLICA', 'ROLE', 'LAST REQUEST', 'NEWEST SAMPLE', 'LAST UP', 'PROBLEM'];

export function addHaPairsCommands(program: Command, { api, print }: CommandContext): void {
  const pairs = program
    .command('ha-pairs')
    .description('list Prometheus HA pairs, with the freshness of their replicas');
  withListing(pairs, async () => {
    const listing = (await api().request('GET', 'ha-pairs')) as Listing;
    print(listing, formatPairs(listing));
  });

  pairs
    .command('failover <pair> <replica>')
    .description('elect a replica, which stays elected until it falls silent')
    .action(async (pair: string, replica: string) => {
      const query = new URLSearchParams({ pair, replica });
      await api().request('POST', `ha-pairs/failover?${query.toString()}`);
      print({ pair, replica }, asLines([`replica ${replica} of ${pair} is elected`]));
    });
}

function formatPairs({ settings, pairs }: Listing): string {
  if (settings === undefined) return 'deduplication is off; set haPairs in brokers/settings\n';
  if (pairs.length === 0) return 'no HA pairs\n';
  const rows = pairs.flatMap(({ name: pair, elected, replicas, problem = '' }) => {
    const names = new Set([elected, ...replicas.map(({ name }) => name)]);
    return Array.from(names, (name) => {
      const status = replicas.find((replica) => replica.name === name);
      const ages = [status?.seenMs, status?.newestMs, status?.upMs].map(formatAge);
      const cells = name === elected ? ['elected', ...ages, problem] : ['standby', ...ages, ''];
      return [pair, name, ...cells];
    });
  });
  return table([HEADER, ...rows]);
}

function formatAge(timeMs = 0): string {
  if (timeMs === 0) return '-';
  const seconds = Math.round((Date.now() - timeMs) / 1_000);
  return seconds < 0 ? `${-seconds} s ahead` : `${seconds} s ago`;
}
