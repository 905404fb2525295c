import { MemoryPages } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { checkPageModel, describePageStore, SetClock, type TestedPageStore } from './page-store.suite.ts';

function memoryStore(clock: SetClock): TestedPageStore {
  const pages = new MemoryPages(clock);
  return {
    writeSamples: (...request) => pages.writeSamples(...request),
    pages: (...request) => pages.pages(...request),
    forget: (hostIds) => pages.forget(hostIds),
    maintain: () => pages.merge(),
    close: async () => undefined,
  };
}

describePageStore('memory', async (clock) => memoryStore(clock));

test.each<[string, (store: TestedPageStore) => Partial<TestedPageStore>]>([
  ['ignores deletions', () => ({ forget: () => undefined })],
  [
    'keeps samples too long',
    (store) => ({ writeSamples: (hosts) => store.writeSamples(hosts, { retentionMs: () => 2_400_000 }) }),
  ],
  [
    'stores staleness markers as NaN',
    (store) => ({
      writeSamples: (hosts, options) =>
        store.writeSamples(
          hosts.map((host) => ({
            ...host,
            series: host.series.map((one) => ({ ...one, stale: undefined })),
          })),
          options,
        ),
    }),
  ],
])('the model finds a store that %s', { timeout: 60_000 }, async (_, bug) => {
  const run = async (): Promise<void> => {
    for (const seed of [1, 2, 3]) {
      const clock = new SetClock();
      const store = memoryStore(clock);
      await checkPageModel({ ...store, ...bug(store) }, clock, seed);
    }
  };
  await expect(run()).rejects.toThrow(/step \d+/);
});
