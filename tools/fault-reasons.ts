/**
 * Finds the code and reason of every `Fault` in a set of sources. It follows constants and the parameters of
 * helper functions. A fault that only relays another fault's reason adds nothing.
 */
import ts from 'typescript';

type Call = ts.CallExpression | ts.NewExpression;

/** The number of constants and helpers that a value may pass through. It ends recursion. */
const DEPTH_MAX = 12;

/** @returns the reasons by code. */
export function findReasons(paths: readonly string[]): ReadonlyMap<string, ReadonlySet<string>> {
  const options = {
    noLib: true,
    types: [],
    module: ts.ModuleKind.NodeNext,
    customConditions: ['@ringwatch/source'],
  };
  const host = ts.createCompilerHost(options);
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone;
  const wanted = new Set(paths);
  const parse = host.getSourceFile.bind(host);
  // Names resolve without the types of dependencies, which would take most of the time.
  host.getSourceFile = (path, ...rest) => (wanted.has(path) ? parse(path, ...rest) : undefined);
  const index = new SourceIndex(ts.createProgram(paths, options, host));
  const reasons = new Map<string, Set<string>>();
  const add = (codes: readonly string[], found: readonly string[]): void => {
    for (const code of codes) reasons.set(code, new Set([...(reasons.get(code) ?? []), ...found]));
  };
  for (const fault of index.callsNamed('Fault')) {
    const [code, , faultOptions] = fault.arguments ?? [];
    add(index.valuesOf(code), index.valuesOf(faultOptions, 'reason'));
  }
  for (const record of index.records) add(index.valuesOf(record, 'code'), index.valuesOf(record, 'reason'));
  return reasons;
}

class SourceIndex {
  /** The object literals with a literal `reason`, such as the rows of a table of faults. */
  readonly records: ts.Node[] = [];
  readonly #checker: ts.TypeChecker;
  readonly #calls = new Map<string, Call[]>();

  constructor(program: ts.Program) {
    this.#checker = program.getTypeChecker();
    for (const file of program.getSourceFiles()) this.#visit(file);
  }

  callsNamed(name: string): readonly Call[] {
    return this.#calls.get(name) ?? [];
  }

  /** Returns the strings that `node` or its `field` can hold. The field `*` stands for any field. */
  valuesOf(node: ts.Node | undefined, field?: string, depth = 0): string[] {
    if (node === undefined || depth > DEPTH_MAX) return [];
    const follow = (...nodes: (ts.Node | undefined)[]): string[] =>
      nodes.flatMap((next) => this.valuesOf(next, field, depth + 1));
    if (ts.isStringLiteralLike(node)) return field === undefined ? [node.text] : [];
    if (ts.isConditionalExpression(node)) return follow(node.whenTrue, node.whenFalse);
    if (ts.isBinaryExpression(node)) return follow(node.left, node.right);
    if (ts.isParenthesizedExpression(node) || ts.isAsExpression(node)) return follow(node.expression);
    if (ts.isIdentifier(node)) return follow(this.#declarationOf(node));
    if (ts.isVariableDeclaration(node) || ts.isPropertyAssignment(node)) return follow(node.initializer);
    if (ts.isShorthandPropertyAssignment(node))
      return follow(this.#checker.getShorthandAssignmentValueSymbol(node)?.valueDeclaration);
    if (ts.isParameter(node)) return follow(node.initializer, ...this.#argumentsOf(node));
    if (ts.isElementAccessExpression(node)) return this.valuesOf(node.expression, '*', depth + 1);
    if (ts.isArrayLiteralExpression(node))
      return this.valuesOf(node.elements[Number(field)], undefined, depth + 1);
    if (ts.isPropertyAccessExpression(node) && node.name.text === 'reason')
      return this.#returnedReasons(node.getSourceFile());
    if (ts.isBindingElement(node)) {
      const name = ts.isArrayBindingPattern(node.parent)
        ? String(node.parent.elements.indexOf(node))
        : (node.propertyName ?? node.name).getText();
      return [...follow(node.initializer), ...this.valuesOf(node.parent.parent, name, depth + 1)];
    }
    if (!ts.isObjectLiteralExpression(node)) return [];
    return node.properties.flatMap((property) => {
      if (ts.isSpreadAssignment(property)) return follow(property.expression);
      const isWanted = field === '*' || property.name.getText() === field;
      return isWanted ? this.valuesOf(property, undefined, depth + 1) : [];
    });
  }

  /** A file may collect problems as plain objects, and then throw the reason of one of them. */
  #returnedReasons(file: ts.SourceFile): string[] {
    const returned = this.records.filter(
      (record) => ts.isReturnStatement(record.parent) && record.getSourceFile() === file,
    );
    return returned.flatMap((record) => this.valuesOf(record, 'reason'));
  }

  #visit(node: ts.Node): void {
    if (
      ts.isPropertyAssignment(node) &&
      ts.isStringLiteral(node.initializer) &&
      node.name.getText() === 'reason'
    )
      this.records.push(node.parent);
    if (ts.isCallExpression(node) || ts.isNewExpression(node)) {
      const name = calleeOf(node).getText();
      const calls = this.#calls.get(name) ?? [];
      calls.push(node);
      this.#calls.set(name, calls);
    }
    node.forEachChild((child) => this.#visit(child));
  }

  #declarationOf(name: ts.Node): ts.Declaration | undefined {
    const symbol = this.#checker.getSymbolAtLocation(name);
    const isImported = symbol !== undefined && (symbol.flags & ts.SymbolFlags.Alias) !== 0;
    return (isImported ? this.#checker.getAliasedSymbol(symbol) : symbol)?.valueDeclaration;
  }

  #argumentsOf(parameter: ts.ParameterDeclaration): (ts.Node | undefined)[] {
    const { parent } = parameter;
    const owner = parent.name === undefined ? parent.parent : parent;
    const name = ts.getNameOfDeclaration(owner as ts.Declaration)?.getText() ?? '';
    const calls = this.callsNamed(name).filter((call) => this.#declarationOf(calleeOf(call)) === owner);
    return calls.map((call) => call.arguments?.[parent.parameters.indexOf(parameter)]);
  }
}

/** Returns the name of the called function or method, or of the base class for `super()`. */
function calleeOf({ expression }: Call): ts.Node {
  if (ts.isPropertyAccessExpression(expression)) return expression.name;
  if (expression.kind !== ts.SyntaxKind.SuperKeyword) return expression;
  return (
    ts.findAncestor(expression, ts.isClassLike)?.heritageClauses?.[0]?.types[0]?.expression ?? expression
  );
}
