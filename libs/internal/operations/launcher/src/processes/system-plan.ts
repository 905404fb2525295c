/** The processes of a system on one machine, with their flags and variables. */
import { join } from 'node:path';
import { isBlankFile } from '@ringwatch/kernel/system';
import type { App } from './app-bundles.ts';
import { chooseCopyUrl } from '../servers/config-copy.ts';
import type { Endpoints } from '../endpoints.ts';
import { describeFormerAddress, describeFormerListen } from '../listen/former-listen.ts';
import type { SecuredSystem } from '../listen/secured-system.ts';
import { listLocalFlags, type LocalAccess } from '../local-access.ts';
import { brokerNames } from '../ports.ts';
import { quicPortOf } from '../summary/quic-summary.ts';
import type { StartOptions } from '../start-options.ts';
import { readClusterId } from '../folder/data-folder.ts';
import { receiversFileIn, targetsFileIn } from '../folder/watched-files.ts';

export interface PlannedApp {
  readonly app: App;
  /** Names the process, its data folder and its log. */
  readonly name: string;
  readonly args: readonly string[];
  /** These override the {@link inheritedVariables}. */
  readonly variables: NodeJS.ProcessEnv;
  /** The apps that run in this process, if it is `single`. */
  readonly hosted?: readonly PlannedApp[];
}

/** The parts of a system that have credentials. */
interface Guards {
  readonly secured?: SecuredSystem | undefined;
  readonly local?: LocalAccess | undefined;
  readonly services?: { readonly consulTokenFile: string } | undefined;
}

/** Set per app. An inherited value must not choose an app's store. */
const URL_VARIABLES = ['RINGWATCH_REDIS_URL', 'RINGWATCH_CONFIG_REDIS_URL', 'RINGWATCH_CONSUL_URL'];

export const RECEIVER_VARIABLES = ['ALERTMANAGER_URL', 'WEBHOOK_URL', 'ALERTING_CONFIG'].map(
  (name) => `RINGWATCH_${name}`,
);

/** The launcher tells the user to export these for the CLI. The apps would take them for their own. */
const OPERATOR_VARIABLES = ['RINGWATCH_CERTIFICATES', 'RINGWATCH_TOKEN_FILE'];

const BROKER_MEMORY_BYTES_MIN = 128 * 1024 * 1024;

/** Returns the launcher's variables that its apps get too. */
export function inheritedVariables(env: NodeJS.ProcessEnv, hasSecrets = false): NodeJS.ProcessEnv {
  // A configuration file belongs to one process: the others would reject its keys.
  const withheld = new Set([...URL_VARIABLES, 'RINGWATCH_CONFIG', ...(hasSecrets ? OPERATOR_VARIABLES : [])]);
  return Object.fromEntries(Object.entries(env).filter(([name]) => !withheld.has(name)));
}

/**
 * The apps in start order. URLs are passed in the environment, because they may contain passwords and every
 * user can read a process's arguments.
 */
