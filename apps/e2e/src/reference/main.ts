/**
 * `nx run e2e:reference`: the reference trial at full length, or with `--short` in its short form.
 * `--single` runs it on one process.
 */
import { parseArgs } from 'node:util';
import { corpusFolder } from './host-rules.ts';
import { FULL, SHORT } from './plan.ts';
import { runTrial } from './run-trial.ts';

const flag = { type: 'boolean', default: false } as const;
const { short, single } = parseArgs({ options: { short: flag, single: flag } }).values;
if (!short && corpusFolder === undefined) {
  console.error('cannot run the full trial without the host rules: set ECOSYSTEM_DIR, or pass --short');
  process.exit(64);
}
const interrupted = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => interrupted.abort());
const problems = await runTrial({ ...(short ? SHORT : FULL), isSingle: single }, interrupted.signal);
for (const problem of problems) console.error(problem);
process.exitCode = problems.length === 0 ? 0 : 1;
