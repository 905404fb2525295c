/**
 * Repeats the fault scenarios of the process tests: a paused follower, a busy main thread, kill -9 under load
 * and a failing disk. Prints one line per scenario, then `N passed, N failed`.
 *
 * usage: npm run bench -- raft-faults [PAUSES [KILLS]]
 */
import { argv, exit } from 'node:process';
import { RaftCluster } from '../src/raft/raft-cluster.ts';
import {
  blockMainThread,
  failSync,
  killUnderLoad,
  pauseFollower,
  type Undisturbed,
} from '../src/raft/fault-scenarios.ts';
import { ensureProgram } from '../src/system.ts';

const pauses = Number(argv[2] ?? 20);
const kills = Number(argv[3] ?? 50);
let passed = 0;
let failed = 0;

await undisturbed('a follower stopped for 3 s', pauseFollower);
await undisturbed('main threads busy for 3 s', blockMainThread);
await attempt(`${kills} rounds of kill -9 under load`, () => killUnderLoad(kills, 1));
await attempt('EIO from fdatasync', async () => failSync(await ensureProgram('strace')));
console.log(`${passed} passed, ${failed} failed`);
exit(failed === 0 ? 0 : 1);

async function undisturbed(
  name: string,
  scenario: (cluster: RaftCluster) => Promise<Undisturbed>,
): Promise<void> {
  await attempt(`${name}, ${pauses} times`, async () => {
    const cluster = await RaftCluster.start();
    let changed = 0;
    for (let i = 0; i < pauses; i++) {
      const { term, termsAfter } = await scenario(cluster);
      if (termsAfter.some((after) => after !== term)) changed++;
    }
    await cluster.stop();
    if (changed > 0) throw new Error(`the term changed ${changed} times`);
    return { termChanges: changed };
  });
}

async function attempt(name: string, run: () => Promise<object>): Promise<void> {
  try {
    console.log(JSON.stringify({ bench: 'raft-faults', name, ...(await run()) }));
    passed++;
  } catch (error) {
    console.log(`${name}: ${String(error)}`);
    failed++;
  }
}
