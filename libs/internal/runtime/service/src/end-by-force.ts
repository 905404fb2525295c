import { Worker } from 'node:worker_threads';

// Counts steps as `startWatchdog` does, so that a pause of the whole process does not use up the deadline.
const PROGRAM = `
const { workerData } = require('node:worker_threads');
const wait = (leftMs) => {
  if (leftMs > 0) setTimeout(wait, Math.min(leftMs, 1000), leftMs - 1000);
  else process.kill(process.pid, 'SIGKILL');
};
wait(workerData);
`;

/**
 * Kills this process after it has run for another `afterMs`. The timer has its own thread, because a main
 * thread that is blocked in a native call runs no timers. The thread does not keep the process alive.
 */
export function endByForce(afterMs: number): void {
  new Worker(PROGRAM, { eval: true, workerData: afterMs, execArgv: [] }).unref();
}
