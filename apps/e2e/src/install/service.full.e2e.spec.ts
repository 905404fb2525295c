/** `ringwatch service install` from the tarball, on a machine with a real systemd. */
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ROOT } from '../system.ts';
import { until } from '../until.ts';
import { userEnvironment, UserFolder } from './installed-package.ts';
import { CAN_BUILD_MACHINES, Machines } from './namespace-machines.ts';

const SOON = { timeout: 120_000, interval: 500 };
/** systemd expands two of these characters, and splits words at the third. */
const FOLDER = "'100% $HOME'";

test.runIf(CAN_BUILD_MACHINES)(
  'the folder of a terminal becomes a service',
  { timeout: 600_000 },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'ringwatch-service-'));
    const [first, cache] = [join(folder, 'first'), join(folder, 'npm-cache')];
    mkdirSync(first);
    // The machine has no route to a registry, so this installation fills the cache for it.
    await new UserFolder(first, { env: { ...userEnvironment(), npm_config_cache: cache } }).install(ROOT);
    const name = readdirSync(first).find((file) => file.endsWith('.tgz')) as string;
    copyFileSync(join(first, name), join(cache, name));
    const machines = await Machines.start(folder, cache);
    onTestFinished(async () => {
      await machines.stop();
      rmSync(folder, { recursive: true, force: true });
    });
    const server = await machines.open(1);
    await server.asRoot(
      `cd ~user && echo {} > package.json && npm install --no-audit ${join(cache, name)} && chown -R user: .`,
    );
    const ringwatch = (words: string): Promise<string> =>
      server.asUser(`npx ringwatch --data ${FOLDER} ${words}`).catch((error: Error) => error.message);

    const terminal = server.openTerminal(`npx ringwatch start --single --listen 0.0.0.0 --data ${FOLDER}`);
    await until('the launcher', () => terminal.output().includes('Open http'));
    const install = /(?<=sudo ).*/.exec(await ringwatch('service install'))?.[0] ?? '';
    expect(await server.asRoot(install)).toContain('stop the running "ringwatch start"');
    await terminal.interrupt();
    expect(await server.asRoot(install)).toContain('installed and started');
    await expect.poll(() => ringwatch('hosts list'), SOON).toMatch(/machine-1 .*online/);

    expect(await server.asRoot('systemctl is-enabled ringwatch')).toBe('enabled\n');
    const pid = '$(systemctl show --property MainPID --value ringwatch)';
    expect(await server.asRoot(`ps -o user= ${pid}`)).toBe('user\n');
    await server.asRoot('systemctl reload ringwatch');
    await server.asRoot('systemctl kill --signal KILL ringwatch');
    await expect.poll(() => ringwatch('status'), SOON).not.toContain('exited with');
    expect(await server.asRoot('journalctl -u ringwatch')).toContain('Open https://10.0.0.1:7301/');
    expect(await server.asRoot('systemctl stop ringwatch; systemctl show -p Result ringwatch')).toContain(
      'success',
    );
  },
);
