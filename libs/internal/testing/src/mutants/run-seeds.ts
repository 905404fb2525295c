/**
 * Runs a bundled simulation seed by seed and reports each result to the parent. It is a separate process,
 * because a planted bug may cause an endless loop.
 *
 * usage: run-seeds.js BUNDLE FUNCTION FIRST_SEED COUNT
 */
import { pathToFileURL } from 'node:url';
import { systemClock } from '@ringwatch/kernel/system';

type Simulate = (options: {
  readonly seed: number;
  readonly clock: typeof systemClock;
}) => Outcome | Promise<Outcome>;
interface Outcome {
  readonly violation: string | undefined;
}

/** The result of one run. */
export interface Run extends Outcome {
  readonly seed: number;
}

const [bundle = '', name = '', first = '1', count = '1'] = process.argv.slice(2);
const simulate = ((await import(pathToFileURL(bundle).href)) as Record<string, Simulate>)[name] as Simulate;
for (let seed = Number(first); seed - Number(first) < Number(count); seed++) {
  const { violation } = await simulate({ seed, clock: systemClock });
  await new Promise<void>((resolve) => {
    process.send?.({ seed, violation } satisfies Run, () => resolve());
  });
  if (violation !== undefined) break;
}
process.disconnect?.();
