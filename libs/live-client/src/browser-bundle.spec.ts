import { fileURLToPath } from 'node:url';
import { rolldown } from 'rolldown';
import { expect, test } from 'vitest';

test('a bundle for browsers reaches neither a Node.js module nor ws', async () => {
  const specifiers = new Set<string>();
  const bundle = await rolldown({
    input: fileURLToPath(new URL('index.ts', import.meta.url)),
    platform: 'browser',
    resolve: { conditionNames: ['@ringwatch/source', 'browser'] },
    plugins: [{ name: 'record-imports', resolveId: (specifier) => void specifiers.add(specifier) }],
  });
  await bundle.generate();
  await bundle.close();
  expect(specifiers).toContain('#platform');
  expect([...specifiers].filter((specifier) => /^(node:|ws$)/.test(specifier))).toEqual([]);
});
