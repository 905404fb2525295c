import { expect, test } from 'vitest';
import { checkFolders } from './folder-layers.ts';

const RULES = { layers: ['low', 'high'], opaque: { high: ['low'] } };

function check(imports: Record<string, string>) {
  const files = Object.entries(imports).map(
    ([path, to]) => [path, `import type { A } from '${to}';`] as const,
  );
  return checkFolders(new Map(files), RULES);
}

test('imports of the own layer and of a lower layer pass', () => {
  expect(check({ 'high/a.ts': '../low/b.ts', 'low/inner/c.ts': '../b.ts' })).toEqual([]);
});

test.each([
  ['a higher layer', 'low/a.ts', 'high'],
  ['a folder without a layer', 'low/a.ts', 'other'],
  ['the implementation of an opaque layer', 'high/a.ts', 'low/inner'],
])('an import of %s fails', (_name, path, folder) => {
  expect(check({ [path]: `../${folder}/b.ts` })).toEqual([`${path} must not import the folder ${folder}`]);
});

test('a cycle through three folders of one layer fails', () => {
  const messages = check({ 'low/a/x.ts': '../b/x.ts', 'low/b/y.ts': '../x.ts', 'low/y.ts': './a/y.ts' });
  expect(messages).toEqual(['these folders are in an import cycle: low, low/a, low/b']);
});
