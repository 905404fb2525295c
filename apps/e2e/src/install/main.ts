/**
 * `nx run e2e:git-install`: installs the committed state of this checkout from a `git+file://` URL, starts
 * it, sends a report and reads it back. It takes minutes, because npm builds the package. Run as root, it
 * works as the user `nobody`, who must be able to run the machine's Node and npm.
 */
import { deepStrictEqual, match, ok } from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, lstatSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../system.ts';
import { awaitQuic, readLatest, sendReport, userEnvironment, UserFolder } from './installed-package.ts';

const NOBODY = 65_534;
/** npm itself leaves a compile cache of 3 MB. */
const LEFTOVER_BYTES_MAX = 5_000_000;
const isRoot = process.getuid?.() === 0;
const home = mkdtempSync(join(tmpdir(), 'ringwatch-git-install-'));
const [repository, project] = [join(home, 'ringwatch.git'), join(home, 'project')];
const temporary = join(home, 'tmp');
/** Nx ignores TMPDIR. */
const caches = [temporary, join(home, '.nx'), `/tmp/.nx/${isRoot ? NOBODY : process.getuid?.()}`];

function measureCaches(): number {
  const paths = globSync(caches.map((folder) => `${folder}/**`));
  return paths.reduce((bytes, path) => bytes + lstatSync(path).size, 0);
}

try {
  execFileSync('git', ['clone', '--quiet', '--bare', '--no-local', ROOT, repository]);
  const commit = execFileSync('git', ['rev-parse', '--short=7', 'HEAD'], {
    cwd: repository,
    encoding: 'utf8',
  });
  mkdirSync(project);
  mkdirSync(temporary);
  writeFileSync(join(project, 'package.json'), '{}');
  if (isRoot) execFileSync('chown', ['-R', `${NOBODY}:${NOBODY}`, home]);
  // The new home has no npm configuration, so the registry is passed on. `npm config` fails in a workspace.
  const registry = execFileSync('npm', ['config', 'get', 'registry'], { cwd: ROOT, encoding: 'utf8' }).trim();
  const env = { ...userEnvironment(), HOME: home, TMPDIR: temporary, npm_config_registry: registry };
  const user = new UserFolder(project, isRoot ? { env, uid: NOBODY, gid: NOBODY } : {});
  console.log(
    `installing as ${(await user.run('id', '-un')).trim()} on Node ${await user.run('node', '-v')}`,
  );
  const cachedBytes = measureCaches();
  await user.run('npm', 'install', '--no-audit', '--no-fund', `git+file://${repository}`);
  const leftoverBytes = measureCaches() - cachedBytes;
  console.log(`the installation left ${leftoverBytes} bytes in caches, besides npm's packages`);
  ok(leftoverBytes <= LEFTOVER_BYTES_MAX, `at most ${LEFTOVER_BYTES_MAX} bytes may be left`);
  match(
    await user.run('node_modules/.bin/ringwatch', '--version'),
    new RegExp(`commit ${commit.trim()}\\w*\\)`),
  );
  const system = await user.start();
  try {
    await sendReport(system, {
      hostId: 'web-1',
      timestamp: Math.floor(Date.now() / 1_000),
      metrics: { a: 17 },
    });
    deepStrictEqual(await readLatest(system, 'web-1'), { a: 17 });
    await awaitQuic(system);
  } finally {
    await system.stop();
  }
  console.log('installed from git, started, and read a report back');
} finally {
  rmSync(home, { recursive: true, force: true });
}
