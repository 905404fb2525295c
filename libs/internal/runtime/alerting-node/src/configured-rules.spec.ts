import type { ConfigReader } from '@ringwatch/config-store';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { ConfiguredRules } from './configured-rules.ts';

type Status = ConfigReader['sources'][number];

const consul: Status = { source: 'authority', fault: undefined, held: [], unreadable: [] };
const redis: Status = { ...consul, source: 'redis' };

test.each<[string, Status[], boolean]>([
  ['no source', [], true],
  ['Consul, while Redis is down', [consul, { ...redis, fault: 'down' }], true],
  ['only Redis', [redis], true],
  ['Redis, while Consul has not responded', [{ ...consul, fault: 'has not answered yet' }, redis], false],
  ['a held listing', [{ ...consul, held: ['alert-rules'] }], false],
  [
    'an unreadable document',
    [{ ...consul, unreadable: ['any text'], unreadableIds: ['alert-rules/Hot'] }],
    false,
  ],
  [
    'another unreadable document',
    [{ ...consul, unreadable: ['it quotes alert-rules/Hot '], unreadableIds: ['alert-rules/Hot2'] }],
    true,
  ],
])('a rule is current or not with %s', (_, sources, isCurrent) => {
  const rules = new ConfiguredRules({ sources, list: () => [], onChange: () => () => undefined }, 15_000);
  expect(rules.isCurrent('Hot')).toBe(isCurrent);
});

test('a slow validation continues in the background, and retires no rule meanwhile', async () => {
  const clock = new FakeClock();
  let elapsedMs = 0;
  clock.monotonicMs = () => (elapsedMs += 400);
  const documents = ['a', 'b', 'c', `d{a=~"${'(.?){1000}'.repeat(20)}"}`].map((expression, i) => ({
    key: `R${i}`,
    value: { expression, severity: 'info' },
  }));
  const reader = { sources: [], list: () => documents as never, onChange: () => () => undefined };
  const source = new ConfiguredRules(reader, 15_000, 10, false, clock);
  expect(source.rules).toEqual([]);
  expect(source.isCurrent('R0')).toBe(false);
  await clock.advance(1_000);
  expect(source.rules.at(-1)?.broken).toContain('limit 50000');
  expect(source.isCurrent('R0')).toBe(true);
});
