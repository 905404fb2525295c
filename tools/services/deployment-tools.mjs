// Finds the programs that validate the deployment files. Debian 12's kubectl and docker-compose are too old
// for these files, so missing ones are installed from conda-forge if the machine has micromamba.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';

const INSTALL_TIMEOUT_MS = 300_000;
const cache = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'ringwatch');

/** `{ path }` or `{ reason }` for each program. It never throws. */
export async function ensureDeploymentTools() {
  const analyze = onPath('systemd-analyze');
  return {
    systemdAnalyze: analyze
      ? { path: analyze }
      : { reason: 'systemd-analyze is not on PATH: install systemd' },
    kubectl: await ensure('kubectl', 'kubernetes-client'),
    compose: await ensure('docker-compose', 'docker-compose'),
  };
}

async function ensure(program, condaPackage) {
  const prefix = join(cache, `conda-${condaPackage}`);
  const path = onPath(program) ?? join(prefix, 'bin', program);
  if (existsSync(path)) return { path };
  const args = ['create', '-y', '-q', '-p', prefix, '--override-channels', '-c', 'conda-forge', condaPackage];
  try {
    await promisify(execFile)('micromamba', args, { timeout: INSTALL_TIMEOUT_MS });
    return { path };
  } catch (error) {
    return { reason: `${program} is not on PATH, and micromamba could not install it: ${error.message}` };
  }
}

function onPath(program) {
  const folders = (process.env.PATH ?? '').split(delimiter);
  return folders.map((folder) => join(folder, program)).find((path) => existsSync(path));
}
