/** Reads the names that the entry points of the public libraries export. */
import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import ts from 'typescript';

interface Manifest {
  readonly name: string;
  readonly exports: Readonly<Record<string, { readonly '@ringwatch/source'?: string }>>;
}

const MANIFESTS = ['libs/*/package.json', 'libs/internal/platform/kernel/package.json'];
/** The kernel is internal, but the examples of public libraries import its `system` entry point. */
const INTERNAL_ENTRY = /\/internal\b|^@ringwatch\/kernel(?!\/system$)/;

export function readExports(checkout: string): string[] {
  const items: string[] = [];
  for (const path of globSync(MANIFESTS, { cwd: checkout })) {
    const { name, exports } = JSON.parse(readFileSync(join(checkout, path), 'utf8')) as Manifest;
    for (const [subpath, { '@ringwatch/source': source }] of Object.entries(exports)) {
      const entry = name + subpath.slice(1);
      if (source === undefined || INTERNAL_ENTRY.test(entry)) continue;
      const code = readFileSync(join(checkout, dirname(path), source), 'utf8');
      items.push(...listExportedNames(code).map((exported) => `export ${entry} ${exported}`));
    }
  }
  return items;
}

/** Does not follow `export *`, because an entry point lists its names. */
function listExportedNames(code: string): string[] {
  const { statements } = ts.createSourceFile('entry.ts', code, ts.ScriptTarget.ESNext, true);
  const names = statements.flatMap((statement): readonly (ts.Node | undefined)[] => {
    if (ts.isExportDeclaration(statement)) {
      const clause = statement.exportClause;
      return clause && ts.isNamedExports(clause) ? clause.elements.map(({ name }) => name) : [clause?.name];
    }
    if (!statement.getText().startsWith('export ')) return [];
    if (ts.isVariableStatement(statement))
      return statement.declarationList.declarations.map(({ name }) => name);
    return [(statement as ts.DeclarationStatement).name];
  });
  return names.flatMap((name) => name?.getText() ?? []);
}
