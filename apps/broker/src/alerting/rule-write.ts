/** Stores the series that rules derive, through the write path of all other samples. */
import { HostScope } from '@ringwatch/access';
import type { WriteSamples } from '@ringwatch/alerting';
import type { FairIngest, Reporter } from '@ringwatch/ingest';

/** Rules have no rate limit, and take their turn in the fair queue like one client. */
const RULES: Reporter = { id: 'ringwatch rules', name: 'rules', scope: HostScope.ALL, limits: {} };

export function ruleWriteOf(ingest: () => Pick<FairIngest, 'storeSamples'>): WriteSamples {
  return async (batch) => {
    const request = { batch, metadata: [], invalid: undefined, unsupported: {} };
    return (await ingest().storeSamples(request, RULES, { isDerived: true })).firstFault;
  };
}
