/**
 * Preloaded into each app by the launcher. Shuts the app down gracefully when the launcher is gone.
 *
 * The app's standard input is a pipe that the launcher holds and never writes to. The kernel closes the pipe
 * however the launcher exits, `kill -9` included. Worker threads load this module too, and ignore the pipe.
 */
import { isMainThread } from 'node:worker_threads';

if (isMainThread) {
  process.stdin.on('end', () => process.kill(process.pid, 'SIGTERM'));
  process.stdin.on('error', () => process.kill(process.pid, 'SIGTERM'));
  process.stdin.resume();
  process.stdin.unref(); // The pipe must not keep a stopped app alive.
}
