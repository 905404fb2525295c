/** One process of each app of a checkout, with access rules and without any data of its own. */
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startApp, waitUntilReady, type App, type RunningApp } from '../programs.ts';

const ROLES = {
  admin: ['report', 'read', 'metrics', 'configure', 'operate'],
  limited: ['report:web-*', 'read:web-*'],
};
export type Role = keyof typeof ROLES;

const TOKEN_IDS: Record<Role, string> = { admin: 'a'.repeat(12), limited: 'b'.repeat(12) };
const SECRET = Buffer.alloc(32, 'test').toString('base64url');

export function formatToken(role: Role): string {
  return `rw_${TOKEN_IDS[role]}_${SECRET}`;
}

export class System {
  readonly checkout: string;
  /** The working directory of the apps and of the CLI. It has the file `ROLE.token` for each role. */
  readonly folder = mkdtempSync(join(tmpdir(), 'ringwatch-behaviour-'));
  readonly #running = new Map<App, RunningApp>();

  constructor(checkout: string) {
    this.checkout = checkout;
    const hash = createHash('sha256').update(SECRET).digest('hex');
    const tokens: Record<string, object> = {};
    for (const role of Object.keys(ROLES) as Role[]) {
      tokens[TOKEN_IDS[role]] = { name: role, role, hash };
      writeFileSync(join(this.folder, `${role}.token`), formatToken(role));
    }
    writeFileSync(join(this.folder, 'access.json'), JSON.stringify({ version: 1, roles: ROLES, tokens }));
  }

  /** Starts the app at its first use, so that the agent reports no data before the calls that need it. */
  async open(app: App): Promise<RunningApp> {
    const known = this.#running.get(app);
    if (known !== undefined) return known;
    const flags = ['--access', 'access.json', ...(await this.#planFlags(app))];
    const started = await startApp(this.checkout, app, this.folder, flags);
    this.#running.set(app, started);
    await waitUntilReady(app, started.http);
    return started;
  }

  async stop(): Promise<void> {
    await Promise.all(Array.from(this.#running.values(), (app) => app.stop()));
    rmSync(this.folder, { recursive: true, force: true });
  }

  async #planFlags(app: App): Promise<string[]> {
    const server = ['--self-report-interval-ms', '0', '--process-name', app];
    if (app === 'config-sync') return [...server, '--no-storage-discovery'];
    const configSync = await this.open('config-sync');
    const consul = ['--consul-url', configSync.http, '--consul-token-file', 'admin.token'];
    if (app === 'broker') return [...server, ...consul];
    const broker = await this.open('broker');
    const brokers = ['--brokers', broker.grpc as string];
    if (app === 'agent') return [...brokers, '--host-id', 'agent'];
    const writes = ['--config-sync-url', configSync.http, '--config-sync-token-file', 'admin.token'];
    return [...server, ...consul, ...brokers, ...writes];
  }
}
