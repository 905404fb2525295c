/**
 * `ringwatch start` and `npm start`: run the whole system on this machine. This file is an entry
 * of the bundle, so that the long-lived launcher does not load the rest of the CLI.
 *
 * A Redis or Consul that is given is checked first. If it is refused, the launcher exits with 69 and starts
 * nothing; it never falls back to the embedded store.
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { toFault } from '@ringwatch/kernel';
import { isBlankFile, NON_OWNER_PERMISSIONS } from '@ringwatch/kernel/system';
import {
  announce,
  awaitLeaders,
  checkCopy,
  checkRestore,
  checkServers,
  checkUnsavedReceivers,
  createWatchedFiles,
  describeConversion,
  describeForgotten,
  describeRunningSystem,
  describeTakenSettings,
  findOperatorFlags,
  folderRefusal,
  getJson,
  hasCluster,
  hasReceivers,
  inheritedVariables,
  mainOf,
  migrationRefusal,
  parseStartOptions,
  planSystem,
  prepareSystem,
  readListenRecord,
  readsEmbedded,
  receiversFileIn,
  recordListeners,
  recordSingle,
  recordStart,
  recoverListenFlags,
  Supervisor,
  targetsFileIn,
  type GetJson,
  type StartOptions,
} from '@ringwatch/launcher';
import { EXIT } from '@ringwatch/operator-client';
import { checkReceiversFile } from '@ringwatch/receivers';
import {
  APP_VARIABLES,
  describeBuild,
  readMemoryLimit,
  releaseMemory,
  unknownVariableWarnings,
} from '@ringwatch/service';
import { trustMachineCas } from '@ringwatch/tls';
import { readSkipVariable } from '../skip-variable.ts';
import { shareProcess } from './single-plan.ts';

export interface Invocation {
  /** How the user started the launcher, for the usage text. */
  readonly command: string;
  readonly args: readonly string[];
  /** The URL of the folder of the CLI's bundle, with a trailing slash. */
  readonly bundle: URL;
}

const PARENT_CHECK_MS = 500;

export async function launch(invocation: Invocation): Promise<void> {
  // The system keeps running when the reader of its output leaves (`| head`, a closed terminal).
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  // Every user of the machine can read a command line, and a URL may be a secret. The title overwrites it.
  if (invocation.args.some((arg) => arg.includes('://'))) process.title = 'ringwatch start';
  trustMachineCas();
  const parent = process.ppid;
  const { bundle } = invocation;
  const read = readOptions(invocation);
  if (read.taken !== undefined) console.error(`ringwatch: ${describeTakenSettings(read.data, read.taken)}`);
  Object.assign(process.env, read.variables);
  const given = await addPrometheusConfig(read);
  if (process.env['RINGWATCH_CONFIG'])
    console.error('ringwatch: start ignores RINGWATCH_CONFIG, because a file configures a single process');
  for (const warning of unknownVariableWarnings(process.env)) console.error(`ringwatch: ${warning}`);
  await requireFiles(given);
  const checkFolder = async () => [
    ...checkRestore(given),
    ...(await checkCopy(given, process.env)),
    ...(await checkServers(given, process.env)),
  ];
  const outages = await checkFolder().catch((error: Error) => fail(EXIT.unavailable, error.message));
  const forgotten = describeForgotten(given);
  const conversion = describeConversion(given.data, given.services);
  const before = readListenRecord(given.data);
  const isNewlySecured = before === undefined && hasCluster(given.data);
  const programs = { bundle, env: process.env };
  const system = await prepareSystem(given, programs, before).catch((error: unknown) =>
    fail(EXIT.unavailable, describeRunningSystem(given.data) ?? toFault(error).detail),
  );
  const { options, endpoints, services, secured, local, warnings } = system;
  const { data } = options;
  const preload = ['--import', new URL('launcher-watch.js', bundle).href];
  const plan = planSystem(options, endpoints, { env: process.env, memoryBytes: readMemoryLimit() }, system);
  const inherited = inheritedVariables(process.env, (secured ?? before ?? local) !== undefined);
  const operatorFlags = findOperatorFlags(system);
  const supervisor = new Supervisor(
    options.single ? shareProcess(plan, process.env, !(await isBlankFile(targetsFileIn(data)))) : plan,
    data,
    ({ app, args }) => [process.execPath, ...preload, mainOf(fileURLToPath(bundle), app), ...args],
    inherited,
    services,
  );
  const stop = (): void => void supervisor.stop(0);
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, stop);
  onNpmExit(parent, stop);
  if (!(await supervisor.started())) return;
  recordSingle(data, options.single);
  createWatchedFiles(data);
  const listenWarning = await recordListeners(data, endpoints, before);
  secured?.keepRenewing();
  const credentials = secured?.readCredentials();
  const get: GetJson = (url) => getJson(url, credentials);
  const problems = await awaitLeaders(endpoints, options.brokers, get);
  if (supervisor.isStopping) return;
  for (const problem of problems) console.error(`ringwatch: ${problem}`);
  const pidOf = (name: string): number | undefined => supervisor.pidOf(name);
  // A broker may refuse to run until it has read its log.
  const lines = await recordStart(given, {
    ...system,
    pidOf,
    skipsUnsupportedJobs: readSkipVariable(process.env),
  });
  for (const line of lines) console.error(`ringwatch: ${line}`);
  if (options.prometheusConfig !== undefined) {
    const { applyRuleFiles } = await import('./prometheus-setup.ts');
    const outcome = await applyRuleFiles(options.prometheusConfig, endpoints.address('sync'), operatorFlags);
    console.error(`ringwatch: rule_files: ${outcome}`);
    console.error(
      `ringwatch: to reload the scrape jobs, run ringwatch reload, or kill -HUP ${pidOf('agent')}`,
    );
  }
  const state = { isNewlySecured, hasReceivers: await hasReceivers(plan, process.env), pidOf, get };
  await announce({ ...system, ...state, env: process.env }, [
    ...outages,
    ...warnings,
    forgotten,
    conversion,
    listenWarning,
  ]);
  if (given.redis !== undefined && readsEmbedded(data)) {
    const { recoverHistory } = await import('../move/recover-history.ts');
    const flags = { broker: endpoints.url('broker'), ...operatorFlags };
    await recoverHistory(flags, (line) => console.error(`ringwatch: ${line}`));
  }
  // The launcher only waits from here on, so no collection would free the garbage of the start.
  releaseMemory();
}

