/** Resolves the imports of a file to files of the workspace. Imports of types count too. */
import { posix } from 'node:path';
import ts from 'typescript';
import { lineOf, walk, type Workspace } from './workspace.ts';

export interface Import {
  /** The path of the imported file. */
  readonly target: string;
  readonly line: number;
  /** Undefined if the whole module is imported. */
  readonly names: readonly ImportedName[] | undefined;
  readonly isReexport: boolean;
}

interface ImportedName {
  /** The name that the target exports. */
  readonly name: string;
  /** The name in the importing file. */
  readonly alias: string;
}

interface Manifest {
  readonly name?: string;
  readonly exports?: Readonly<Record<string, unknown>>;
  readonly imports?: Readonly<Record<string, unknown>>;
}

export class ImportGraph {
  readonly #workspace: Workspace;
  /** Source files by specifier, such as `@ringwatch/metrics`. */
  readonly #entryPoints = new Map<string, string[]>();
  /** Source files by package folder and specifier, such as `libs/live-client#platform`. */
  readonly #subpaths = new Map<string, string[]>();
  readonly #imports = new Map<string, Import[]>();

  constructor(workspace: Workspace) {
    this.#workspace = workspace;
    for (const [path, text] of workspace.files) {
      if (posix.basename(path) !== 'package.json') continue;
      const folder = posix.dirname(path);
      const { name = folder, exports = {}, imports = {} } = JSON.parse(text) as Manifest;
      for (const [subpath, conditions] of Object.entries(exports))
        this.#entryPoints.set(posix.join(name, subpath), listSources(folder, conditions));
      for (const [specifier, conditions] of Object.entries(imports))
        this.#subpaths.set(folder + specifier, listSources(folder, conditions));
    }
  }

  /** The source files that packages export. */
  get entryPoints(): ReadonlySet<string> {
    return new Set([...this.#entryPoints.values()].flat());
  }

  importsOf(path: string): readonly Import[] {
    const imports = this.#imports.get(path) ?? this.#parse(path);
    this.#imports.set(path, imports);
    return imports;
  }

  #parse(path: string): Import[] {
    const tree = this.#workspace.tree(path);
    const imports: Import[] = [];
    walk(tree, (node) => {
      const specifier = findSpecifier(node);
      if (specifier === undefined || !ts.isStringLiteralLike(specifier)) return;
      const line = lineOf(tree, node);
      for (const target of this.#resolve(path, specifier.text))
        imports.push({ target, line, names: listNames(node), isReexport: ts.isExportDeclaration(node) });
    });
    return imports;
  }

  #resolve(importer: string, specifier: string): string[] {
    if (specifier.startsWith('#')) return this.#subpaths.get(importer.replace(/\/src\/.*/, specifier)) ?? [];
    if (!specifier.startsWith('.')) return this.#entryPoints.get(specifier) ?? [];
    const target = posix.join(posix.dirname(importer), specifier).replace(/\.js$/, '.ts');
    return this.#workspace.files.has(target) ? [target] : [];
  }
}

/** Lists the source files of an entry in `exports` or `imports`, under any condition. */
function listSources(folder: string, conditions: unknown): string[] {
  const sources = JSON.stringify(conditions).match(/\.\/src\/[\w./-]+\.tsx?/g) ?? [];
  return [...new Set(sources)].map((source) => posix.join(folder, source));
}

function findSpecifier(node: ts.Node): ts.Node | undefined {
  if (ts.isImportDeclaration(node) || ts.isExportDeclaration(node)) return node.moduleSpecifier;
  if (ts.isImportTypeNode(node) && ts.isLiteralTypeNode(node.argument)) return node.argument.literal;
  if (ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword)
    return node.arguments[0];
  return undefined;
}

function listNames(node: ts.Node): ImportedName[] | undefined {
  let bindings: ts.NamedImportBindings | ts.NamedExportBindings | undefined;
  if (ts.isImportDeclaration(node)) bindings = node.importClause?.namedBindings;
  if (ts.isExportDeclaration(node)) bindings = node.exportClause;
  if (bindings === undefined || ts.isNamespaceImport(bindings) || ts.isNamespaceExport(bindings))
    return undefined;
  return bindings.elements.map(({ name, propertyName = name }) => ({
    name: propertyName.text,
    alias: name.text,
  }));
}
