/**
 * Enrols this machine and installs its agent. A further join upgrades and repairs that agent. A saved command
 * may be older than the agent, so it keeps a newer program.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { Fault, type Clock } from '@ringwatch/kernel';
import { quoteShell } from '@ringwatch/kernel/text';
import {
  adoptAgent,
  findNewerVersion,
  findNodeCopy,
  installProgram,
  pathsIn,
  readIfPresent,
  writePrivate,
  type AgentPaths,
} from './agent-files.ts';
import {
  choosePathFlags,
  findOwnBrokers,
  mergeSettings,
  recordGrantedBrokers,
  type SavedFlags,
} from './agent-flags.ts';
import { obtainToken } from './host-token.ts';
import { JoinClient } from './join-client.ts';
import type { JoinOptions } from './join-options.ts';
import { chooseRoute, countWorking, findProxy, isReachable } from './join-route.ts';
import { canServiceRun, installService, prepareService, SERVICE, SERVICE_PATHS } from './systemd-service.ts';

const AGENT_HTTP_ADDRESS = '127.0.0.1:7401';

export interface JoinContext {
  /** The folder of the unpacked package. */
  readonly source: string;
  /** The running Node program. A downloaded one is deleted after the join. */
  readonly node: { readonly path: string; readonly isDownloaded: boolean };
  readonly clock: Clock;
  /** Reads an `agent.yaml` as the agent does. `problem` is the reason for which it would refuse the file. */
  readonly readFlags: (path: string) => Promise<{ flags: SavedFlags; problem: string | undefined }>;
  /** Returns the reason for which the agent or the brokers would refuse these `NAME=VALUE` pairs. */
  readonly findLabelProblem: (labels: readonly string[]) => string | undefined;
}

export interface JoinedAgent {
  /** Messages for the user. */
  readonly lines: readonly string[];
  /** The program and arguments of an agent that the caller must run. */
  readonly foreground: readonly [main: string, ...args: string[]] | undefined;
}

/** @throws {Fault} with a message for the user. */
export async function joinMachine(options: JoinOptions, context: JoinContext): Promise<JoinedAgent> {
  const { folder, starts } = options;
  const { node } = context;
  checkLabels(options.labels, '--label', context);
  const paths = folder === undefined ? SERVICE_PATHS : pathsIn(folder);
  if (folder === undefined) prepareService();
  const formerFolder = await adoptAgent(options.trialFolders, paths, options.authority);
  const newer = options.allowsDowngrade ? undefined : findNewerVersion(paths.program, context.source);
  const lines = await configureAgent(paths, options, context, newer !== undefined);
  if (newer !== undefined)
    lines.push(`kept the agent ${newer}, which is newer than this command's; --allow-downgrade replaces it`);
  // The service's user cannot reach a program in a private home folder, such as that of nvm.
  const copiesNode = node.isDownloaded || (folder === undefined && !canServiceRun(node.path));
  const source = newer === undefined ? context.source : paths.program;
  const keptNode = newer === undefined ? undefined : findNodeCopy(paths.program);
  const nodeCopy = keptNode ?? installProgram(source, paths.program, copiesNode ? node.path : undefined);
  if (folder === undefined) {
    installService(nodeCopy ?? node.path, starts);
    lines.push(
      `the service ${SERVICE} is ${starts ? 'started' : 'enabled'}; its log: journalctl -u ${SERVICE}`,
    );
    if (formerFolder !== undefined)
      lines.push(`the service replaces the agent in ${formerFolder}; stop that agent, and delete its folder`);
    return { lines, foreground: undefined };
  }
  const command = [join(paths.program, 'main.js'), '--config', paths.config] as const;
  if (starts)
    lines.push(
      'the agent runs until you press Ctrl-C; for a service, then repeat the command as root with --systemd',
    );
  lines.push(`to start it later: ${[nodeCopy ?? 'node', ...command].map(quoteShell).join(' ')}`);
  return { lines, foreground: starts ? command : undefined };
}

