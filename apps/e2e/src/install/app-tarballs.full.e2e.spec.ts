/** The tarballs of `npm run package`, used only through the READMEs that they contain. */
// @module-tag redis
// @module-tag consul
import { execFile } from 'node:child_process';
import { copyFileSync, globSync, mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, posix } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, expect, test } from 'vitest';
import { listBlocks, runExamples } from '../manual/run-page.ts';
import { ROOT } from '../system.ts';
import {
  listFindings,
  readReadmes,
  readSharedBlock,
  SERVERS,
  startSystem,
  STORES,
  tryCommands,
  tryExamples,
  WAIT,
} from './app-readmes.ts';
import { UserFolder } from './installed-package.ts';

const RELATIVE_LINK = /(?<=\]\()(?!https?:|mailto:)[^)#\s]+(?=[)#])/g;
const execute = promisify(execFile);
const packages = mkdtempSync(join(tmpdir(), 'ringwatch-packages-'));
const user = new UserFolder(mkdtempSync(join(tmpdir(), 'ringwatch-user-')));
const installed = join(user.path, 'node_modules/@ringwatch');

async function tar(...args: string[]): Promise<string> {
  return (await execute('tar', args, { cwd: packages })).stdout;
}

/** Copies the app's tarball into the user's folder. @returns its README. */
async function fetchTarball(app: string): Promise<string> {
  const [tarball = ''] = globSync(`ringwatch-${app}-[0-9]*.tgz`, { cwd: packages });
  copyFileSync(join(packages, tarball), join(user.path, tarball));
  return tar('-xzOf', tarball, 'package/README.md');
}

beforeAll(async () => {
  await execute(process.execPath, ['tools/package.mjs', packages], { cwd: ROOT });
  const readmes = await Promise.all(SERVERS.map(fetchTarball));
  const [agentInstall] = listBlocks(await fetchTarball('agent'));
  const script = [readSharedBlock(readmes, 'Install'), agentInstall?.code].join('\n');
  await user.run('env', 'npm_config_audit=false', 'bash', '-ec', script);
});

test('every tarball has a README, whose links stay within the tarball', async () => {
  const tarballs = globSync('**/*.tgz', { cwd: packages });
  expect(tarballs.length).toBeGreaterThan(SERVERS.length);
  for (const tarball of tarballs) {
    const files = (await tar('-tzf', tarball)).split('\n');
    const links = (await tar('-xzOf', tarball, 'package/README.md')).match(RELATIVE_LINK) ?? [];
    const isPacked = (path: string): boolean => files.some((file) => `${file}/`.startsWith(`${path}/`));
    const dead = links.filter((link) => !isPacked(posix.join('package', link)));
    expect(dead.map((link) => `${tarball}: ${link}`)).toEqual([]);
  }
});

test.each(STORES)('the installed servers and an agent form one system on %s', async (stores) => {
  const readmes = readReadmes(installed);
  await using system = await startSystem(readmes, stores, join(user.path, 'node_modules/.bin'));
  const query = async (expression: string): Promise<unknown> => {
    const command = `curl http://127.0.0.1:7301/prometheus/api/v1/query -d 'query=${expression}'`;
    return JSON.parse(await system.shell.run(system.localise(command)));
  };
  const hasValue = (value: string): object => ({
    data: { result: [{ value: [expect.any(Number), value] }] },
  });

  expect(await tryExamples(readmes, system)).toEqual([2, 2, 1]);
  await expect.poll(() => query('count(ringwatch_ready)'), WAIT).toMatchObject(hasValue('3'));
  await tryCommands(system);
  await expect.poll(() => listFindings(system), WAIT).toEqual([]);
  await runExamples(system.shell, system.localise(readFileSync(join(installed, 'agent/README.md'), 'utf8')));
  await expect.poll(() => query('count(load1{role="db"})'), WAIT).toMatchObject(hasValue('1'));
});