async function requireFiles({ receivers, data }: StartOptions): Promise<void> {
  if (receivers !== undefined) await requireReceivers(receivers);
  process.umask(NON_OWNER_PERMISSIONS);
  const refusal = folderRefusal(data);
  if (refusal !== undefined) fail(EXIT.unavailable, `the data folder ${data} cannot be used: ${refusal}`);
  const ownFile = receiversFileIn(data);
  if (receivers === undefined && !(await isBlankFile(ownFile))) await requireReceivers(ownFile);
  const unreadable = await migrationRefusal(data);
  if (unreadable !== undefined) fail(EXIT.unavailable, unreadable);
}

async function requireReceivers(path: string): Promise<void> {
  await checkReceiversFile(path).catch((error: unknown) => fail(EXIT.usage, toFault(error).detail));
}

function fail(code: number, message: string): never {
  console.error(`ringwatch: ${message}`);
  process.exit(code);
}

function readOptions({ command, args, bundle }: Invocation): StartOptions {
  const usage = readFileSync(new URL('start-usage.txt', bundle), 'utf8')
    .replace('COMMAND', command)
    .trimEnd();
  // A start must not save a mistyped variable, or one that the shell has for other commands.
  const env = Object.fromEntries(APP_VARIABLES.map((name) => [name, process.env[name]]));
  try {
    const options = parseStartOptions(args, env, process.cwd());
    if (typeof options === 'object') {
      checkUnsavedReceivers(options);
      return parseStartOptions([...args, ...recoverListenFlags(options)], env, process.cwd()) as StartOptions;
    }
    console.log(options === 'help' ? usage : describeBuild('ringwatch'));
  } catch (error) {
    const [synopsis] = usage.split('\n');
    fail(EXIT.usage, `${(error as Error).message}\n${synopsis}\nRun "${command} --help" for all flags.`);
  }
  return process.exit(0);
}

async function addPrometheusConfig(options: StartOptions): Promise<StartOptions> {
  if (options.prometheusConfig === undefined) return options;
  const { withPrometheusConfig } = await import('./prometheus-setup.ts');
  return withPrometheusConfig(options, options.prometheusConfig, process.env).catch((error: unknown) =>
    fail(EXIT.usage, toFault(error).detail),
  );
}

/** A killed npm or npx forwards no signal. Any other parent may leave the launcher running on purpose. */
function onNpmExit(parent: number, stop: () => void): void {
  if (process.env['npm_lifecycle_event'] === undefined) return;
  setInterval(() => {
    if (process.ppid !== parent) stop();
  }, PARENT_CHECK_MS).unref();
}
