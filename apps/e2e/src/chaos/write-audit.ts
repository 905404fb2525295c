/** Reads the data of `numbered-writes.ts` back from a launched system. */
import assert from 'node:assert/strict';
import { scrape } from '../scrape.ts';
import { until } from '../until.ts';
import type { LaunchedSystem } from './launched-system.ts';
import { checkAllReports, CHECKED_QUERIES } from './numbered-queries.ts';
import { IMPORTED_SERIES } from './numbered-writes.ts';

const SHORT_LOG = { RINGWATCH_RETAINED_MS: '1000', RINGWATCH_TRIM_DELAY_MS: '1000' };
/** The newest control entries, self-reports and reports of the agent stay in the log. */
const TRIMMED_LOG_BYTES_MAX = 256 * 1_024;
/** On Redis, a report stays in the log until its window has ended and is packed. */
const WITHIN_A_WINDOW = { timeoutMs: 900_000, intervalMs: 1_000 };

/** Compares all acknowledged rounds. @returns their number of reports and samples. */
export async function checkWrites(system: LaunchedSystem, timesMs: readonly number[]): Promise<string> {
  const { url } = system.apps.gateway;
  for (const query of Object.values(CHECKED_QUERIES)) await query(url, timesMs);
  const reports = await checkAllReports(url, timesMs);
  return `${reports} reports and ${timesMs.length * IMPORTED_SERIES.length} samples`;
}

export async function checkNoLoss(system: LaunchedSystem): Promise<void> {
  const { losses } = JSON.parse(await system.run('losses', '--json')) as { losses: unknown[] };
  assert.deepEqual(losses, []);
}

/**
 * Leaves all earlier data only in the stores, by one run with a short log. With default settings, the log
 * would hide a loss in a store for 15 minutes, and the head for two hours. No load may run meanwhile.
 */
export async function emptyLog(system: LaunchedSystem): Promise<void> {
  const { variables } = system;
  system.variables = { ...variables, ...SHORT_LOG };
  await system.start('--no-save');
  for (const url of system.brokerUrls) {
    const isTrimmed = async (): Promise<boolean> => {
      const [bytes = Infinity] = await scrape(url, 'ringwatch_log_retained_bytes');
      return bytes < TRIMMED_LOG_BYTES_MAX;
    };
    await until(`a trimmed log at ${url}`, isTrimmed, WITHIN_A_WINDOW);
  }
  system.variables = variables;
  await system.start();
}
