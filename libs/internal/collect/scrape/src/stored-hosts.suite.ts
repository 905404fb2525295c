import { FakeClock } from '@ringwatch/kernel/fake';
import { BatchDecoder, encodeListedBatch, type HostSamples } from '@ringwatch/samples';
import type { Scrape } from './target-series.ts';

/** Returns the samples of a scrape as a broker decodes them. */
export function hostsOf(scrape: Scrape): readonly HostSamples[] {
  const decoder = new BatchDecoder({ clock: new FakeClock(), budgetBytes: 0 });
  return decoder.decode(encodeListedBatch(scrape, () => false))?.batch.hosts ?? [];
}
