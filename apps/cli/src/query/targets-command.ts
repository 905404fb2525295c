/** `ringwatch targets`: lists the scrape targets of all agents through a gateway. */
import type { Labels } from '@ringwatch/metrics';
import { asLines, Failure, tableCell, type BrokerApi } from '@ringwatch/operator-client';
import type { TargetList } from '@ringwatch/scrape';
import { Option, type Command } from 'commander';
import { table } from '../cluster-view.ts';
import type { CommandContext } from '../command-context.ts';
import { withListing } from '../listing-command.ts';
import {
  gatewayFailure,
  gatewayOf,
  gatewayOption,
  RESPONSE_MS_MAX,
  throwUnreachable,
  ADDRESS_REMEDY,
  type GatewayFlags,
} from './gateway-flag.ts';

interface TargetsFlags extends GatewayFlags {
  readonly job?: string;
  readonly state?: string;
  readonly labels?: boolean;
}

type Targets = TargetList['data'];
type ActiveTarget = Targets['activeTargets'][number];

const STATES = ['down', 'unknown', 'up'];

export function addTargetsCommand(program: Command, { api, print }: CommandContext): void {
  const targets = program
    .command('targets')
    .description('list the scrape targets of all agents, failing targets first')
    .addOption(gatewayOption())
    .option('--job <name>', 'only the targets of this job')
    .addOption(new Option('--state <state>', 'only targets in this state').choices([...STATES, 'dropped']))
    .option('--labels', 'show the labels before and after relabelling');
  withListing(targets, async (command) => {
    const flags = command.optsWithGlobals<TargetsFlags>();
    const { data, warnings = [] } = await readTargets(await gatewayOf(flags, api), flags);
    for (const warning of warnings) process.stderr.write(`warning: ${tableCell(warning)}\n`);
    const activeTargets = data.activeTargets
      .filter(({ health }) => health === (flags.state ?? health))
      .sort(
        (a, b) =>
          STATES.indexOf(a.health) - STATES.indexOf(b.health) || a.scrapePool.localeCompare(b.scrapePool),
      );
    const shown = { ...data, activeTargets };
    print({ ...shown, warnings }, textOf(shown, flags) + summaryOf(data));
  });
}

async function readTargets(gateway: BrokerApi, { job = '', state }: TargetsFlags): Promise<TargetList> {
  const query = new URLSearchParams({ scrapePool: job, state: state === 'dropped' ? 'any' : 'active' });
  const path = `/prometheus/api/v1/targets?${query.toString()}`;
  const { status, body } = await gateway.get(path, RESPONSE_MS_MAX).catch(throwUnreachable);
  const { data, error } = (body ?? {}) as Partial<TargetList> & { readonly error?: string };
  if (status !== 404 && error !== undefined) throw gatewayFailure(status, error);
  if (data === undefined)
    throw new Failure(`the server returned status ${status} and no targets; ${ADDRESS_REMEDY}`);
  return body as TargetList;
}

function textOf({ activeTargets, droppedTargets }: Targets, { labels }: TargetsFlags): string {
  const dropped = droppedTargets.flatMap(({ scrapePool, agent, discoveredLabels }) => [
    ['dropped', scrapePool, agent].join('  '),
    `  before: ${labelsText(discoveredLabels)}`,
  ]);
  if (activeTargets.length === 0) return asLines(dropped);
  if (labels !== true)
    return table([
      ['state', 'job', 'endpoint', 'agent', 'scraped', 'duration', 'error'],
      ...activeTargets.map(cellsOf),
    ]);
  return asLines(
    activeTargets.flatMap((target) => [
      cellsOf(target).join('  ').trimEnd(),
      `  before: ${labelsText(target.discoveredLabels)}`,
      `  after:  ${labelsText(target.labels)}`,
    ]),
  );
}

function cellsOf({
  health,
  scrapePool,
  scrapeUrl,
  agent,
  lastScrape,
  lastScrapeDuration,
  lastError,
}: ActiveTarget): string[] {
  const ageSeconds = Math.max(0, Math.round((Date.now() - Date.parse(lastScrape)) / 1_000));
  const timing =
    health === 'unknown'
      ? ['-', '-']
      : [`${ageSeconds} s ago`, `${Math.round(lastScrapeDuration * 1_000)} ms`];
  return [health, scrapePool, scrapeUrl, agent, ...timing, lastError];
}

function labelsText(labels: Labels): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
    .sort()
    .join(' ');
}

function summaryOf({ activeTargets, droppedTargetCounts }: Targets): string {
  const counts = STATES.map(
    (state) => `${activeTargets.filter(({ health }) => health === state).length} ${state}`,
  );
  const dropped = Object.values(droppedTargetCounts).reduce((sum, count) => sum + count, 0);
  return `targets: ${counts.join(', ')}, ${dropped} dropped\n`;
}