/** Writes the agent's credentials and flags. @returns the messages for the user. */
async function configureAgent(
  paths: AgentPaths,
  options: JoinOptions,
  context: JoinContext,
  keepsNewerAgent: boolean,
): Promise<string[]> {
  const { url, authority, proxyVariables, labels } = options;
  const { clock } = context;
  const previous = readIfPresent(paths.config);
  const file = previous === undefined ? undefined : await context.readFlags(paths.config);
  // A newer agent may have flags that this program does not know.
  if (file?.problem !== undefined && !keepsNewerAgent)
    throw new Fault('invalid_argument', file.problem, { reason: 'join_usage' });
  const saved = file?.flags ?? {};
  if (labels.length === 0) checkLabels(saved['label'] ?? [], `the labels in ${paths.config}`, context);
  const admission = await obtainToken({
    client: new JoinClient(url, authority, proxyVariables, clock),
    paths,
    authority,
    hostId: options.hostId ?? saved['hostId']?.[0],
    joinToken: options.token,
    replaces: options.replaces,
    clock,
  });
  const { hostId, brokers, hasNewToken } = admission;
  const proxy = findProxy(url, { ...proxyVariables, url: proxyVariables.url || readSavedProxy(saved) });
  const forwarded = await findForwardedBrokers(saved['brokers'] ?? [], brokers, proxy, authority);
  // The operator's addresses of a former server stay only if they work.
  const ownBrokers = forwarded ?? (options.replaces ? undefined : findOwnBrokers(previous, saved));
  const route = await chooseRoute(ownBrokers ?? brokers, proxy);
  if (route.proxy !== undefined) await writePrivate(paths.proxy, `${route.proxy.href}\n`);
  const isPortTaken = previous === undefined && (await isReachable(AGENT_HTTP_ADDRESS));
  const text = mergeSettings(previous, {
    'host-id': hostId,
    ...(ownBrokers === undefined && { brokers }),
    ...choosePathFlags(saved, paths, hasNewToken),
    'proxy-file': route.proxy && paths.proxy,
    ...(labels.length > 0 && { label: labels }),
    ...(isPortTaken && { 'http-port': 0 }),
  });
  // A new record would mark forwarded addresses as the operator's, and keep them after they stop working.
  await writePrivate(paths.config, forwarded === undefined ? recordGrantedBrokers(text, brokers) : text);
  if (route.proxy === undefined) rmSync(paths.proxy, { force: true });
  return [
    `${hostId} ${hasNewToken ? 'has joined' : 'had already joined'} ${url.origin}`,
    ...(ownBrokers === undefined ? [] : [`kept your brokers; the server's are ${brokers.join(', ')}`]),
    ...route.lines,
    `the agent's flags are in ${paths.config}`,
  ];
}

/** Returns the saved brokers if more of them work than of the server's, as behind a router. */
async function findForwardedBrokers(
  saved: readonly string[],
  granted: readonly string[],
  proxy: URL | undefined,
  authority: string,
): Promise<readonly string[] | undefined> {
  if (saved.every((address) => granted.includes(address))) return undefined;
  const [savedCount, grantedCount] = await Promise.all([
    countWorking(saved, proxy, authority),
    countWorking(granted, proxy, authority),
  ]);
  return savedCount > grantedCount ? saved : undefined;
}

/** A root shell often lacks the variables of the first join, so their absence does not remove the proxy. */
function readSavedProxy(saved: SavedFlags): string {
  const [path] = saved['proxyFile'] ?? [];
  return path === undefined ? '' : (readIfPresent(path)?.trim() ?? '');
}

function checkLabels(labels: readonly string[], origin: string, { findLabelProblem }: JoinContext): void {
  const problem = findLabelProblem(labels);
  if (problem === undefined) return;
  throw new Fault('invalid_argument', `correct ${origin}: ${problem}`, { reason: 'join_usage' });
}
