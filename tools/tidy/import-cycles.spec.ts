import { expect, test } from 'vitest';
import { importCycles } from './import-cycles.ts';
import { Workspace } from './workspace.ts';

const MANIFEST = {
  name: '@ringwatch/x',
  exports: { './internal': { '@ringwatch/source': './src/a.ts', default: './dist/a.js' } },
  imports: { '#platform': { node: './src/a.ts' } },
};

function findCycles(lastFile: string): string[] {
  const files = {
    'x/package.json': JSON.stringify(MANIFEST),
    'x/src/a.ts': "import { b } from './b.ts';\nimport { c } from './c.ts';",
    'x/src/b.ts': "import { c } from './c.ts';",
    'x/src/c.ts': lastFile,
  };
  const workspace = new Workspace(new Map(Object.entries(files)));
  return Array.from(importCycles(workspace), ({ message }) => message);
}

test('two paths to one file are not a cycle, and a comment is not an import', () => {
  expect(findCycles("// import { a } from './a.ts';")).toEqual([]);
});

test.each([
  "import { a } from './a.ts';",
  "import './a.ts';",
  "import type { A } from './a.ts';",
  "export type { A } from './a.ts';",
  "type A = import('./a.ts').A;",
  "await import('./a.ts');",
  "import type { A } from '@ringwatch/x/internal';",
  "import type { A } from '#platform';",
])('a cycle is closed by: %s', (text) => {
  expect(findCycles(text)).toEqual([
    expect.stringContaining('x/src/c.ts → x/src/a.ts → x/src/b.ts → x/src/c.ts;'),
  ]);
});
