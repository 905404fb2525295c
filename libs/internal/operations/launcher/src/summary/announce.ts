/** Prints the summary of a system that is up, and the notices that need a running system. */
import { toFault } from '@ringwatch/kernel';
import { quoteShell } from '@ringwatch/kernel/text';
import type { Endpoints } from '../endpoints.ts';
import { finaliseHint } from './finalise-hint.ts';
import {
  describeJoin,
  describeLocalClients,
  describeSignIn,
  listOperatorVariables,
} from '../listen/listen-summary.ts';
import type { SecuredSystem } from '../listen/secured-system.ts';
import { findOperatorFlags, type LocalAccess } from '../local-access.ts';
import type { GetJson } from '../local-json.ts';
import { describeQuic } from './quic-summary.ts';
import type { LocalServices } from '../services/local-services.ts';
import type { StartOptions } from '../start-options.ts';
import { readStartWarnings } from './start-warnings.ts';
import { describeSystem, summarizeSystem } from './system-summary.ts';

export interface RunningSystem {
  readonly options: StartOptions;
  readonly endpoints: Endpoints;
  readonly services: LocalServices | undefined;
  readonly secured: SecuredSystem | undefined;
  readonly local: LocalAccess | undefined;
  /** True if this start has turned on TLS and tokens for a system that has run without them. */
  readonly isNewlySecured: boolean;
  readonly hasReceivers: boolean;
  readonly pidOf: (name: string) => number | undefined;
  readonly get: GetJson;
  readonly env: NodeJS.ProcessEnv;
}

export async function announce(
  system: RunningSystem,
  warnings: readonly (string | undefined)[],
): Promise<void> {
  const { options, endpoints, secured, get } = system;
  const invitation = await secured?.invite().catch((error: unknown) => {
    console.error(`ringwatch: warning: cannot create a join token: ${toFault(error).detail}`);
  });
  const notices: string[] = [];
  if (secured !== undefined && options.json !== true) {
    notices.push(describeSignIn(secured));
    if (invitation) notices.push(describeJoin(secured, invitation, process.stdout.isTTY));
  }
  // One write, so that a reader that waits for the page's URL also has the join command.
  console.log([await describe(system), ...notices].join('\n'));
  const brokerUrl = endpoints.url('broker');
  const urls = { broker: brokerUrl, configSync: endpoints.url('sync') };
  const found = await readStartWarnings(urls, system.env, get);
  for (const warning of [...warnings, ...found])
    if (warning !== undefined) console.error(`ringwatch: warning: ${warning}`);
  const hints = [
    secured && system.isNewlySecured ? describeLocalClients(secured, endpoints) : undefined,
    await finaliseHint(brokerUrl, {
      get,
      target: secured && `--data ${quoteShell(options.data)}`,
      holdsVersion: options.holdsVersion,
    }),
  ];
  for (const hint of hints) if (hint !== undefined) console[options.json === true ? 'error' : 'log'](hint);
}

async function describe(system: RunningSystem): Promise<string> {
  const { options, endpoints, services, secured, local, hasReceivers, pidOf, get } = system;
  if (options.json === true) {
    const secrets = secured && {
      ...secured.operatorFlags,
      authority: secured.secrets.authorityFile,
      joinCommandFile: secured.commandFile,
    };
    return JSON.stringify({
      ...summarizeSystem(options, endpoints, pidOf),
      services: services?.summarize(),
      secrets: secrets ?? findOperatorFlags(system),
    });
  }
  const quic = await describeQuic(endpoints, system.env, get);
  const operatorVariables = secured === undefined ? [] : listOperatorVariables(secured);
  if (local?.presentedTokenFile !== undefined)
    operatorVariables.push(`RINGWATCH_TOKEN_FILE=${quoteShell(local.presentedTokenFile)}`);
  const summary = describeSystem(options, endpoints, pidOf, { quic, hasReceivers, operatorVariables, local });
  return services === undefined ? summary : `${services.describe()}\n${summary}`;
}
