import { expect, test } from 'vitest';
import { toPackedReadme } from './packed-readme.ts';

const pack = (readme: string): string => toPackedReadme(readme, 'libs/raft', (path) => path !== 'bench/a.ts');

test.each(['[a](src/index.ts)', '[a](#install)', '[a](https://example.com/a)'])('%s stays a link', (link) => {
  expect(pack(link)).toBe(link);
});

test.each([
  ['[the `manual`](../../docs/README.md#start).', 'the `manual` (`docs/README.md`).'],
  ['[raft-node](../raft-node/README.md)', 'raft-node (`libs/raft-node/README.md`)'],
  ['[a benchmark](bench/a.ts)', 'a benchmark (`libs/raft/bench/a.ts`)'],
])('%s names the path of its target instead', (link, text) => {
  const [line, note] = pack(link).split('\n');
  expect(line).toBe(text);
  expect(note).toContain('`ringwatch` package');
});
