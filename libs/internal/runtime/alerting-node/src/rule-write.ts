/** Stores the series that rules derive, through the write path of all other samples. */
import { HostScope } from '@ringwatch/access';
import type { WriteSamples } from '@ringwatch/alerting';
import type { FairIngest, Reporter } from '@ringwatch/ingest';
import { sleep, toFault, type Clock } from '@ringwatch/kernel';

/** Rules have no rate limit, and take their turn in the fair queue like one client. */
const RULES: Omit<Reporter, 'name'> = { id: 'ringwatch rules', scope: HostScope.ALL, limits: {} };
const ORIGIN = { protocol: 'rule', isDerived: true } as const;

/** The reasons of a write that met an election or a leadership transfer. */
const LEADER_CHANGE_REASONS = new Set<unknown>([
  'not_leader',
  'no_leader',
  'proposal_dropped',
  'proposal_superseded',
  'partition_unavailable',
]);
/** Longer than an election, and shorter than the time for which a rule waits for its write. */
export const RETRY_MS_MAX = 5_000;
const RETRY_PAUSE_MS = 250;

/** A repeated write is idempotent, because its samples have the same timestamps. */
export function ruleWriteOf(ingest: () => Pick<FairIngest, 'storeSamples'>, clock: Clock): WriteSamples {
  return async (batch, ruleKey, histograms) => {
    // The name gives each rule its own share of the series limits.
    const reporter = { ...RULES, name: ruleKey };
    const request = { batch, histograms, metadata: [], invalid: undefined };
    const deadlineMs = clock.monotonicMs() + RETRY_MS_MAX;
    for (;;) {
      try {
        const result = await ingest().storeSamples(request, reporter, ORIGIN);
        return result.firstFault ?? result.histograms?.firstFault;
      } catch (error) {
        if (!LEADER_CHANGE_REASONS.has(toFault(error).reason) || clock.monotonicMs() >= deadlineMs)
          throw error;
      }
      await sleep(clock, RETRY_PAUSE_MS);
    }
  };
}
