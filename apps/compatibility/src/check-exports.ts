/** Checks the library sources of a checkout against the export reports of recorded releases. */
import { join } from 'node:path';
import ts from 'typescript';
import type { Break } from './break.ts';
import {
  exportsOf,
  findEntryPoints,
  isRuntimeExport,
  loadSources,
  resolveAlias,
  type SourceCheck,
} from './entry-points.ts';
import { buildProbes, type Probe } from './probe.ts';
import { TypeComparison } from './type-comparison.ts';

/** The reports of one release, by import specifier. */
export type ExportReports = ReadonlyMap<string, string>;

/** The breaks of each release, in the order of `releases`. All releases share one compiler run. */
export function checkExports(checkout: string, releases: readonly ExportReports[]): Break[][] {
  const check = planExportCheck(checkout, releases);
  return check.run(loadSources(checkout, [check]));
}

/** Prepares {@link checkExports} for a shared program. */
export function planExportCheck(
  checkout: string,
  releases: readonly ExportReports[],
): SourceCheck<Break[][]> {
  const entryPoints = findEntryPoints(checkout, '@ringwatch/source');
  const modules = releases.map((reports, release) =>
    Array.from(reports, ([specifier, report], i) => {
      const entryPoint = entryPoints.find((one) => one.specifier === specifier);
      // The module exists only in memory. Its folder decides which third-party versions it imports.
      const path = join(entryPoint?.folder ?? checkout, `recorded-${release}-${i}.d.mts`);
      return { specifier, entryPoint, path, ...buildProbes(specifier, report) };
    }),
  );
  const overlay = new Map(modules.flat().map(({ path, source }) => [path, source]));
  const run = (program: ts.Program): Break[][] =>
    modules.map((release) =>
      release.flatMap(({ specifier, entryPoint, path, probes }) => {
        if (entryPoint === undefined) return [{ item: specifier, problem: 'entry point removed' }];
        const exported = new Map(exportsOf(program, entryPoint).map((symbol) => [symbol.name, symbol]));
        const functions = program.getSourceFile(path)?.statements.filter(ts.isFunctionDeclaration) ?? [];
        const breaks = probes.flatMap((probe) => {
          const declaration = functions.find(({ name }) => name?.text === probe.id);
          const item = `${specifier} ${probe.exportName}`;
          return runProbe(program.getTypeChecker(), item, probe, declaration, exported.get(probe.exportName));
        });
        return [...new Map(breaks.map((one) => [one.item, one])).values()];
      }),
    );
  return { overlay, run };
}

function runProbe(
  checker: ts.TypeChecker,
  item: string,
  { kind, tags }: Probe,
  declaration: ts.FunctionDeclaration | undefined,
  exported: ts.Symbol | undefined,
): Break[] {
  if (exported === undefined) return [{ item, problem: 'removed' }];
  const isValue = kind !== 'type' && kind !== 'instance';
  if (isValue && !tags.includes('typeOnly') && !isRuntimeExport(checker, exported)) {
    return [{ item, problem: 'no longer exported as a value' }];
  }
  if (!isValue && !(resolveAlias(checker, exported).flags & ts.SymbolFlags.Type)) {
    return [{ item, problem: 'no longer exported as a type' }];
  }
  const [recorded, current] = declaration?.parameters.map((one) => checker.getTypeAtLocation(one)) ?? [];
  if (recorded === undefined || current === undefined) throw new Error(`the probe of ${item} did not load`);
  // The compiler gives an unresolved type the type `any`, which is compatible with every type.
  if ((recorded.flags | current.flags) & ts.TypeFlags.Any)
    return [{ item, problem: 'type does not resolve' }];
  const comparison = new TypeComparison(checker);
  if (kind === 'type') {
    const usage = { input: tags.includes('input'), output: tags.includes('output') };
    return comparison.compare(item, recorded, current, usage);
  }
  if (kind === 'instance' || kind === 'statics') {
    return comparison.compareMembers(item, recorded, current, { output: true });
  }
  const path = kind === 'constructor' ? `${item}.constructor` : item;
  return comparison.compare(path, recorded, current, { output: true });
}
