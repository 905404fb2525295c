/** `nx run replica:soak`: weeks of a partition with many restarts; `--days N` (30), `--seed S` (1). */
import { argv, exit, stdout } from 'node:process';
import { parseArgs } from 'node:util';
import { systemClock } from '@ringwatch/kernel/system';
import { soakReplica } from './soak-replica.ts';

const DAY_MS = 86_400_000;
const STARTS_PER_DAY = 10;

const { values } = parseArgs({
  args: argv.slice(2),
  options: { days: { type: 'string', default: '30' }, seed: { type: 'string', default: '1' } },
});
const days = Number(values.days);
const seed = Number(values.seed);
const beganMs = systemClock.monotonicMs();
const { counters, violation } = await soakReplica({
  seed,
  durationMs: days * DAY_MS,
  starts: Math.ceil(days * STARTS_PER_DAY),
});
stdout.write(
  `${Object.entries(counters)
    .map(([name, value]) => `${name} ${value}`)
    .join(', ')}\n`,
);
if (violation !== undefined) stdout.write(`seed ${seed}: ${violation}\n`);
const seconds = (systemClock.monotonicMs() - beganMs) / 1_000;
stdout.write(`seed ${seed}: ${days} days in ${seconds.toFixed(1)} s\n`);
stdout.write(violation === undefined ? '1 passed, 0 failed\n' : '0 passed, 1 failed\n');
exit(violation === undefined ? 0 : 1);
