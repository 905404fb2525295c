import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test, vi } from 'vitest';
import { QueryBench, reportOf } from '../../query-bench.suite.ts';
import { RULE_WAIT_MS_MAX, RuleGate } from './rule-gate.ts';

function open() {
  const clock = new FakeClock();
  const head = { isLoadingNewest: true };
  const gate = new RuleGate(head, clock);
  const enter = (signal = new AbortController().signal) => {
    const rule = { hasPassed: false };
    void gate.pass(signal).then(() => Object.assign(rule, { hasPassed: true }));
    return rule;
  };
  const advance = async (ms: number) => {
    for (let leftMs = ms; leftMs > 0; leftMs -= 20) {
      await clock.advance(20);
      await new Promise(setImmediate);
    }
  };
  return { head, enter, advance };
}

test('a rule waits until the load has ended', async () => {
  const { head, enter, advance } = open();
  const rule = enter();
  await advance(1_000);
  expect(rule.hasPassed).toBe(false);
  head.isLoadingNewest = false;
  await advance(20);
  expect(rule.hasPassed).toBe(true);
});

test('a slow load delays rules once, and the next load delays them again', async () => {
  const { head, enter, advance } = open();
  const first = enter();
  await advance(RULE_WAIT_MS_MAX);
  const second = enter();
  await advance(20);
  expect([first.hasPassed, second.hasPassed]).toEqual([true, true]);
  head.isLoadingNewest = false;
  enter();
  head.isLoadingNewest = true;
  const third = enter();
  await advance(1_000);
  expect(third.hasPassed).toBe(false);
});

test('a cancelled rule stops waiting', async () => {
  const { enter, advance } = open();
  const rule = enter(AbortSignal.abort());
  await advance(20);
  expect(rule.hasPassed).toBe(true);
});

test.each(['local', 'shared'] as const)(
  'rules add no scan to the load of a head (%s store)',
  async (kind) => {
    const countScans = async (rules: number) => {
      const bench = new QueryBench(kind);
      await bench.submit(
        ...['a', 'b', 'c'].map((hostId) => ({
          ...reportOf(hostId, bench.now, { load: 3 }),
          intervalMs: 60_000,
        })),
      );
      await bench.advance(90);
      const thread = bench.headThread();
      const reads = vi.spyOn(bench.local, 'read');
      const query = {
        expression: 'sum(load)',
        timeMs: bench.now * 1_000,
        samplesMax: 10,
        templates: [],
        allowsQueries: false,
      };
      const { signal } = new AbortController();
      const results = await Promise.all(
        Array.from({ length: rules }, () => thread.run('rule', query, signal)),
      );
      for (const { samples } of results) expect(samples).toMatchObject([{ value: 9 }]);
      await thread.loadHead();
      return reads.mock.calls.length;
    };
    expect(await countScans(20)).toBe(await countScans(0));
  },
);
