// Selects and runs the specs that depend on the version of Redis or Consul.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { startServices } from '../services/index.mjs';
import { projectOf } from '../services/projects.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** These specs do not administer Redis, so they also run with the commands of a managed service. */
export const MANAGED_SPECS = ['apps/e2e/src/storage/redis-system.full.e2e.spec.ts'];
export const SYSTEM_SPECS = [
  ...MANAGED_SPECS,
  'apps/e2e/src/install/with-services.e2e.spec.ts',
  'apps/e2e/src/access/backend-acls.e2e.spec.ts',
  'apps/e2e/src/storage/redis-blocks.e2e.spec.ts',
];

/** Returns the libraries' contract specs whose text matches. */
export function findContractSpecs(pattern) {
  const options = { cwd: root, encoding: 'utf8' };
  const specs = execFileSync('git', ['ls-files', 'libs/*.contract.spec.ts'], options).trim().split('\n');
  return specs.filter((path) => pattern.test(readFileSync(join(root, path), 'utf8')));
}

/** Runs the specs with the servers on PATH. Returns the projects whose specs failed. */
export async function runSpecs(specs) {
  // A server that the environment names may have another version.
  delete process.env.RINGWATCH_TEST_REDIS_URL;
  delete process.env.RINGWATCH_TEST_CONSUL_URL;
  const services = await startServices();
  try {
    if (services.reasons.length > 0) throw new Error(services.reasons.join('; '));
    const env = {
      ...process.env,
      RINGWATCH_TEST_REDIS_URL: services.redisUrl,
      RINGWATCH_TEST_CONSUL_URL: services.consulUrl,
    };
    const failed = [];
    for (const [project, paths] of Map.groupBy(specs, projectOf)) {
      const isSystem = project === 'apps/e2e';
      const args = ['run', '--mode', isSystem ? 'e2e' : 'contract', ...paths.map((path) => join(root, path))];
      const variables = isSystem ? { ...env, FULL_TESTS: 'true' } : env;
      const vitest = spawn('vitest', args, { cwd: join(root, project), env: variables, stdio: 'inherit' });
      const [code] = await once(vitest, 'close');
      if (code !== 0) failed.push(project);
    }
    return failed;
  } finally {
    await services.stop();
  }
}

export function describeResult(server, failed) {
  return `${server}: ${failed.length === 0 ? 'passed' : `failed in ${failed.join(', ')}`}`;
}
