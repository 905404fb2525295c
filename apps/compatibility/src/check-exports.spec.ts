import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import type { Break } from './break.ts';
import { checkExports } from './check-exports.ts';
import { recordExports } from './record-exports.ts';

const COMPILE_TIMEOUT_MS = 120_000;

const LIBRARY = `
export interface Options { readonly url: string; readonly retries?: number }
export interface Result { readonly count: number; readonly state: 'ok' | 'slow' }
export interface Sink { write(text: string): void }
export type Change = { kind: 'put'; key: string } | { kind: 'drop'; reason?: string };
export declare const SIZE_MAX = 64;
export declare const PATH = '/v1';
export declare const KINDS: readonly ['a', 'b'];
export declare class Client<T> {
  #socket;
  private buffer;
  constructor(options: Options, name?: string);
  static open(url: string | Date): Client<string>;
  send(value: T, topic: string | number): Promise<Result>;
}
export declare function drain(
  client: Client<string>, sink: Sink, flags?: { force?: boolean; quiet?: boolean }): Change;
export declare function parse(text: string): number;
export {};`;

const PARSE = 'export declare function parse(text: string): number;';

/** What changes, the text before and after, and the items that break. */
const CASES: readonly (readonly [string, string, string, ...string[]])[] = [
  ['no change', '', ''],
  ['a new export', PARSE, `${PARSE} export declare const added: 1;`],
  ['a comment', PARSE, `/** Parses. */ ${PARSE}`],
  ['a renamed parameter', 'parse(text', 'parse(input'],
  ['a wider parameter', 'parse(text: string', 'parse(text: string | Uint8Array'],
  ['a new optional parameter', 'parse(text: string', 'parse(text: string, radix?: number'],
  ['renamed private members', '#socket;\n  private buffer;', '#link; private queue;'],
  ['a new method of a class', '#socket;', '#socket; close(): void;'],
  ['a new option', 'readonly url', 'readonly token?: string; readonly url'],
  ['a new field of a result', 'readonly count', 'readonly bytes: number; readonly count'],
  ['a new state of a result', "'slow'", "'slow' | 'down'"],
  ['a new kind of event', 'Change =', "Change = { kind: 'reset' } |"],
  ['a raised limit', '64', '128'],
  ['a longer constant list', "'b']", "'b', 'c']"],
  [
    'a function renamed with an alias',
    PARSE,
    `${PARSE.replace('parse', 'read')} export declare const parse: typeof read;`,
  ],
  [
    'a class renamed with an alias',
    'export declare class Client',
    'export { Link as Client }; type Client<T> = Link<T>; export declare class Link',
  ],
  ['a released method with the internal tag', '  send(', '/** @internal */ send(', 'Client.send'],
  ['a deleted export', PARSE, '', 'parse'],
  ['a rename without an alias', 'function parse', 'function read', 'parse'],
  [
    'a class exported as a type only',
    'export declare class',
    'export type { Client }; declare class',
    'Client',
  ],
  ['another parameter type', 'parse(text: string', 'parse(text: number', 'parse'],
  ['a new required parameter', 'parse(text: string', 'parse(text: string, radix: number', 'parse'],
  ['a wider return type', 'string): number', 'string): number | undefined', 'parse'],
  ['a narrower parameter of a method', 'string | number', 'string', 'Client.send'],
  ['a narrower parameter of a static method', 'string | Date', 'Date', 'Client.open'],
  ['a method made private', '  send(', '  private send(', 'Client.send'],
  ['a constructor that needs more', 'name?:', 'name:', 'Client.constructor'],
  ['a removed optional parameter', ', name?: string', '', 'Client.constructor(name)'],
  ['a removed option', '; readonly retries?: number', '', 'Options.retries'],
  ['a removed inline option', '; quiet?: boolean', '', 'drain(flags).quiet'],
  ['an option made required', 'retries?', 'retries', 'Options.retries'],
  ['a new method that programs must implement', 'Sink {', 'Sink { flush(): void;', 'Sink.flush'],
  ['a field of a result made optional', 'count:', 'count?:', 'Result.count'],
  ['a removed state of a result', " | 'slow'", '', 'Result.state'],
  ['a removed field of an event', '; reason?: string', '', 'Change.reason'],
  ['another value of a text constant', '/v1', '/v2', 'PATH'],
  ['a shorter constant list', ", 'b']", ']', 'KINDS'],
];

const checkout = mkdtempSync(join(tmpdir(), 'ringwatch-exports-'));
let reports: Map<string, string>;
let breaks: Break[];

/** Writes a library whose built declarations are {@link LIBRARY} and whose current source is `source`. */
function writeLibrary(name: string, source: string, manifest: object = {}): void {
  const folder = join(checkout, 'libs', name);
  const target = { '@ringwatch/source': './source.d.ts', types: './built.d.ts' };
  const exports = { '.': target, './internal': target };
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'built.d.ts'), LIBRARY);
  writeFileSync(join(folder, 'source.d.ts'), source);
  writeFileSync(
    join(folder, 'package.json'),
    JSON.stringify({ name: `@ringwatch/${name}`, type: 'module', exports, ...manifest }),
  );
}

beforeAll(() => {
  for (const [i, [, before, after]] of CASES.entries())
    writeLibrary(`case-${i}`, LIBRARY.replace(before, after));
  writeLibrary('secret', '', { private: true });
  writeLibrary('withdrawn', LIBRARY);
  reports = recordExports(checkout);
  writeLibrary('withdrawn', LIBRARY, { exports: {} });
  breaks = checkExports(checkout, [reports]).flat();
}, COMPILE_TIMEOUT_MS);

test.each(CASES.map(([change, before, , ...items], i) => ({ change, before, items, i })))(
  '$change breaks $items',
  ({ before, items, i }) => {
    expect(LIBRARY).toContain(before);
    const prefix = `@ringwatch/case-${i} `;
    const found = breaks.filter(({ item }) => item.startsWith(prefix));
    expect(found.map(({ item }) => item.slice(prefix.length))).toEqual(items);
  },
);

test('a removed entry point is a break', () => {
  expect(breaks).toContainEqual({ item: '@ringwatch/withdrawn', problem: 'entry point removed' });
});

test('private packages, internal subpaths and private members are not recorded', () => {
  expect([...reports.keys()].filter((specifier) => /secret|internal/.test(specifier))).toEqual([]);
  expect(reports.get('@ringwatch/case-0')).not.toMatch(/socket|buffer/);
});
