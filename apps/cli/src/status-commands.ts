/** The commands that show the state of a cluster and change nothing. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Cluster } from '@ringwatch/contracts';
import {
  describeBackends,
  describeFormation,
  formatHolds,
  listFindings,
  listProblems,
  type Finding,
  type Severity,
} from '@ringwatch/health';
import { asLines, EXIT, plural, tableCell, type BrokerApi, type Status } from '@ringwatch/operator-client';
import type { Command } from 'commander';
import { formatBackups } from './backup-ages.ts';
import { memberRows, movesText, partitionRows, table } from './cluster-view.ts';
import type { CommandContext } from './command-context.ts';
import { findZoneOrMember } from './find-member.ts';
import { findFirstLimit, formatFirstLimit } from './first-limit.ts';
import { printWarnings } from './confirm.ts';
import { collectEvidence, readViews, type EvidenceFlags } from './health-evidence.ts';
import { withListing } from './listing-command.ts';
import { formatLoad, formatLoadSummary, readLoad } from './load-ranking.ts';

const DAY_MS = 86_400_000;
const WATCH_EVERY_MS = 1_000;
/** Moves a terminal's cursor home and clears the screen. */
const CLEAR = Buffer.from('\u001B[H\u001B[J');

interface Findings {
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
  /** The text of an alert has no remedy. */
  readonly hasAlertWarnings: boolean;
}

interface StatusFlags extends EvidenceFlags {
  readonly watch?: boolean;
  readonly load?: boolean;
}

interface HealthFlags extends EvidenceFlags {
  readonly without?: string;
  readonly strict?: boolean;
}

interface Description {
  readonly response: object;
  readonly text: string;
  readonly notices?: readonly string[];
}

export function addStatusCommands(program: Command, context: CommandContext): void {
  addListingCommands(program, context);
  addDiagnosticCommands(program, context);
}

function addListingCommands(program: Command, { api, print }: CommandContext): void {
  const statusCommand = program
    .command('status')
    .description(
      'show the brokers and back ends, the heaviest senders, hosts and queries, backups and problems',
    )
    .option('--watch', 'refresh every second')
    .option('--load', 'show only the senders, hosts and queries, with 20 rows each');
  withProcessOptions(statusCommand).action(async () => {
    const flags = statusCommand.optsWithGlobals<StatusFlags>();
    const { watch = false, load = false } = flags;
    for (;;) {
      const {
        response,
        text,
        notices = [],
      } = await (load ? describeLoad(api()) : describeStatus(api(), flags));
      if (watch && program.opts()['json'] !== true) process.stdout.write(CLEAR);
      print(response, text);
      printWarnings(notices);
      if (!watch) return;
      await delay(WATCH_EVERY_MS);
    }
  });

  const membersCommand = program
    .command('members')
    .description('list the brokers with their state, share, version and load, and the moves');
  withListing(membersCommand, async () => {
    const cluster = await api().cluster(true);
    const members = await Promise.all(
      cluster.members.map(async (member) => ({
        ...member,
        ...(await api().at(member.addresses['http']).identity()),
      })),
    );
    const builds = new Map(members.map(({ id, build }) => [id, build]));
    const listing = table(memberRows(cluster, Date.now(), builds)) + movesText(cluster);
    const formation = describeFormation(cluster);
    print({ ...cluster, members }, formation === undefined ? listing : `${listing}\n${asLines([formation])}`);
  });

  const partitions = program
    .command('partitions')
    .description('list the leader, voters and pending moves of each partition');
  withListing(partitions, async () => {
    const cluster = await api().cluster();
    print(cluster, table(partitionRows(cluster)));
  });
}

function addDiagnosticCommands(program: Command, { api, print }: CommandContext): void {
  const health = program
    .command('health')
    .description(`list problems, including built-in alerts, and exit with ${EXIT.failed} if there are any`)
    .option('--without <broker|zone>', 'check whether this broker or zone can be stopped safely')
    .option('--strict', 'count warnings as problems');
  withProcessOptions(health).action(async () => {
    const flags = health.optsWithGlobals<HealthFlags>();
    const cluster = await api().cluster(true);
    const findings =
      flags.without === undefined
        ? sortFindings(listFindings(await collectEvidence(api(), flags, cluster, await api().status())))
        : await checkStop(api(), cluster, flags.without);
    const { warnings } = findings;
    const problems = flags.strict === true ? [...findings.problems, ...warnings] : findings.problems;
    const healthy = problems.length === 0;
    print({ healthy, problems, warnings }, formatFindings(findings));
    if (findings.hasAlertWarnings && process.stderr.isTTY)
      process.stderr.write("The dashboard's Alerts page shows the remedy for each warning.\n");
    if (!healthy) process.exitCode = EXIT.failed;
  });

  program
    .command('debug')
    .description('print the status, readiness and metrics of all brokers as JSON, without URL passwords')
    .action(async () => {
      const cluster = await api().cluster();
      const reports = cluster.members.map(async ({ id, addresses }) => {
        return [id, await api().at(addresses['http']).report()] as const;
      });
      const brokers = Object.fromEntries(await Promise.all(reports));
      process.stdout.write(`${JSON.stringify({ cluster, brokers }, undefined, 2)}\n`);
    });
}

