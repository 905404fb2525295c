/**
 * Writes one report for each entry point: a self-contained declaration file without comments and private
 * members. Types that another entry point exports are imported from it.
 */
import ts from 'typescript';
import { exportsOf, findEntryPoints, isRuntimeExport, loadProgram, resolveAlias } from './entry-points.ts';
import { findTypeUsage, referencedName, type Direction } from './type-usage.ts';

interface PublicExport {
  readonly specifier: string;
  readonly name: string;
  readonly symbol: ts.Symbol;
  readonly isRuntime: boolean;
}

type TypeUsage = ReadonlyMap<ts.Symbol, ReadonlySet<Direction>>;

const printer = ts.createPrinter({ removeComments: true });

/** The reports of a built checkout, by import specifier. Frozen entry points get no further report. */
export function recordExports(checkout: string): Map<string, string> {
  const program = loadProgram(checkout, 'types');
  const checker = program.getTypeChecker();
  const entryPoints = findEntryPoints(checkout, 'types');
  const all = entryPoints.flatMap((entryPoint) =>
    exportsOf(program, entryPoint).map((exported) => ({
      specifier: entryPoint.specifier,
      name: exported.name,
      symbol: resolveAlias(checker, exported),
      isRuntime: isRuntimeExport(checker, exported),
    })),
  );
  const usage = findTypeUsage(
    checker,
    all.map(({ symbol }) => symbol),
  );
  return new Map(
    entryPoints
      .filter(({ isFrozen }) => !isFrozen)
      .map(({ specifier }) => [specifier, new Report(checker, all, usage, specifier).print()]),
  );
}

class Report {
  readonly #checker: ts.TypeChecker;
  readonly #all: readonly PublicExport[];
  readonly #usage: TypeUsage;
  readonly #own: readonly PublicExport[];
  /** The name of each symbol within this report. */
  readonly #names = new Map<ts.Symbol, string>();
  readonly #imports: string[] = [];
  /** Declarations that signatures refer to and that no entry point exports. */
  readonly #unexported: string[] = [];

  constructor(checker: ts.TypeChecker, all: readonly PublicExport[], usage: TypeUsage, specifier: string) {
    this.#checker = checker;
    this.#all = all;
    this.#usage = usage;
    this.#own = all.filter((one) => one.specifier === specifier).toSorted(byName);
    for (const { symbol, name } of this.#own) this.#names.set(symbol, name);
  }

  print(): string {
    const exported = this.#own.map(({ symbol, name, isRuntime }) => {
      const isType = symbol.flags & (ts.SymbolFlags.Interface | ts.SymbolFlags.TypeAlias);
      const tags: string[] = isType ? [...(this.#usage.get(symbol) ?? ['output'])].toSorted() : [];
      if (!isRuntime && symbol.flags & ts.SymbolFlags.Value) tags.push('typeOnly');
      const comment = tags.length === 0 ? '' : `/** @${tags.join(' @')} */\n`;
      return comment + this.#declare(symbol, name, 'export ');
    });
    const parts = [this.#imports.toSorted().join('\n'), ...exported, ...this.#unexported, 'export {};'];
    return `${parts.join('\n\n').trim()}\n`;
  }

  #declare(symbol: ts.Symbol, name: string, prefix: string): string {
    const texts = (symbol.declarations ?? []).map((declaration) => {
      const [rewritten = declaration] = ts.transform(declaration, [
        (context) => (root) => this.#rewrite(root, name, context),
      ]).transformed;
      const text = printer.printNode(ts.EmitHint.Unspecified, rewritten, declaration.getSourceFile());
      if (ts.isVariableDeclaration(declaration)) return `${prefix}declare const ${text};`;
      return prefix + text.replace(/^export /, '');
    });
    return texts.join('\n');
  }

  /** Drops private members and replaces every name with its name in this report. */
  #rewrite(root: ts.Declaration, name: string, context: ts.TransformationContext): ts.Declaration {
    const renamed = new Map<ts.Node | undefined, string>([[ts.getNameOfDeclaration(root), name]]);
    const visit = (node: ts.Node): ts.Node | undefined => {
      if (isPrivateMember(node)) return undefined;
      const reference = referencedName(node);
      if (reference !== undefined) renamed.set(reference, this.#nameOf(reference));
      const text = renamed.get(node);
      return text === undefined ? ts.visitEachChild(node, visit, context) : ts.factory.createIdentifier(text);
    };
    return ts.visitEachChild(root, visit, context);
  }

  #nameOf(reference: ts.Identifier): string {
    const local = this.#checker.getSymbolAtLocation(reference);
    const [declaration] = local?.declarations ?? [];
    if (local === undefined || declaration === undefined) return reference.text;
    const isGlobal = declaration.getSourceFile().fileName.includes('/node_modules/');
    const isScoped = ts.isTypeParameterDeclaration(declaration) || ts.isParameter(declaration);
    if (isGlobal || isScoped) return reference.text;
    const symbol = resolveAlias(this.#checker, local);
    const known = this.#names.get(symbol);
    if (known !== undefined) return known;
    let name = reference.text;
    while ([...this.#names.values()].includes(name)) name += '_';
    this.#names.set(symbol, name);
    const statement = this.#importOf(symbol, declaration, name);
    // No copy of a class is assignable to the class itself, and programs can only pass its instances on.
    const isOpaque = symbol.flags & ts.SymbolFlags.Class && this.#usage.get(symbol)?.has('input');
    if (statement !== undefined) this.#imports.push(statement);
    else this.#unexported.push(isOpaque ? `type ${name} = any;` : this.#declare(symbol, name, ''));
    return name;
  }

  /** The import of a public or third-party symbol; undefined for any other symbol. */
  #importOf(symbol: ts.Symbol, declaration: ts.Declaration, name: string): string | undefined {
    const named = (original: string): string => `{ ${original === name ? name : `${original} as ${name}`} }`;
    const exported = this.#all.find((one) => one.symbol === symbol);
    if (exported !== undefined) return `import ${named(exported.name)} from '${exported.specifier}';`;
    const from = ts.findAncestor(declaration, ts.isImportDeclaration)?.moduleSpecifier.getText().slice(1, -1);
    if (from === undefined || from.startsWith('.') || from.startsWith('@ringwatch/')) return undefined;
    if (ts.isImportSpecifier(declaration)) {
      return `import ${named((declaration.propertyName ?? declaration.name).text)} from '${from}';`;
    }
    return `import ${ts.isNamespaceImport(declaration) ? '* as ' : ''}${name} from '${from}';`;
  }
}

/** A private constructor stays in the report: without it the class would seem to have a public one. */
function isPrivateMember(node: ts.Node): boolean {
  if (!ts.isClassElement(node) || node.name === undefined) return false;
  return (
    ts.isPrivateIdentifier(node.name) || (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Private) > 0
  );
}

function byName(a: PublicExport, b: PublicExport): number {
  return a.name < b.name ? -1 : 1;
}
