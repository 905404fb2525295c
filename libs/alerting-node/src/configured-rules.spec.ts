import type { ConfigReader } from '@ringwatch/config-store';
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
