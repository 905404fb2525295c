/** A trial of `nx run e2e:chaos`, once and briefly, as a process of its own. */
import { execFile } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

const MAIN = join(import.meta.dirname, 'main.ts');

/**
 * The last line of a trial that passed; its data is below `dir`. @throws with all that one printed which did
 * not.
 */
export async function briefly(scenario: string, store: string, dir = tmpdir()): Promise<string | undefined> {
  const args = [MAIN, scenario, '--store', store, '--short', '--seed', '1'];
  const trial = promisify(execFile)(process.execPath, args, { env: { ...process.env, TMPDIR: dir } });
  const { stdout } = await trial.catch((error: { stdout: string }) => {
    throw new Error(error.stdout);
  });
  return stdout.trimEnd().split('\n').at(-1);
}
