/** Makes the calls in order, against a new system of a checkout. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Call } from './call.ts';
import { COMMAND_CALLS, FURTHER_COMMAND_CALLS } from './command-calls.ts';
import { ALERT_CALLS, CONFIGURATION_CALLS } from './configuration-calls.ts';
import { GRPC_CALLS } from './grpc-calls.ts';
import { REPORT_CALLS, SAMPLE_CALLS } from './ingest-calls.ts';
import { listHealthCalls, OPERATION_CALLS } from './operation-calls.ts';
import { toFacts, type Behaviour, type Outcome } from './outcome.ts';
import { REPORT_QUERY_CALLS, SAMPLE_QUERY_CALLS } from './query-calls.ts';
import { System } from './system.ts';

const WAIT_MAX_MS = 60_000;
const POLL_INTERVAL_MS = 100;

/** Later calls read what earlier calls wrote, so a new call must not change the data of recorded calls. */
export const CALLS: readonly Call[] = [
  ...listHealthCalls('config-sync'),
  ...listHealthCalls('broker'),
  ...REPORT_CALLS,
  ...listHealthCalls('visualization-gateway'),
  ...REPORT_QUERY_CALLS,
  ...GRPC_CALLS,
  ...SAMPLE_CALLS,
  ...SAMPLE_QUERY_CALLS,
  ...CONFIGURATION_CALLS,
  ...OPERATION_CALLS,
  ...COMMAND_CALLS,
  ...FURTHER_COMMAND_CALLS,
  ...ALERT_CALLS,
  ...listHealthCalls('agent'),
];

export async function replayCalls(checkout: string, calls: readonly Call[]): Promise<Behaviour> {
  const system = new System(checkout);
  const behaviour = new Map<string, string[]>();
  try {
    for (const call of calls) {
      if (behaviour.has(call.name)) throw new Error(`two calls are named "${call.name}"; give one a note`);
      const outcome = await awaitOutcome(call, system);
      behaviour.set(call.name, toFacts(outcome, call.precision ?? 'values'));
    }
    return behaviour;
  } finally {
    await system.stop();
  }
}

async function awaitOutcome(call: Call, system: System): Promise<Outcome> {
  const deadlineMs = Date.now() + WAIT_MAX_MS;
  for (;;) {
    const outcome = await call.run(system);
    const json = JSON.stringify(outcome);
    if (call.until === undefined || call.until.test(json)) return outcome;
    if (Date.now() > deadlineMs)
      throw new Error(`"${call.name}" did not match ${call.until} within ${WAIT_MAX_MS} ms: ${json}`);
    await delay(POLL_INTERVAL_MS);
  }
}
