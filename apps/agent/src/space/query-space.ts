/** Two ways to query a file system's space. */
import { execFile } from 'node:child_process';
import { statfs } from 'node:fs/promises';
import { Fault } from '@ringwatch/kernel';
import type { Space } from '../proc/mounts.ts';
import type { SpaceQuery } from './space-meter.ts';

/** Calls statfs on Node's thread pool. Block counts are in fragments if the two sizes differ. */
export async function queryOnThread(path: string): Promise<Space> {
  const { frsize, bsize, blocks, bfree, bavail } = await statfs(path);
  return { bsize: frsize || bsize, blocks, bfree, bavail };
}

/** Runs `stat` from coreutils or busybox in a subprocess. */
export function queryInSubprocess(path: string): SpaceQuery {
  let stop = (): void => undefined;
  const answer = new Promise<Space>((resolve, reject) => {
    const child = execFile('stat', ['-f', '-c', '%S %b %f %a', '--', path], (error, stdout, stderr) => {
      const [bsize = Number.NaN, blocks = Number.NaN, bfree = Number.NaN, bavail = Number.NaN] = stdout
        .split(' ')
        .map(Number);
      if (error !== null) reject(new Fault('unavailable', stderr.trim() || error.message, { cause: error }));
      else if (Number.isNaN(bsize + bavail))
        reject(new Fault('data_loss', `unexpected output from stat: ${stdout}`));
      else resolve({ bsize, blocks, bfree, bavail });
    });
    child.unref();
    stop = () => void child.kill('SIGKILL');
  });
  return { answer, stop };
}
