/** `ringwatch alerts`: lists the pending and firing alerts through a gateway. */
import type { Command } from 'commander';
import { Failure, type BrokerApi } from '../broker-api.ts';
import { table } from '../cluster-view.ts';
import type { CommandContext } from '../command-context.ts';
import { tableCell } from '../terminal.ts';
import {
  gatewayFailure,
  gatewayOf,
  gatewayOption,
  RESPONSE_MS_MAX,
  throwUnreachable,
  UPGRADE_REMEDY,
  type GatewayFlags,
} from './gateway-flag.ts';

interface Alert {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly state: string;
  readonly activeAt: string;
}

interface Rule {
  readonly name: string;
  readonly lastError?: string;
  /** Absent in a recording rule. */
  readonly alerts?: readonly Alert[];
}

interface RulesResponse {
  readonly data?: { readonly groups?: readonly { readonly rules: readonly Rule[] }[] };
  readonly warnings?: readonly string[];
  readonly error?: string;
}

const SEVERITIES = ['critical', 'warning', 'info'];

export function addAlertsCommand(program: Command, { api }: CommandContext): void {
  program
    .command('alerts')
    .description('list the firing and pending alerts, most severe first')
    .addOption(gatewayOption())
    .option('--firing', 'omit pending alerts')
    .action(async (_flags: unknown, command: Command) => {
      const flags = command.optsWithGlobals<GatewayFlags & { firing?: boolean; json?: boolean }>();
      const { rules, warnings } = await readRules(await gatewayOf(flags, api));
      for (const warning of warnings) process.stderr.write(`warning: ${tableCell(warning)}\n`);
      const alerts = rules
        .flatMap((rule) => rule.alerts ?? [])
        .filter(({ state }) => flags.firing !== true || state === 'firing')
        .sort((a, b) => urgencyOf(a) - urgencyOf(b) || a.activeAt.localeCompare(b.activeAt));
      if (flags.json === true)
        process.stdout.write(`${JSON.stringify({ alerts, warnings }, undefined, 2)}\n`);
      else process.stdout.write(alerts.length === 0 ? 'no alerts\n' : tableOf(alerts));
    });
}

/** A rule that fails is a warning, because its alerts may be missing. */
async function readRules(gateway: BrokerApi): Promise<{ rules: Rule[]; warnings: string[] }> {
  const { status, body } = await gateway
    .get('/prometheus/api/v1/rules', RESPONSE_MS_MAX)
    .catch(throwUnreachable);
  const { data, warnings = [], error } = (body ?? {}) as RulesResponse;
  if (status !== 200 && status !== 404 && error !== undefined) throw gatewayFailure(status, error);
  if (data?.groups === undefined)
    throw new Failure(`the server returned status ${status} and no rules; ${UPGRADE_REMEDY}`);
  const rules = data.groups.flatMap((group) => group.rules);
  const failures = rules.flatMap(({ name, lastError }) =>
    lastError ? [`rule ${name} fails: ${lastError}`] : [],
  );
  return { rules, warnings: [...warnings, ...failures] };
}

function urgencyOf({ state, labels }: Alert): number {
  const severity = SEVERITIES.indexOf(labels['severity'] ?? '');
  return (state === 'firing' ? 0 : SEVERITIES.length + 1) + (severity < 0 ? SEVERITIES.length : severity);
}

function tableOf(alerts: readonly Alert[]): string {
  const rows = alerts.map(({ state, labels, annotations, activeAt }) => {
    const since = activeAt.replace(/\.\d+Z$/, 'Z');
    const cells = [
      state,
      labels['severity'],
      labels['alertname'],
      labels['instance'],
      since,
      annotations['summary'],
    ];
    return cells.map((cell) => tableCell(cell ?? '-'));
  });
  return table([['state', 'severity', 'alert', 'host', 'since', 'summary'], ...rows]);
}
