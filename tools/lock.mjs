// A lock between processes. It runs before dependencies are installed, so it needs only Node.
import { linkSync, readFileSync, rmSync, writeFileSync } from 'node:fs';

const CHECK_MS = 200;

/**
 * Waits for the lock `file` and returns a function that releases it. The lock keeps processes from replacing
 * each other's files in a shared directory. A lock whose process has exited is ignored.
 */
export function lock(file) {
  const own = `${file}.${process.pid}`;
  // Create the lock as a hard link, so that it is never seen empty.
  writeFileSync(own, String(process.pid));
  for (;;) {
    try {
      linkSync(own, file);
      rmSync(own);
      return () => rmSync(file, { force: true });
    } catch (error) {
      if (error.code !== 'EEXIST') throw error;
    }
    if (isRunning(Number(readIfThere(file))))
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, CHECK_MS);
    else rmSync(file, { force: true });
  }
}

function readIfThere(file) {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}

/** A zombie has exited, although it still accepts signals. */
function isRunning(pid) {
  if (/\) Z [^)]*$/.test(readIfThere(`/proc/${pid}/stat`))) return false;
  try {
    return pid > 0 && process.kill(pid, 0);
  } catch (error) {
    return error.code === 'EPERM';
  }
}
