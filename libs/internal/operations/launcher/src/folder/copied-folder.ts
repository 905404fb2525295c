/**
 * A copy of a data folder has the original's servers and receivers. It does not start with any of them while
 * the original runs. A moved folder has no original, and is not affected.
 */
import { existsSync, readFileSync } from 'node:fs';
import { isBlankFile } from '@ringwatch/kernel/system';
import { RECEIVER_VARIABLES } from '../processes/system-plan.ts';
import { toAddress } from '../servers/server-urls.ts';
import { parseStartOptions, type StartOptions } from '../start-options.ts';
import { describeRunningSystem } from './data-folder.ts';
import { findOriginal, readLastStart } from './last-start.ts';
import { receiversFileIn } from './watched-files.ts';

/** A server or a receiver, and the words that name it to the user. */
type Destination = readonly [value: string, name: string];

/** @returns the warnings. @throws an error with the remedy. */
export async function checkCopy(options: StartOptions, env: NodeJS.ProcessEnv): Promise<string[]> {
  const { data } = options;
  const original = findOriginal(data);
  if (original === undefined) return [];
  const own = await listDestinations(options, env);
  if (original.isRemote) {
    if (own.length === 0) return [];
    return [
      `${data} last ran on ${original.host}. If it still runs there, stop one system, because both use ` +
        `the same ${formatNames(own)}`,
    ];
  }
  const saved = parseStartOptions(['--data', original.path], {}, process.cwd()) as StartOptions;
  const theirs = await listDestinations({ ...saved, ...readLastStart(original.path) }, saved.variables ?? {});
  const shared = own.filter(([value]) => theirs.some(([other]) => other === value));
  if (shared.length === 0) return [];
  const problem = `${data} is a copy of ${original.path}, and has the same ${formatNames(shared)}`;
  if (describeRunningSystem(original.path) === undefined)
    return [`${problem}. Do not start the original again; delete it to end this warning`];
  throw new Error(
    `cannot start while the original runs: ${problem}. Stop the original, or give the copy other values. ` +
      '--unset NAME removes a setting.',
  );
}

async function listDestinations(options: StartOptions, env: NodeJS.ProcessEnv): Promise<Destination[]> {
  const { redis, configRedis, consul, webhooks, alertmanagers, prometheusConfig } = options;
  const { receivers = receiversFileIn(options.data) } = options;
  const hasFile = existsSync(receivers) && !(await isBlankFile(receivers));
  const destinations: (readonly [string | undefined, string])[] = [
    [redis && toAddress(redis), '--redis'],
    [configRedis && toAddress(configRedis), '--config-redis-url'],
    [consul && toAddress(consul), '--consul'],
    [prometheusConfig, '--prometheus-config'],
    [hasFile ? readFileSync(receivers, 'utf8') : undefined, `receivers in ${receivers}`],
    ...webhooks.map((url) => [url, '--webhook-url'] as const),
    ...alertmanagers.map((url) => [url, '--alertmanager-url'] as const),
    ...RECEIVER_VARIABLES.map((name) => [env[name], name] as const),
  ];
  return destinations.filter((destination): destination is Destination => Boolean(destination[0]));
}

function formatNames(destinations: readonly Destination[]): string {
  return [...new Set(destinations.map(([, name]) => name))].join(', ');
}
