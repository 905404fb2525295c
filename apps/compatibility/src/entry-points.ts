/** Finds the public entry points of a checkout's libraries and loads them into the TypeScript compiler. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { stripInternalMembers } from '../../../tools/services/internal-members.mjs';
import { listLibraries } from '../../../tools/services/projects.mjs';

/** The last release that recorded the internal libraries. Its reports are their whole promise. */
export const FROZEN_RELEASE = '0.3.0';

export interface EntryPoint {
  /** The import specifier, for example `@ringwatch/kernel/fake`. */
  readonly specifier: string;
  /** Absolute path of the source or declaration file. */
  readonly file: string;
  /** Absolute path of the library. */
  readonly folder: string;
  /** Whether the library is internal, and newer than {@link FROZEN_RELEASE}. */
  readonly isFrozen: boolean;
}

interface Manifest {
  readonly name: string;
  readonly version?: string;
  readonly nx?: { readonly tags?: readonly string[] };
  readonly private?: boolean;
  readonly exports?: Readonly<Record<string, string | Readonly<Record<string, string>>>>;
}

/** The export condition that selects sources, or built declarations. */
export type Condition = '@ringwatch/source' | 'types';

/** Lists every subpath of every library, except private packages and `/internal` subpaths. */
export function findEntryPoints(checkout: string, condition: Condition): EntryPoint[] {
  return listLibraries(checkout).flatMap((library) => {
    const folder = join(checkout, library);
    const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest;
    if (manifest.private === true) return [];
    const isFrozen = isFrozenLibrary(manifest);
    return Object.entries(manifest.exports ?? {}).flatMap(([subpath, target]) => {
      const file = typeof target === 'string' ? undefined : target[condition];
      if (file === undefined || subpath.split('/').includes('internal')) return [];
      return [{ specifier: manifest.name + subpath.slice(1), file: join(folder, file), folder, isFrozen }];
    });
  });
}

function isFrozenLibrary({ version = '', nx }: Manifest): boolean {
  const isPublic = nx?.tags?.includes('scope:public') ?? false;
  return !isPublic && version.localeCompare(FROZEN_RELEASE, 'en', { numeric: true }) > 0;
}

/**
 * Loads the entry points as they are published: without internal class members. `overlay` adds or replaces
 * files, by absolute path, without writing to disk.
 */
export function loadProgram(
  checkout: string,
  condition: Condition,
  overlay: ReadonlyMap<string, string> = new Map(),
): ts.Program {
  const entryPoints = findEntryPoints(checkout, condition);
  const options: ts.CompilerOptions = {
    target: ts.ScriptTarget.ES2023,
    lib: ['lib.es2023.d.ts', 'lib.es2024.string.d.ts'],
    module: ts.ModuleKind.NodeNext,
    customConditions: [condition],
    paths: Object.fromEntries(entryPoints.map(({ specifier, file }) => [specifier, [file]])),
    types: ['node'],
    strict: true,
    noUncheckedIndexedAccess: true,
    experimentalDecorators: true,
    allowImportingTsExtensions: true,
    noEmit: true,
  };
  const host: ts.CompilerHost = {
    ...ts.createCompilerHost(options),
    getCurrentDirectory: () => checkout,
    getSourceFile(path, version) {
      const text = overlay.get(path) ?? ts.sys.readFile(path);
      if (text === undefined) return undefined;
      const parsing = typeof version === 'object' ? version : { languageVersion: version };
      // No check reads the comments of third-party declarations.
      const { ParseAll, ParseNone } = ts.JSDocParsingMode;
      const isThirdParty = path.includes('/node_modules/');
      const jsDocParsingMode = isThirdParty ? ParseNone : ParseAll;
      const published = isThirdParty ? text : stripInternalMembers(text);
      return ts.createSourceFile(path, published, { ...parsing, jsDocParsingMode }, true);
    },
  };
  return ts.createProgram([...entryPoints.map(({ file }) => file), ...overlay.keys()], options, host);
}

/** A check of the sources. Several checks can share one program that has all their overlays. */
export interface SourceCheck<Result> {
  /** The modules that the check adds to the program, by absolute path. */
  readonly overlay: ReadonlyMap<string, string>;
  run(program: ts.Program): Result;
}

export function loadSources(checkout: string, checks: readonly SourceCheck<unknown>[]): ts.Program {
  return loadProgram(checkout, '@ringwatch/source', new Map(checks.flatMap(({ overlay }) => [...overlay])));
}

/** The exports of a loaded entry point. Re-exports are aliases; see {@link resolveAlias}. */
export function exportsOf(program: ts.Program, { file }: EntryPoint): ts.Symbol[] {
  const checker = program.getTypeChecker();
  const source = program.getSourceFile(file);
  if (source === undefined) throw new Error(`cannot load the entry point ${file}: build the checkout first`);
  const module = checker.getSymbolAtLocation(source);
  return module === undefined ? [] : checker.getExportsOfModule(module);
}

/** Follows imports and re-exports to the declared symbol. */
export function resolveAlias(checker: ts.TypeChecker, symbol: ts.Symbol): ts.Symbol {
  return symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
}

/** Whether an export exists at run time. A class behind `export type` does not. */
export function isRuntimeExport(checker: ts.TypeChecker, exported: ts.Symbol): boolean {
  let symbol: ts.Symbol | undefined = exported;
  while (symbol !== undefined && symbol.flags & ts.SymbolFlags.Alias) {
    if (symbol.declarations?.some(ts.isTypeOnlyImportOrExportDeclaration)) return false;
    symbol = checker.getImmediateAliasedSymbol(symbol);
  }
  return symbol !== undefined && (symbol.flags & ts.SymbolFlags.Value) !== 0;
}
