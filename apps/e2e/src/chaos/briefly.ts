/** Runs one short trial of `nx run e2e:chaos` in its own process. */
import { execFile } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

const MAIN = join(import.meta.dirname, 'main.ts');

/**
 * Runs a trial with its data under `dir` and returns its last line.
 * @throws with its full output if it fails.
 */
export async function briefly(scenario: string, store: string, dir = tmpdir()): Promise<string | undefined> {
  const args = [MAIN, scenario, '--store', store, '--short', '--seed', '1'];
  const trial = promisify(execFile)(process.execPath, args, { env: { ...process.env, TMPDIR: dir } });
  const { stdout } = await trial.catch((error: { stdout: string }) => {
    throw new Error(error.stdout);
  });
  return stdout.trimEnd().split('\n').at(-1);
}
