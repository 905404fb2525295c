import { describe, expect, test } from 'vitest';
import { legacyImports } from './legacy-imports.ts';
import { Workspace } from './workspace.ts';

describe.each(['libs/store', 'libs/internal/storage/store'])('a library in %s', (library) => {
  function check(changes: Readonly<Record<string, string>>): string[] {
    const files = {
      'tools/tidy/legacy-importers.json': '{ "store/src/legacy/rows.ts": ["store/src/open.ts"] }',
      [`${library}/package.json`]: '{ "name": "@ringwatch/store", "exports": { ".": "./src/index.ts" } }',
      [`${library}/src/index.ts`]: `
        export { open } from './open.ts';
        export { Rows as OldRows } from './legacy/rows.ts';`,
      [`${library}/src/open.ts`]: "import { Rows } from './legacy/rows.ts';",
      [`${library}/src/legacy/rows.ts`]: 'export class Rows {}',
      ...changes,
    };
    const workspace = new Workspace(new Map(Object.entries(files)));
    return Array.from(legacyImports(workspace), ({ message }) => message);
  }

  test('may use legacy code in listed importers, entry points, tests and other legacy code', () => {
    const messages = check({
      [`${library}/src/rows.suite.ts`]: "import { Rows } from './legacy/rows.ts';",
      'apps/broker/src/legacy/start.ts': "import { OldRows } from '@ringwatch/store';",
      'apps/broker/src/main.ts': "import { open } from '@ringwatch/store';",
    });
    expect(messages).toEqual([]);
  });

  test.each([
    "import { Rows } from './legacy/rows.ts';",
    "import type { Rows } from './legacy/rows.ts';",
    "export { Rows } from './legacy/rows.ts';",
    "await import('./legacy/rows.ts');",
  ])('must list a file with: %s', (text) => {
    expect(check({ [`${library}/src/read.ts`]: text })).toEqual([
      expect.stringContaining('store/src/read.ts imports store/src/legacy/rows.ts; use the current code'),
    ]);
  });

  test('must list an importer in another project', () => {
    expect(check({ 'apps/broker/src/main.ts': "import { OldRows as R } from '@ringwatch/store';" })).toEqual([
      expect.stringContaining('broker/src/main.ts imports store/src/legacy/rows.ts; use the current code'),
    ]);
  });

  test('must not list a former importer', () => {
    expect(check({ [`${library}/src/open.ts`]: '' })).toEqual([expect.stringContaining('matches no import')]);
  });
});
