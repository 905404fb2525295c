/**
 * Checks every history in the directory that LINEARIZABILITY_DIR names. Prints a line for each unexpected
 * result, then `N passed, N failed`.
 *
 * Exits with 1 if a result is wrong, and with 2 if there is nothing to check.
 */
import { Fault, toFault } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { checkJepsenHistory, jepsenFolder, listJepsenHistories } from './jepsen-histories.ts';

try {
  const source = jepsenFolder();
  if (!source.available) throw new Fault('failed_precondition', source.reason);
  const histories = listJepsenHistories(source.folder);
  const startedMs = systemClock.monotonicMs();
  const failures = histories.flatMap((history) => {
    try {
      return checkJepsenHistory(history, systemClock) ?? [];
    } catch (error) {
      return `${history.name}: ${toFault(error).message}`;
    }
  });
  for (const failure of failures) console.log(failure);
  const tookMs = Math.round(systemClock.monotonicMs() - startedMs);
  console.log(`${histories.length} histories in ${tookMs} ms`);
  console.log(`${histories.length - failures.length} passed, ${failures.length} failed`);
  process.exitCode = failures.length === 0 ? 0 : 1;
} catch (error) {
  console.error(`linearizability: ${toFault(error).message}`);
  process.exitCode = 2;
}
