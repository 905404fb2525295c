/** Runs the parts of one deployment, and prints a line for each. Only launch.ts starts this program. */
import assert from 'node:assert/strict';
import { stopAll } from '@ringwatch/testing';
import { formatSeconds, Measurement } from './measurement.ts';
import { PARTS, type Part } from './parts.ts';
import { placeClients, waitForRecovery } from './placement.ts';
import type { Plan } from './plan.ts';
import { startSite } from './site.ts';

assert(process.pid === 1, 'this program needs its own namespaces; run "npm run chaos -- network"');
process.stdin.on('end', () => process.exit(1));
process.stdin.resume();

const plan = JSON.parse(process.argv[2] as string) as Plan;
const site = await startSite(plan).catch((error: Error) => {
  console.log(`${plan.parts.join(', ')}: FAILED: cannot deploy: ${error.message}`);
  return process.exit(1);
});
console.log(`the deployment ${plan.variant} started in ${formatSeconds(performance.now())}`);
for (const part of PARTS.filter(({ name }) => plan.parts.includes(name))) {
  const rounds = part.isRepeated ? plan.rounds : 1;
  for (let round = 1; round <= rounds; round++)
    await runPart(part, rounds === 1 ? part.name : `${part.name} ${round}/${rounds}`);
}
await stopAll();
process.exit();

async function runPart({ inject, startsAnywhere }: Part, name: string): Promise<void> {
  const startMs = performance.now();
  const measurement = new Measurement(site);
  await measurement.attempt(async () => {
    await (startsAnywhere ? waitForRecovery(site) : placeClients(site));
    await measurement.run(name, () => inject(measurement));
  });
  const { figures, violations } = measurement;
  site.journal.log('result', { name, figures, violations });
  const verdict =
    violations.length === 0 ? 'ok' : `FAILED (${violations.join('; ').replaceAll(/\s+/g, ' ')})`;
  console.log(
    `${name}: ${verdict}: ${figures.join(', ')}; took ${formatSeconds(performance.now() - startMs)}`,
  );
  if (violations.length > 0) process.exitCode = 1;
}
