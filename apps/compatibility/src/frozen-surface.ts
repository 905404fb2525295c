/**
 * Finds additions to the frozen surface. An internal library publishes no new entry point, export or class
 * member outside `/internal`. A public library publishes no new item that is documented as internal.
 */
import { join } from 'node:path';
import ts from 'typescript';
import type { ExportReports } from './check-exports.ts';
import {
  exportsOf,
  findEntryPoints,
  loadSources,
  resolveAlias,
  type EntryPoint,
  type SourceCheck,
} from './entry-points.ts';

const INTERNAL_NOTE = /no\s+compatibility\s+promise/;

/** Returns the names of the forbidden items that the sources of `checkout` have and `reports` lack. */
export function findAdditions(checkout: string, reports: ExportReports): string[] {
  const check = planAdditionCheck(checkout, reports);
  return check.run(loadSources(checkout, [check]));
}

/** Prepares {@link findAdditions} for a shared program. */
export function planAdditionCheck(checkout: string, reports: ExportReports): SourceCheck<string[]> {
  const modules = findEntryPoints(checkout, '@ringwatch/source').map((current, i) => ({
    current,
    recorded: { ...current, file: join(current.folder, `recorded-${i}.d.mts`) },
  }));
  const overlay = new Map(
    modules.map(({ recorded }) => [recorded.file, reports.get(recorded.specifier) ?? '']),
  );
  const run = (program: ts.Program): string[] =>
    modules.flatMap(({ current, recorded }) => {
      const { specifier, isFrozen } = current;
      if (isFrozen && !reports.has(specifier)) return [specifier];
      const released = listItems(program, recorded);
      return [...listItems(program, current)]
        .filter(([name]) => !released.has(name))
        .filter(([, symbol]) => isFrozen || isDocumentedAsInternal(program.getTypeChecker(), symbol))
        .map(([name]) => `${specifier} ${name}`);
    });
  return { overlay, run };
}

/** Returns the exports and the members of the exported classes, inherited members included, by name. */
function listItems(program: ts.Program, entryPoint: EntryPoint): Map<string, ts.Symbol> {
  const checker = program.getTypeChecker();
  const items = new Map<string, ts.Symbol>();
  const addMembers = (owner: string, type: ts.Type): void => {
    for (const member of type.getProperties().filter(isPromised)) {
      // The name of a member whose key is a symbol ends in an id of the compiler.
      items.set(`${owner}.${member.name.replace(/@\d+$/, '')}`, member);
    }
  };
  for (const exported of exportsOf(program, entryPoint)) {
    const symbol = resolveAlias(checker, exported);
    items.set(exported.name, symbol);
    if (!(symbol.flags & ts.SymbolFlags.Value)) continue;
    // A constant that aliases a class has a prototype too.
    const statics = checker.getTypeOfSymbol(symbol);
    const prototype = statics.getProperties().find(({ name }) => name === 'prototype');
    if (prototype === undefined) continue;
    addMembers(exported.name, statics);
    addMembers(`${exported.name}.prototype`, checker.getTypeOfSymbol(prototype));
  }
  return items;
}

/** Excludes private members, and the members of third-party classes, which their own packages promise. */
function isPromised({ name, valueDeclaration }: ts.Symbol): boolean {
  if (name === 'prototype' || name.startsWith('#')) return false;
  if (valueDeclaration === undefined) return true;
  if (valueDeclaration.getSourceFile().fileName.includes('/node_modules/')) return false;
  return !(ts.getCombinedModifierFlags(valueDeclaration) & ts.ModifierFlags.Private);
}

function isDocumentedAsInternal(checker: ts.TypeChecker, symbol: ts.Symbol): boolean {
  const comment = ts.displayPartsToString(symbol.getDocumentationComment(checker));
  return INTERNAL_NOTE.test(comment) || symbol.getJsDocTags(checker).some(({ name }) => name === 'internal');
}
