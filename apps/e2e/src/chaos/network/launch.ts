/**
 * The scenario `network`. For each deployment, it creates the namespaces and runs main.ts inside them.
 *
 * main.ts is the first process of its own PID namespace, so the kernel kills all its descendants when it
 * exits. It exits at the latest when this process closes its standard input.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { ensureConsul, ensureRedis } from '../../../../../tools/services/index.mjs';
import { Namespaces } from '../../cluster/namespaces.ts';
import { obtainRelease } from '../release.ts';
import { BOTH_STORES, type ScenarioFlags, type Scenario } from '../scenario.ts';
import type { Trial } from '../trial.ts';
import { SWITCH } from './lan.ts';
import { selectParts } from './parts.ts';
import { MACHINES, VARIANTS, type Machine, type Plan } from './plan.ts';

/** The old agent and the old gateway start on a new broker, and a new agent starts on the old broker. */
const OLD_IN_MIX: readonly Machine[] = ['b2', 'g2', 'a1'];
/** The Debian package of each program. */
const PROGRAMS = {
  ip: 'iproute2',
  ss: 'iproute2',
  nft: 'nftables',
  nsenter: 'util-linux',
  unshare: 'util-linux',
  curl: 'curl',
  openssl: 'openssl',
};
const DELAY_PROGRAMS = { vde_switch: 'vde-switch', wirefilter: 'vde-wirefilter' };
const OWN_PROCESSES = ['unshare', '--pid', '--fork', '--kill-child', '--mount-proc'];

export const network: Scenario = {
  rounds: 10,
  stores: BOTH_STORES,
  needsRoot: true,
  startsRedis: true,
  unguarded: 'its deployment always uses TLS and tokens',
  limitMs: 90 * 60_000,
  run: runDeployments,
};

async function runDeployments(trial: Trial, rounds: number, flags: ScenarioFlags): Promise<void> {
  const { store, isShort } = trial;
  const selected = selectParts(flags.faults);
  const parts = selected.filter(({ needsBackends }) => store === 'redis' || !needsBackends);
  for (const part of selected)
    if (!parts.includes(part)) trial.say(`${part.name}: skipped, because it needs --store redis`);
  requirePrograms(PROGRAMS);
  if (parts.some(({ needsDelay }) => needsDelay)) requirePrograms(DELAY_PROGRAMS);
  const backends = store === 'redis' ? await findBackends() : undefined;
  const needsRelease = flags.release || parts.some(({ variant }) => variant === 'mixed');
  const release = needsRelease ? obtainRelease(trial, flags['release-dir']) : undefined;
  const logs = mkdtempSync(join(tmpdir(), 'ringwatch-network-'));
  trial.say(`the logs and events are in ${logs}`);

  const failed: string[] = [];
  for (const variant of VARIANTS) {
    const names = parts.filter((part) => (part.variant ?? 'ipv4') === variant).map(({ name }) => name);
    if (names.length === 0) continue;
    const oldInVariant = variant === 'mixed' ? OLD_IN_MIX : [];
    const old = flags.release ? MACHINES : oldInVariant;
    const hasPassed = await runDeployment(trial, {
      variant,
      store,
      rounds,
      isShort,
      backends,
      parts: names,
      namespacePrefix: `ringwatch-${process.pid}-${variant}`,
      dataFolder: join(trial.folder, variant),
      logFolder: join(logs, variant),
      checkouts: Object.fromEntries(old.map((machine) => [machine, release])),
    });
    if (!hasPassed) failed.push(variant);
  }
  if (failed.length > 0) throw new Error(`checks failed in the deployment ${failed.join(', ')}; see ${logs}`);
}

/** @returns whether all parts passed. */
async function runDeployment(trial: Trial, plan: Plan): Promise<boolean> {
  mkdirSync(plan.dataFolder);
  mkdirSync(plan.logFolder);
  const namespaces = new Namespaces(plan.namespacePrefix);
  trial.onEnd(() => namespaces.remove());
  for (const machine of [SWITCH, ...MACHINES]) namespaces.add(machine);

  const main = [process.execPath, join(import.meta.dirname, 'main.ts'), JSON.stringify(plan)];
  const [program, ...args] = [...namespaces.on('client'), ...OWN_PROCESSES, ...main];
  const redisFolder = plan.backends === undefined ? [] : [dirname(plan.backends.redis)];
  const path = [process.env['PATH'], ...redisFolder].join(':');
  // These are the variables of the systemd units. Other scenarios change defaults through the environment.
  const env = { PATH: path, NODE_ENV: 'production', MALLOC_ARENA_MAX: '2' };
  const child = spawn(program as string, args, {
    env,
    cwd: plan.dataFolder,
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  let isAborted = false;
  trial.onEnd(() => {
    isAborted = true;
    child.kill('SIGKILL');
  });
  createInterface({ input: child.stdout }).on('line', trial.say);
  const [code] = (await once(child, 'close')) as [number | null];
  if (isAborted) throw new Error('the trial was aborted');
  return code === 0;
}

function requirePrograms(packages: Readonly<Record<string, string>>): void {
  const folders = (process.env['PATH'] ?? '').split(':');
  for (const [program, name] of Object.entries(packages)) {
    if (folders.some((folder) => existsSync(join(folder, program)))) continue;
    throw new Error(`cannot find ${program} on the PATH; install it (Debian: apt-get install ${name})`);
  }
}

async function findBackends(): Promise<Plan['backends']> {
  const redis = await ensureRedis();
  if (redis.reason !== undefined) throw new Error(redis.reason);
  const consul = await ensureConsul();
  if (consul.reason !== undefined) throw new Error(consul.reason);
  return { redis: redis.path, consul: consul.path };
}
