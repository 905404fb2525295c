/**
 * `nx run consul-client:chaos`: runs the client against three real servers that are killed, paused, restarted
 * and restored from older state. Options: `--minutes M` (default 10, in one-minute rounds) and `--seed S`.
 */
import { exit, stdout } from 'node:process';
import { parseArgs } from 'node:util';
import { tryThreeServers } from './three-servers.ts';

const { values } = parseArgs({
  options: { minutes: { type: 'string', default: '10' }, seed: { type: 'string', default: '1' } },
});
let failed = 0;
const rounds = Number(values.minutes);
for (let round = 0; round < rounds; round++) {
  const seed = Number(values.seed) + round;
  const { counters, violation } = await tryThreeServers(seed, 60_000);
  stdout.write(`seed ${seed}: ${violation ?? 'passed'} ${JSON.stringify(counters)}\n`);
  if (violation !== undefined) failed++;
}
stdout.write(`${rounds - failed} passed, ${failed} failed\n`);
exit(failed === 0 ? 0 : 1);
