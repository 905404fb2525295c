import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { FROZEN_RELEASE } from './entry-points.ts';
import { findAdditions } from './frozen-surface.ts';
import { recordExports } from './record-exports.ts';

const LIBRARY = `
export interface Options { readonly url: string; /*field*/ }
declare class Base { close(): void; /*inherited*/ }
export declare class Store extends Base { constructor(options: Options); /*member*/ }
declare class Link { send(): void; /*aliased*/ }
export declare const Connection: typeof Link;
/*export*/
export {};`;
const LATER_RELEASE = '0.10.0';

/** The library's scope, the comment that the code replaces, the code, and the refused items. */
const CASES: readonly (readonly [string, string, string, ...string[]])[] = [
  ['internal', 'export', 'export declare function open(): void;', 'open'],
  ['internal', 'export', 'export type Id = string;', 'Id'],
  ['internal', 'member', 'flush(): void;', 'Store.prototype.flush'],
  ['internal', 'member', '/** @internal */ get size(): number;'],
  ['internal', 'member', '/** No compatibility promise. */ flush(): void;', 'Store.prototype.flush'],
  ['internal', 'member', 'protected size: number;', 'Store.prototype.size'],
  ['internal', 'member', 'static close(): void;', 'Store.close'],
  ['internal', 'inherited', 'flush(): void;', 'Store.prototype.flush'],
  ['internal', 'aliased', 'flush(): void;', 'Connection.prototype.flush'],
  ['internal', 'member', '#size; private queue;'],
  ['internal', 'field', 'readonly retries?: number;'],
  ['public', 'export', 'export declare function open(): void;'],
  ['public', 'member', 'flush(): void;'],
  ['public', 'member', '/** @internal */ flush(): void;'],
  ['public', 'export', '/** @internal */ export declare function open(): void;', 'open'],
  ['public', 'member', '/** It carries no compatibility promise. */ flush(): void;', 'Store.prototype.flush'],
];

const checkout = mkdtempSync(join(tmpdir(), 'ringwatch-frozen-'));
let additions: string[];

function writeLibrary(name: string, scope: string, version: string, source: string, subpaths = ['.']): void {
  const folder = join(checkout, scope === 'public' ? 'libs' : 'libs/internal/storage', name);
  const target = { '@ringwatch/source': './index.d.ts', types: './index.d.ts' };
  const exports = Object.fromEntries(subpaths.map((subpath) => [subpath, target]));
  const manifest = { name, version, type: 'module', exports, nx: { tags: [`scope:${scope}`] } };
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'index.d.ts'), source);
  writeFileSync(join(folder, 'package.json'), JSON.stringify(manifest));
}

beforeAll(() => {
  for (const [i, [scope]] of CASES.entries()) writeLibrary(`case-${i}`, scope, FROZEN_RELEASE, LIBRARY);
  writeLibrary('wider', 'internal', FROZEN_RELEASE, LIBRARY);
  const reports = recordExports(checkout);
  for (const [i, [scope, comment, code]] of CASES.entries())
    writeLibrary(`case-${i}`, scope, LATER_RELEASE, LIBRARY.replace(`/*${comment}*/`, `\n${code}`));
  writeLibrary('wider', 'internal', LATER_RELEASE, LIBRARY, [
    '.',
    './extra',
    './internal',
    './internal/extra',
  ]);
  additions = findAdditions(checkout, reports);
});

test.each(CASES.map(([scope, , code, ...items], i) => ({ scope, code, items, i })))(
  'in the scope $scope, $code is refused as $items',
  ({ items, i }) => {
    const found = additions.filter((item) => item.split(' ')[0] === `case-${i}`);
    expect(found).toEqual(items.map((item) => `case-${i} ${item}`));
  },
);

test('a new entry point of an internal library is refused unless it is below /internal', () => {
  expect(additions.filter((item) => item.startsWith('wider'))).toEqual(['wider/extra']);
});

test('a later release records only its public libraries', () => {
  const publicLibraries = CASES.flatMap(([scope], i) => (scope === 'public' ? [`case-${i}`] : []));
  expect(new Set(recordExports(checkout).keys())).toEqual(new Set(publicLibraries));
});
