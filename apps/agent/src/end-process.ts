/**
 * Exits even if pool threads are blocked. `process.exit` joins Node's thread pool, and a thread that queries
 * a dead file system never returns. `execve` replaces the process without waiting.
 */
export function endProcess(code: number, stuck: boolean): void {
  if (!stuck) process.exit(code);
  try {
    process.execve?.('/bin/sh', ['sh', '-c', `exit ${code}`], {});
  } finally {
    process.kill(process.pid, 'SIGKILL'); // There is no shell.
  }
}
