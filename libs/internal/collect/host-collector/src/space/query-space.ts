/** Two ways to query a file system's space. */
import { execFile } from 'node:child_process';
import { statfs } from 'node:fs/promises';
import { Fault } from '@ringwatch/kernel';
import type { Space } from '../proc/mounts.ts';
import type { SpaceQuery } from './space-meter.ts';

/** Fragment size, blocks (total, free, available) and inodes (total, free). */
const FORMAT = '%S %b %f %a %c %d';

/** Calls statfs on Node's thread pool. Block counts are in fragments if the two sizes differ. */
export async function queryOnThread(path: string): Promise<Space> {
  const { frsize, bsize, blocks, bfree, bavail, files, ffree } = await statfs(path);
  return { bsize: frsize || bsize, blocks, bfree, bavail, files, ffree };
}

/** Runs `stat` from coreutils or busybox in a subprocess. */
export function queryInSubprocess(path: string): SpaceQuery {
  let stop = (): void => undefined;
  const answer = new Promise<Space>((resolve, reject) => {
    const child = execFile('stat', ['-f', '-c', FORMAT, '--', path], (error, stdout, stderr) => {
      const fields = stdout.split(' ').map(Number);
      const [bsize = Number.NaN, blocks = Number.NaN, bfree = Number.NaN, bavail = Number.NaN] = fields;
      const [files = 0, ffree = 0] = fields.slice(4);
      if (error !== null) reject(new Fault('unavailable', stderr.trim() || error.message, { cause: error }));
      else if (Number.isNaN(bsize + bavail))
        reject(new Fault('data_loss', `unexpected output from stat: ${stdout}`));
      else resolve({ bsize, blocks, bfree, bavail, files, ffree });
    });
    child.unref();
    stop = () => void child.kill('SIGKILL');
  });
  return { answer, stop };
}
