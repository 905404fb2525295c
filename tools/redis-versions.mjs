// Runs the Redis contract suites against the oldest supported Redis, the newest Redis and the newest Valkey.
// `npm test` uses only Debian's Redis. The servers come from conda-forge, so this needs micromamba.
//
//     node tools/run.mjs nx run tools:redis-versions [-- SERVER…]
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { startServices } from './services/index.mjs';
import { projectOf } from './services/projects.mjs';

/** The conda-forge package of each server. Each package contains `redis-server` and `redis-cli`. */
const PACKAGES = { 'redis-6.2': 'redis-server=6.2', redis: 'redis-server', valkey: 'valkey-server' };
/** Runs all apps with the documented ACL lines. */
const ACL_SPEC = 'apps/e2e/src/access/backend-acls.e2e.spec.ts';
const USES_REDIS = /testServer\('redis'\)|startRedis/;

const root = dirname(dirname(fileURLToPath(import.meta.url)));

/** Returns the contract specs that use a Redis server, and {@link ACL_SPEC}, by project. */
function redisSpecs() {
  const options = { cwd: root, encoding: 'utf8' };
  const specs = execFileSync('git', ['ls-files', 'libs/*.contract.spec.ts'], options).trim().split('\n');
  const selected = specs.filter((path) => USES_REDIS.test(readFileSync(join(root, path), 'utf8')));
  return Map.groupBy([...selected, ACL_SPEC], projectOf);
}

/** Installs a package into `prefix`, and returns its version. */
function install(spec, prefix) {
  const args = ['create', '--quiet', '--yes', '--prefix', prefix, '--override-channels', '-c', 'conda-forge'];
  const { status, error } = spawnSync('micromamba', [...args, spec], { stdio: 'inherit' });
  if (error !== undefined) throw new Error(`cannot run micromamba (${error.message}); put it on PATH`);
  if (status !== 0)
    throw new Error(`cannot install ${spec} from conda-forge: micromamba exited with ${status}`);
  const banner = execFileSync(join(prefix, 'bin', 'redis-server'), ['--version'], { encoding: 'utf8' });
  return /v=(\S+)/.exec(banner)[1];
}

/** Runs the specs with the programs in `bin` first on PATH. Returns the projects whose specs failed. */
async function runSpecs(bin) {
  const { PATH } = process.env;
  process.env.PATH = `${bin}${delimiter}${PATH}`;
  const services = await startServices();
  try {
    if (services.reasons.length > 0) throw new Error(services.reasons.join('; '));
    const urls = {
      RINGWATCH_TEST_REDIS_URL: services.redisUrl,
      RINGWATCH_TEST_CONSUL_URL: services.consulUrl,
    };
    const failed = [];
    for (const [project, specs] of redisSpecs()) {
      const mode = specs.includes(ACL_SPEC) ? 'e2e' : 'contract';
      const args = ['run', '--mode', mode, ...specs.map((path) => join(root, path))];
      const options = { cwd: join(root, project), env: { ...process.env, ...urls }, stdio: 'inherit' };
      const [code] = await once(spawn('vitest', args, options), 'close');
      if (code !== 0) failed.push(project);
    }
    return failed;
  } finally {
    await services.stop();
    process.env.PATH = PATH;
  }
}

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(PACKAGES);
const unknown = names.find((name) => !Object.hasOwn(PACKAGES, name));
if (unknown !== undefined) {
  console.error(`unknown server "${unknown}": expected ${Object.keys(PACKAGES).join(', ')}`);
  process.exit(2);
}
// The specs must use the installed server, not one that the environment names.
delete process.env.RINGWATCH_TEST_REDIS_URL;
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-redis-versions-'));
const results = [];
try {
  for (const name of names) {
    const version = install(PACKAGES[name], join(folder, name));
    const failed = await runSpecs(join(folder, name, 'bin'));
    results.push(`${name} ${version}: ${failed.length === 0 ? 'passed' : `failed in ${failed.join(', ')}`}`);
    if (failed.length > 0) process.exitCode = 1;
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
  console.log(results.join('\n'));
}
