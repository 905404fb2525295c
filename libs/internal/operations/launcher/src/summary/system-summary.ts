/** The text and the JSON that the launcher prints when the system is up. */
import { basename, dirname } from 'node:path';
import { quoteShell } from '@ringwatch/kernel/text';
import { describeCopy } from '../servers/config-copy.ts';
import type { Endpoints } from '../endpoints.ts';
import type { LocalAccess } from '../local-access.ts';
import { brokerNames } from '../ports.ts';
import { withoutSecrets } from '../servers/server-urls.ts';
import type { StartOptions } from '../start-options.ts';
import { receiversFileIn, targetsFileIn } from '../folder/watched-files.ts';

type PidOf = (name: string) => number | undefined;

export interface SystemState {
  readonly quic: string;
  readonly hasReceivers: boolean;
  readonly local?: LocalAccess | undefined;
  /** Further variables that the CLI needs, as `NAME=VALUE`. */
  readonly operatorVariables?: readonly string[];
}

export function summarizeSystem({ brokers, data }: StartOptions, endpoints: Endpoints, pidOf: PidOf): object {
  const entry = (name: string, listener = name): object => ({
    name,
    url: endpoints.publicUrl(listener),
    ...(`${listener}Grpc` in endpoints.ports && { grpc: endpoints.publicAddress(`${listener}Grpc`) }),
    pid: pidOf(name),
  });
  return {
    data,
    brokers: brokerNames(brokers).map((name) => entry(name)),
    configSync: entry('config-sync', 'sync'),
    gateway: entry('visualization-gateway', 'gateway'),
    agent: entry('agent'),
  };
}

export function describeSystem(
  { brokers, single, redis, configRedis, consul, data, demo, receivers, saves = true }: StartOptions,
  endpoints: Endpoints,
  pidOf: PidOf,
  { quic, hasReceivers, operatorVariables = [], local }: SystemState,
): string {
  const url = (listener: string): string => endpoints.publicUrl(listener);
  const brokerLines = brokerNames(brokers).map((name) => {
    const pid = brokers > 1 ? `   process ${pidOf(name)}` : '';
    return `    ${name.padEnd(15)}${url(name)}   gRPC ${endpoints.publicAddress(`${name}Grpc`)}${pid}`;
  });
  const store = (server: string | undefined): string =>
    server === undefined ? `embedded store in ${data}` : withoutSecrets(server);
  const brokerUrls = brokerNames(brokers).map((name) => endpoints.url(name));
  const addresses = `RINGWATCH_BROKER=${brokerUrls.join(',')} RINGWATCH_GATEWAY=${endpoints.url('gateway')}`;
  const exports = [addresses, ...operatorVariables].map((variables) => `    export ${variables}`);
  const nobody = `sent to nobody; add receivers to ${receivers ?? receiversFileIn(data)}`;
  return `
  ringwatch is running${single ? ' in one process' : ''}. Ctrl-C stops it.

    reports        ${store(redis)}
    configuration  ${store(consul)}${describeCopy({ redis, configRedis })}
    alerts         ${hasReceivers ? 'sent to the given receivers' : nobody}
    targets        add exporters to ${targetsFileIn(data)}
    restarts       ${describeRestarts(saves)}${describeChanges(local)}

${brokerLines.join('\n')}
    config-sync    ${url('sync')}   gRPC ${endpoints.address('syncGrpc')}
    gateway        ${url('gateway')}   REST under /api/v1, live under /live
    QUIC           ${quic}
    agent          ${url('agent')}   this machine${demo > 0 ? ` and ${demo} synthetic hosts` : ''}

  For the ringwatch command in another terminal:
${exports.join('\n')}
  These lines are optional: the command finds this system ${describeDiscovery(data)}.

  Open ${url('gateway')}/
  Add machines, exporters, Prometheus, OpenTelemetry and receivers at ${url('gateway')}/add
`;
}

function describeDiscovery(data: string): string {
  return basename(data) === '.ringwatch'
    ? `when it runs in ${dirname(data)}`
    : `with --data ${quoteShell(data)}`;
}

function describeChanges(local: LocalAccess | undefined): string {
  if (local === undefined) return '';
  const who = local.presentedTokenFile === undefined ? 'are yours; other users sign in with' : 'need';
  return `\n    changes        ${who} the token in ${local.tokenFile}`;
}

function describeRestarts(saves: boolean): string {
  if (!saves) return 'a plain start returns to the saved settings, because of --no-save';
  return 'a plain start keeps all settings; "ringwatch service install" starts it after a reboot';
}
