/** `ringwatch alerts`: lists the pending and firing alerts through a gateway, and tests the receivers. */
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { asLines, EXIT, Failure, tableCell, type BrokerApi } from '@ringwatch/operator-client';
import { Option, type Command } from 'commander';
import { table } from '../cluster-view.ts';
import type { CommandContext } from '../command-context.ts';
import { withListing } from '../listing-command.ts';
import { addAlertHistoryCommands } from './alert-history-commands.ts';
import {
  gatewayFailure,
  gatewayOf,
  gatewayOption,
  requestGateway,
  RESPONSE_MS_MAX,
  throwUnreachable,
  ADDRESS_REMEDY,
  type GatewayFlags,
} from './gateway-flag.ts';

type TestResponse = GatewayResponses['testReceivers'];

interface TestFlags {
  readonly strict?: boolean;
  readonly once?: boolean;
}

interface Alert {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly state: string;
  readonly activeAt: string;
  readonly isSilenced?: boolean;
  readonly isForwarded?: boolean;
  readonly inhibitedBy?: Readonly<Record<string, string>>;
}

interface Rule {
  readonly name: string;
  readonly lastError?: string;
  /** Absent in a recording rule. */
  readonly alerts?: readonly Alert[];
}

interface RulesResponse {
  readonly groups?: readonly { readonly rules: readonly Rule[] }[];
  readonly warnings?: readonly string[];
  readonly detail?: string;
}

const SEVERITIES = ['critical', 'warning', 'info'];

export function addAlertsCommand(program: Command, context: CommandContext): void {
  const { api, print } = context;
  const parent = program
    .command('alerts')
    .description('list the firing and pending alerts, most severe first')
    .addOption(gatewayOption())
    .option('--firing', 'omit pending alerts');
  withListing(parent, async (command) => {
    const flags = command.optsWithGlobals<GatewayFlags & { firing?: boolean; json?: boolean }>();
    const { rules, warnings } = await readRules(await gatewayOf(flags, api));
    for (const warning of warnings) process.stderr.write(`warning: ${tableCell(warning)}\n`);
    const alerts = rules
      .flatMap((rule) => rule.alerts ?? [])
      .filter(({ state }) => state === 'firing' || (state === 'pending' && flags.firing !== true))
      .sort((a, b) => urgencyOf(a) - urgencyOf(b) || a.activeAt.localeCompare(b.activeAt));
    if (flags.json === true) process.stdout.write(`${JSON.stringify({ alerts, warnings }, undefined, 2)}\n`);
    else process.stdout.write(alerts.length === 0 ? 'no alerts\n' : tableOf(alerts));
  });

  parent
    .command('test [receiver]')
    .description('send a test message from every broker and gateway, regardless of filters and silences')
    .option('--strict', 'also fail if any process cannot send, or has other receivers')
    .addOption(new Option('--once', 'send only from the broker that evaluates rules').conflicts('strict'))
    .configureHelp({ showGlobalOptions: true })
    .action(async (name: string | undefined, flags: TestFlags, command: Command) => {
      const gateway = await gatewayOf(command.optsWithGlobals<GatewayFlags>(), api);
      const { results, processes, warnings } = await requestGateway<TestResponse>(
        gateway,
        'POST',
        'receivers/test',
        { name, once: flags.once },
      );
      const lines = results.map(
        (result) => `${result.name}: ${result.problem === undefined ? 'sent' : `failed: ${result.problem}`}`,
      );
      print({ results, processes, warnings }, asLines(lines));
      const notes = warnings.map((warning) => `warning: ${warning}`);
      for (const result of results)
        if (result.hint !== undefined) notes.push(`hint: ${result.name}: ${result.hint}`);
      if (processes.length > 0) notes.unshift(`tested ${processes.map((test) => test.process).join(', ')}`);
      for (const note of notes) process.stderr.write(`${tableCell(note)}\n`);
      if (flags.strict === true && warnings.length > 0) process.exitCode = EXIT.failed;
      if (results.some(({ problem }) => problem !== undefined)) process.exitCode = EXIT.failed;
    });
  addAlertHistoryCommands(parent, context);
}

/** A rule that fails is a warning, because its alerts may be missing. */
async function readRules(gateway: BrokerApi): Promise<{ rules: Rule[]; warnings: string[] }> {
  const { status, body } = await gateway.get('/api/v1/alerts', RESPONSE_MS_MAX).catch(throwUnreachable);
  const { groups, warnings = [], detail } = (body ?? {}) as RulesResponse;
  if (status !== 200 && status !== 404 && detail !== undefined) throw gatewayFailure(status, detail);
  if (groups === undefined)
    throw new Failure(`the server returned status ${status} and no rules; ${ADDRESS_REMEDY}`);
  const rules = groups.flatMap((group) => group.rules);
  const failures = rules.flatMap(({ name, lastError }) =>
    lastError ? [`rule ${name} fails: ${lastError}`] : [],
  );
  return { rules, warnings: [...warnings, ...failures] };
}

function urgencyOf({ state, labels }: Alert): number {
  const severity = SEVERITIES.indexOf(labels['severity'] ?? '');
  return (state === 'firing' ? 0 : SEVERITIES.length + 1) + (severity < 0 ? SEVERITIES.length : severity);
}

function describeState({ state, annotations, isSilenced, inhibitedBy, isForwarded }: Alert): string {
  const shown = 'data_missing' in annotations ? `${state}, data missing` : state;
  if (isSilenced !== true && inhibitedBy === undefined) return shown;
  const reason = isSilenced === true ? 'silenced' : `inhibited by ${inhibitedBy?.['alertname']}`;
  return `${shown}, ${reason}${isForwarded === true ? ' except in Alertmanager' : ''}`;
}

function tableOf(alerts: readonly Alert[]): string {
  const rows = alerts.map((alert) => {
    const { labels, annotations, activeAt } = alert;
    const since = activeAt.replace(/\.\d+Z$/, 'Z');
    const cells = [
      describeState(alert),
      labels['severity'],
      labels['alertname'],
      labels['instance'],
      since,
      annotations['summary'] || annotations['description'] || annotations['message'],
    ];
    return cells.map((cell) => cell ?? '-');
  });
  return table([['state', 'severity', 'alert', 'host', 'since', 'summary'], ...rows]);
}
