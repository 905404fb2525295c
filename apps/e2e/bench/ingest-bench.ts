import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

/** Runs the broker's `ingest` benchmark, which prints its own lines. */
export async function runIngestBench(mib: number, rounds: number, systems: string): Promise<void> {
  const program = fileURLToPath(new URL('../../broker/bench/ingest.ts', import.meta.url));
  const child = spawn(process.execPath, [program, String(mib), String(rounds), systems], {
    stdio: 'inherit',
  });
  const [code] = await once(child, 'close');
  if (code !== 0) throw new Error(`ingest exited with ${code}`);
}
