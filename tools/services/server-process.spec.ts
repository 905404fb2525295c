import { expect, test } from 'vitest';
import { freePort } from './index.mjs';

test('a process can allocate many ports, and reuses a port only late', async () => {
  const ports: number[] = [];
  while (ports.length < 700) ports.push(await freePort());
  for (let i = 0; i + 200 < ports.length; i++) expect(ports.slice(i + 1, i + 200)).not.toContain(ports[i]);
});

test('concurrent processes never get the same port', async () => {
  const found = await Promise.all(
    ['a', 'b', 'c'].map(async (copy) => {
      const other = (await import(/* @vite-ignore */ `./server-process.mjs?${copy}`)) as {
        freePort: typeof freePort;
      };
      return new Set(await Promise.all(Array.from({ length: 200 }, other.freePort)));
    }),
  );
  expect(new Set(found.flatMap((ports) => [...ports])).size).toBe(600);
});
