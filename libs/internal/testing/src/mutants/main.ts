/**
 * `nx run raft-node:mutants` and `replica:mutants`: mutation testing of the simulations. Each bug is planted
 * in its own scratch copy and must cause its own violation within ten minutes, in a conformance scenario or
 * in a simulated run (whose seed is printed). An unmodified copy must pass first.
 *
 * Options: `--bug ID,ID` selects bugs, `--minutes M` sets the time limit, `--seeds N` sets the number of
 * seeds for the unmodified copy, and `--keep` keeps the copies.
 */
import { exit, stdout } from 'node:process';
import { parseArgs } from 'node:util';
import { systemClock } from '@ringwatch/kernel/system';
import { failedScenarios, firstFailedRun } from './hunt.ts';
import type { PlantedBug } from './planted-bug.ts';
import { ScratchCopy } from './scratch-copy.ts';
import { SUBJECTS } from './subjects.ts';
import { judgeFailures, scenarioFailure } from './verdict.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    bug: { type: 'string' },
    minutes: { type: 'string', default: '10' },
    seeds: { type: 'string' },
    keep: { type: 'boolean', default: false },
  },
});
const budgetMs = Number(values.minutes) * 60_000;
const subject = SUBJECTS[positionals[0] ?? ''];
if (subject === undefined) throw new Error(`usage: main.js ${Object.keys(SUBJECTS).join('|')}`);
const { packages, simulator, scenarios, cleanSeeds } = subject;

/** Returns the failed scenarios of a copy, or else the violation of its first failed run. */
async function findFailures(copy: ScratchCopy, firstSeed: number, count: number): Promise<string[]> {
  if (scenarios !== undefined) {
    const files = await failedScenarios(await copy.bundle(scenarios.program), scenarios.folder);
    if (files.length > 0) return files.map(scenarioFailure);
  }
  const bundle = await copy.bundle(simulator.file);
  const beganMs = systemClock.monotonicMs();
  const hunt = await firstFailedRun(bundle, { simulate: simulator.simulate, firstSeed, count, budgetMs });
  const seconds = ((systemClock.monotonicMs() - beganMs) / 1_000).toFixed(1);
  stdout.write(`  ${hunt.runs} runs in ${seconds} s\n`);
  return hunt.failed === undefined ? [] : [`seed ${hunt.failed.seed}: ${hunt.failed.violation}`];
}

/** Prints and returns the failures of a copy with `bug`. */
async function search(bug: PlantedBug | undefined, count: number): Promise<string[]> {
  const copy = new ScratchCopy(packages, bug);
  const failures = await findFailures(copy, bug?.expected.seed ?? 1, count).catch((error: unknown) => [
    String(error),
  ]);
  for (const failure of failures) stdout.write(`  ${failure}\n`);
  if (values.keep) stdout.write(`  ${copy.folder}\n`);
  else copy.remove();
  return failures;
}

const bugs = subject.bugs.filter(({ id }) => values.bug === undefined || values.bug.split(',').includes(id));
if (bugs.length === 0) throw new Error(`unknown bug ID ${values.bug}`);

let failed = 0;
stdout.write('the copy without a bug\n');
const cleanFailures = await search(undefined, Number(values.seeds ?? cleanSeeds));
if (cleanFailures.length > 0) failed++;
for (const bug of bugs) {
  stdout.write(`bug ${bug.id}: ${bug.title}\n`);
  const problem = judgeFailures(bug, await search(bug, Number.MAX_SAFE_INTEGER));
  if (problem === undefined) continue;
  stdout.write(`  ${problem}\n`);
  failed++;
}
const total = bugs.length + 1;
stdout.write(`${total - failed} passed, ${failed} failed\n`);
exit(failed === 0 ? 0 : 1);