/** `--gateway` has no variable: scripts set RINGWATCH_GATEWAY for queries, which must not add a check. */
function withProcessOptions(command: Command): Command {
  return command
    .option('--gateway <url>', 'also check these gateways, separated by commas')
    .option('--config-sync <address>', 'host:port of config-sync; default: as reported by the broker');
}

async function describeStatus(api: BrokerApi, flags: EvidenceFlags): Promise<Description> {
  const cluster = await api.cluster(true);
  const status = await api.status();
  const [evidence, ranking] = await Promise.all([
    collectEvidence(api, flags, cluster, status),
    readLoad(api).catch((error: Error) => error),
  ]);
  const { brokers } = evidence;
  const found = listFindings(evidence);
  const findings = sortFindings(found);
  const { problems, warnings } = findings;
  const firstLimit = findFirstLimit(brokers);
  const listing = table(memberRows(cluster, Date.now())) + movesText(cluster);
  const isRanked = !(ranking instanceof Error);
  const load = isRanked ? formatLoadSummary(ranking) : asLines([ranking.message]);
  const backends = describeBackends(brokers);
  const holds = formatHolds(brokers.map(({ name, clock }) => ({ broker: tableCell(name), clock })));
  const storage = formatRetention(status) + formatFirstLimit(firstLimit) + formatBackups(cluster) + holds;
  const details = asLines(backends) + storage + formatStoreSwitch(status);
  return {
    response: { ...cluster, ...(isRanked && { ranking }), firstLimit, backends, problems, warnings },
    text: `${listing}\n${load}\n${details}${formatFindings(findings)}`,
    notices: selectLines(found, 'notice'),
  };
}

async function describeLoad(api: BrokerApi): Promise<Description> {
  const ranking = await readLoad(api);
  return { response: ranking, text: formatLoad(ranking) };
}

/** Readiness checks and alerts do not affect whether a broker can be stopped. */
async function checkStop(api: BrokerApi, first: Cluster, brokerOrZone: string): Promise<Findings> {
  const stopped = findZoneOrMember(first, brokerOrZone);
  const { cluster, brokenLinks } = await readViews(api, first);
  const problems = listProblems(cluster, stopped, brokenLinks).map((problem) => tableCell(problem));
  return { problems, warnings: [], hasAlertWarnings: false };
}

function sortFindings(findings: readonly Finding[]): Findings {
  return {
    problems: selectLines(findings, 'problem'),
    warnings: selectLines(findings, 'warning'),
    hasAlertWarnings: findings.some(({ severity, isAlert }) => isAlert && severity === 'warning'),
  };
}

function selectLines(findings: readonly Finding[], wanted: Severity): string[] {
  return findings.filter(({ severity }) => severity === wanted).map(({ text }) => tableCell(text));
}

function formatRetention({ settings, effectiveRetentionMs = Infinity }: Status): string {
  const formatDays = (durationMs: number): string =>
    plural(Number((durationMs / DAY_MS).toPrecision(3)), 'day');
  const configured = formatDays(settings.historyRetentionMs);
  if (effectiveRetentionMs >= settings.historyRetentionMs) return `retention: ${configured}\n`;
  const fitting = formatDays(effectiveRetentionMs);
  return `retention: about ${fitting} of ${configured} fit the disk or --store-bytes-max\n`;
}

function formatStoreSwitch({ storeSwitch }: Status): string {
  return storeSwitch === undefined ? '' : `store: ${storeSwitch.detail}\n`;
}

function formatFindings({ problems, warnings, hasAlertWarnings }: Findings): string {
  const lines = [...problems, ...warnings.map((warning) => `warning: ${warning}`)];
  if (hasAlertWarnings) lines.push('The Alerts page and `ringwatch alerts --json` give the remedies.');
  return lines.length === 0 ? 'all is well\n' : `${lines.join('\n')}\n`;
}
