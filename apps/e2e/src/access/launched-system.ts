/** `ringwatch start` as a given user, with the routes and rpcs that its processes declare. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, constants, mkdtempSync, readFileSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { vi } from 'vitest';
import { routesOf, type Route } from '../declared-routes.ts';
import { freePortBase } from '../launcher.ts';
import { appMain } from '../system.ts';

interface Summary {
  readonly data: string;
  readonly brokers: readonly ServingApp[];
  readonly configSync: ServingApp;
  readonly gateway: ServingApp;
  readonly agent: ServingApp;
  readonly services?: { readonly servers: readonly { readonly name: string; readonly port: number }[] };
}

export interface ServingApp {
  readonly name: string;
  readonly url: string;
  readonly grpc?: string;
}

export interface LaunchedSystem extends Summary, AsyncDisposable {
  readonly pid: number;
  readonly routesOf: (app: ServingApp, kind: 'http' | 'call') => Promise<readonly Route[]>;
}

/** The data folder's parent is open to all users, as `/srv` is. */
export async function launchAs(uid: number, ...flags: readonly string[]): Promise<LaunchedSystem> {
  const home = mkdtempSync(join(tmpdir(), 'ringwatch-owner-'));
  chmodSync(tmpdir(), statSync(tmpdir()).mode | constants.S_IXOTH);
  chmodSync(home, 0o755);
  chownSync(home, uid, -1);
  const args = ['start', '--json', '--data', join(home, 'data'), '--port-base', String(await freePortBase())];
  const child = spawn(process.execPath, [appMain('cli'), ...args, ...flags], {
    ...(uid !== process.geteuid?.() && { uid, gid: uid }),
    cwd: home,
    env: { ...process.env, RINGWATCH_LOG_LEVEL: 'debug' },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let errors = '';
  child.stderr.on('data', (chunk: Buffer) => (errors += chunk.toString()));
  const closed = once(child, 'close');
  const first = await createInterface({ input: child.stdout })[Symbol.asyncIterator]().next();
  if (first.done) throw new Error(`the start has failed:\n${errors}`);
  const summary = JSON.parse(first.value) as Summary;
  const readRoutes = ({ name }: ServingApp, kind: 'http' | 'call'): readonly Route[] => {
    const lines = readFileSync(join(summary.data, `${name}.log`), 'utf8').split('\n');
    const routes = routesOf({ lines }, kind);
    if (routes.length === 0) throw new Error(`${name} has logged no routes of the kind ${kind}`);
    return routes;
  };
  return {
    ...summary,
    pid: child.pid as number,
    routesOf: (app, kind) => vi.waitFor(() => readRoutes(app, kind), 10_000),
    [Symbol.asyncDispose]: async () => {
      child.kill('SIGINT');
      await closed;
    },
  };
}
