/** No process logs a warning or an error from its start on, except the warnings that report the kill. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Check } from '../check.ts';
import type { ReferenceSystem } from '../reference-system.ts';
import type { Trial } from '../trial.ts';

const CHECK = 'logs';

/** The warnings with which the other processes report the loss of a broker. */
const KILL_WARNINGS = new Set([
  'broker lost',
  'subscription lost',
  'lost the connection to a peer',
  'cannot reach a peer',
]);
/** A rule may meet a partition without a leader, but only during the outage. */
const OUTAGE_WARNINGS = new Set(['cannot write the ALERTS series']);
/** The check of rules judges these failures while it runs, because it can tell a timeout from an error. */
const RULE_WARNING = 'rule evaluation failed';

interface LogLine {
  readonly level?: string;
  readonly time?: string;
  readonly msg?: string;
}

export function checkLogs(trial: Trial, { data, processes }: ReferenceSystem): Check {
  const startedAtMs = Date.now();
  return {
    finish() {
      const expected = new Set<string>();
      for (const { name } of processes) {
        for (const line of readLines(join(data, `${name}.log`))) {
          // Node's own warnings are not JSON, and have no level.
          const { level, time = '', msg = '' } = line.startsWith('{') ? (JSON.parse(line) as LogLine) : {};
          if (level === 'info') continue;
          if (msg === RULE_WARNING && Date.parse(time) >= startedAtMs) continue;
          if (level === 'warn' && reportsKill(trial, msg, Date.parse(time))) expected.add(msg);
          else trial.fail(CHECK, `${name}: ${line}`);
        }
      }
      trial.print('expected warnings after the kill:');
      for (const message of expected) trial.print(`  ${message}`);
    },
  };
}

function reportsKill(trial: Trial, message: string, atMs: number): boolean {
  if (OUTAGE_WARNINGS.has(message)) return trial.overlapsOutage(atMs, atMs);
  return KILL_WARNINGS.has(message) && atMs >= trial.killedAtMs;
}

/** Leaves out a last line that is still being written. */
function readLines(path: string): string[] {
  return readFileSync(path, 'utf8').split('\n').slice(0, -1);
}
