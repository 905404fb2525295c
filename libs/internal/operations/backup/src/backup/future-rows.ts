/** Lets a restore return the rows that a cluster accepted while its clock was ahead. */
import { isFromFuture } from '@ringwatch/kernel';
import type { PlainReport } from '@ringwatch/metrics';
import type { SampleLine } from '@ringwatch/samples';
import type { RestoreSession } from './restore-session.ts';

/** The limit rises in these steps, and one more step covers the skew between the machines. */
const STEP_MS = 3_600_000;

type Row = PlainReport | SampleLine;

/** Yields each page once the brokers accept its timestamps. */
export async function* admitFutureRows(
  pages: AsyncIterable<readonly Row[]>,
  session: Pick<RestoreSession, 'acceptFuture'>,
  log: (line: string) => void,
): AsyncGenerator<readonly Row[]> {
  let earliestMs = Infinity;
  for await (const page of pages) {
    const nowMs = Date.now();
    for (const timeMs of page.map(readLastTimeMs)) {
      if (!isFromFuture(timeMs, nowMs)) continue;
      earliestMs = Math.min(earliestMs, timeMs);
      const steps = Math.ceil((timeMs - nowMs) / STEP_MS) + 1;
      await session.acceptFuture(steps * STEP_MS);
    }
    yield page;
  }
  if (earliestMs === Infinity) return;
  log(
    `warning: the backup has data from the future, such as ${new Date(earliestMs).toISOString()}; ` +
      'check the clocks, and remove misdated data with ringwatch series delete --start',
  );
}

/** The timestamps of a line of a backup ascend. */
function readLastTimeMs(row: Row): number {
  return 'timestampsMs' in row ? (row.timestampsMs.at(-1) ?? 0) : row.timestamp * 1_000;
}