export function planSystem(
  options: StartOptions,
  endpoints: Endpoints,
  { env, memoryBytes }: { readonly env: NodeJS.ProcessEnv; readonly memoryBytes: number },
  { secured, local: access, services }: Guards = {},
): PlannedApp[] {
  const { brokers: count, demo, redis, consul, data } = options;
  const port = (listener: string): string => endpoints.port(listener);
  const local = (listener: string): string => endpoints.address(listener);
  // Without `--consul`, config-sync serves the Consul API.
  const consulTokenFile = consul === undefined ? access?.presentedTokenFile : services?.consulTokenFile;
  const consulToken = consulTokenFile && { RINGWATCH_CONSUL_TOKEN_FILE: consulTokenFile };
  const plan = (app: App, name: string, args: string[], variables: NodeJS.ProcessEnv): PlannedApp => ({
    app,
    name,
    args: [
      ...args,
      ...(app === 'agent' ? [] : ['--process-name', name]),
      ...(secured?.flagsOf(app, name) ?? []),
      ...(access === undefined ? [] : listLocalFlags(access, app)),
      '--data-dir',
      join(data, name),
    ],
    variables: { ...(app !== 'agent' && consulToken), ...variables },
  });
  const names = brokerNames(count);
  const brokers = names.flatMap((name) => ['--brokers', local(`${name}Grpc`)]);
  const brokerFlags = (name: string): string[] => {
    const listeners = ['--http-port', port(name), '--grpc-port', port(`${name}Grpc`)];
    if (count === 1) return listeners;
    const cluster = ['--cluster-port', port(`${name}Cluster`), '--raft-port', port(`${name}Raft`)];
    const peers = names.filter((peer) => peer !== name);
    return [...listeners, ...cluster, ...peers.flatMap((peer) => ['--peers', local(`${peer}Cluster`)])];
  };
  const notifications = {
    RINGWATCH_EXTERNAL_URL: env['RINGWATCH_EXTERNAL_URL'] || endpoints.publicUrl('gateway'),
    ...(options.alertmanagers.length > 0 && { RINGWATCH_ALERTMANAGER_URL: options.alertmanagers.join(',') }),
    RINGWATCH_RECEIVERS: options.receivers ?? receiversFileIn(data),
    ...(options.receivers === undefined && { RINGWATCH_RECEIVERS_OPTIONAL: 'true' }),
    ...(options.prometheusConfig !== undefined && { RINGWATCH_ALERTING_CONFIG: options.prometheusConfig }),
    ...(options.webhooks.length > 0 && { RINGWATCH_WEBHOOK_URL: options.webhooks.join(',') }),
  };
  const brokerMemory = Math.max(BROKER_MEMORY_BYTES_MIN, Math.floor(memoryBytes / count));
  const memory = { RINGWATCH_MEMORY_BYTES: env['RINGWATCH_MEMORY_BYTES'] || String(brokerMemory) };
  const labels = (options.externalLabels ?? []).map((label) => `--external-label=${label}`);
  const configSync = { RINGWATCH_CONFIG_SYNC_GRPC: local('syncGrpc') };
  const formerListen = describeFormerListen(options, env);
  const consulUrl = consul ?? endpoints.url('sync');
  const copy = chooseCopyUrl(options);
  // The Redis of the services is inside the folder, so a copy of the folder has a Redis of its own.
  const takesOver = options.takesOverRedis ?? (options.services && readClusterId(data));
  const backends = [
    `store=${redis === undefined ? 'embedded' : 'redis'}`,
    `config=${consul === undefined ? 'embedded' : 'consul'}`,
  ].flatMap((backend) => ['--backends', backend]);
  return [
    plan(
      'config-sync',
      'config-sync',
      ['--http-port', port('sync'), '--grpc-port', port('syncGrpc'), ...brokers],
      {
        RINGWATCH_CONSUL_URL: consul,
        RINGWATCH_REDIS_URL: copy,
      },
    ),
    ...names.map((name) =>
      plan('broker', name, [...brokerFlags(name), ...labels], {
        RINGWATCH_CONSUL_URL: consulUrl,
        RINGWATCH_REDIS_URL: redis,
        RINGWATCH_CONFIG_REDIS_URL: copy,
        ...configSync,
        RINGWATCH_FORMER_LISTEN: formerListen ?? describeFormerAddress(options.data, endpoints),
        ...(takesOver !== undefined && { RINGWATCH_TAKE_OVER_REDIS: takesOver }),
        ...(options.holdsVersion && { RINGWATCH_HOLD_VERSION: 'true' }),
        ...notifications,
        ...memory,
      }),
    ),
    plan(
      'visualization-gateway',
      'visualization-gateway',
      [
        '--http-port',
        port('gateway'),
        '--quic-port',
        quicPortOf(endpoints.ports, env),
        ...(options.single ? ['--quic-on-demand'] : []),
        ...brokers,
        ...backends,
        ...labels,
      ],
      {
        RINGWATCH_CONSUL_URL: consulUrl,
        RINGWATCH_CONFIG_REDIS_URL: copy,
        RINGWATCH_LAUNCH: describeLaunch(options, endpoints, secured),
        RINGWATCH_CONFIG_SYNC_URL: endpoints.url('sync'),
        ...configSync,
        RINGWATCH_FORMER_LISTEN: formerListen,
        ...notifications,
      },
    ),
    plan('agent', 'agent', ['--http-port', port('agent'), ...brokers, '--demo', String(demo)], {
      RINGWATCH_OPTIONAL_SCRAPE_FILE: targetsFileIn(data),
      ...(options.prometheusConfig !== undefined && {
        RINGWATCH_PROMETHEUS_CONFIG: options.prometheusConfig,
      }),
      ...(options.scrape !== undefined && { RINGWATCH_SCRAPE: options.scrape.join(',') }),
    }),
  ];
}

/** Returns whether a flag, a variable or the data folder's file names a destination of alerts. */
export async function hasReceivers(plan: readonly PlannedApp[], env: NodeJS.ProcessEnv): Promise<boolean> {
  const variables = { ...env, ...plan.find(({ app }) => app === 'broker')?.variables };
  if (RECEIVER_VARIABLES.some((name) => (variables[name] ?? '') !== '')) return true;
  const isOwnFile = variables['RINGWATCH_RECEIVERS_OPTIONAL'] === 'true';
  return !isOwnFile || !(await isBlankFile(variables['RINGWATCH_RECEIVERS'] ?? ''));
}

/** The gateway's `--launch`. */
function describeLaunch(
  options: StartOptions,
  endpoints: Endpoints,
  secured: SecuredSystem | undefined,
): string {
  const { brokers, data, receivers = receiversFileIn(data) } = options;
  const ingestUrls = brokerNames(brokers).map((name) => endpoints.publicUrl(name));
  return JSON.stringify({
    ingestUrls,
    targetsFile: targetsFileIn(data),
    receiversFile: receivers,
    join: secured?.join,
  });
}
