/**
 * Recovers a folder whose history is split: a start without its Redis has left the history in Redis, and
 * begun an embedded store. The move of that store into Redis joins both parts.
 */
import { BrokerApi, type GlobalFlags } from '@ringwatch/operator-client';
import { awaitSwitch } from './await-switch.ts';
import { EmbeddedMove } from './embedded-move.ts';

/** The folder has run on this Redis before, so only its free memory can be an obstacle. */
const OPTIONS = { rate: 100_000, ignoredChecks: ['persistence', 'eviction'], acceptsLoss: false };

/** Does nothing for any other folder. It never rejects. */
export async function recoverHistory(flags: GlobalFlags, say: (line: string) => void): Promise<void> {
  const broker = BrokerApi.of(flags);
  const move = new EmbeddedMove(broker, OPTIONS);
  await awaitSwitch(broker);
  if (!(await move.hasEarlierHistory().catch(() => false))) return;
  say('an earlier start without --redis has split the history; moving its embedded part into Redis');
  try {
    await move.run();
    say('the history is complete again; "ringwatch store delete-embedded" frees the disk space');
  } catch (error) {
    say(`warning: ${(error as Error).message}; run "ringwatch store move --from embedded" to finish`);
  }
}
