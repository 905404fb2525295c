/**
 * Turns a report into a module that the compiler can load next to the current sources.
 *
 * Each recorded export `X` is renamed to `Recorded_X`, and the name `X` is imported from the current library.
 * References between exports therefore mean the current types, as they do in a user's program. Each export is
 * compared on its own, and a class with private members stays assignable to itself.
 *
 * The module ends with probes: functions whose two parameters have the recorded and the current type.
 */
import ts from 'typescript';

export type ProbeKind = 'value' | 'type' | 'instance' | 'statics' | 'constructor';

export interface Probe {
  /** The name of the probe function in the module. */
  readonly id: string;
  readonly exportName: string;
  readonly kind: ProbeKind;
  /** The tags of the export in the report: `input`, `output`, `typeOnly`. */
  readonly tags: readonly string[];
}

export function buildProbes(specifier: string, report: string): { source: string; probes: Probe[] } {
  const tree = ts.createSourceFile('report.d.ts', report, ts.ScriptTarget.ESNext, true);
  const edits: [start: number, end: number, text: string][] = [];
  const tagsByName = new Map<string, string[]>();
  const probes = new Map<string, Probe & { readonly signature: string }>();
  for (const statement of tree.statements) {
    const [declaration] = ts.isVariableStatement(statement)
      ? statement.declarationList.declarations
      : [statement as ts.DeclarationStatement];
    const name = ts.getNameOfDeclaration(declaration);
    if (declaration === undefined || name === undefined) continue;
    if (!(ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Export)) continue;
    const exportName = name.getText();
    const tags = tagsByName.get(exportName) ?? ts.getJSDocTags(statement).map(({ tagName }) => tagName.text);
    tagsByName.set(exportName, tags);
    edits.push([name.getStart(), name.end, `Recorded_${exportName}`], ...methodsAsProperties(statement));
    for (const [kind, signature] of signaturesOf(declaration, exportName, tags.includes('typeOnly'))) {
      const id = `probe_${kind}_${exportName}`;
      probes.set(id, { id, exportName, kind, tags, signature });
    }
  }
  const renamed = edits
    .toSorted((a, b) => b[0] - a[0])
    .reduce((text, [start, end, insert]) => text.slice(0, start) + insert + text.slice(end), report);
  const lines = [
    `import { ${[...tagsByName.keys()].join(', ')} } from '${specifier}';`,
    renamed,
    ...Array.from(probes.values(), ({ id, signature }) => `declare function ${id}${signature}: void;`),
  ];
  return { source: lines.join('\n'), probes: [...probes.values()] };
}

function signaturesOf(node: ts.Declaration, name: string, isTypeOnly: boolean): [ProbeKind, string][] {
  const value = `(a: typeof Recorded_${name}, b: typeof ${name})`;
  if (!ts.isClassDeclaration(node) && !ts.isInterfaceDeclaration(node) && !ts.isTypeAliasDeclaration(node)) {
    return [['value', value]];
  }
  const declared = typeParametersOf(node);
  const passed = declared && `<${node.typeParameters?.map((one) => one.name.text).join(', ')}>`;
  const type = `${declared}(a: Recorded_${name}${passed}, b: ${name}${passed})`;
  if (!ts.isClassDeclaration(node)) return [['type', type]];
  if (isTypeOnly) return [['instance', type]];
  const constructor = node.members.find(ts.isConstructorDeclaration);
  const isCallable =
    !(ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Abstract) &&
    (constructor === undefined ? node.heritageClauses === undefined : constructor.modifiers === undefined);
  const call = `new ${declared}(${constructor === undefined ? '' : parametersOf(constructor)}) => unknown`;
  const signatures: [ProbeKind, string][] = [
    ['statics', value],
    ['instance', type],
  ];
  return isCallable ? [...signatures, ['constructor', `(a: ${call}, b: typeof ${name})`]] : signatures;
}

/** TypeScript accepts a narrowed parameter of a method, but not of a function-typed property. */
function methodsAsProperties(node: ts.Statement): [number, number, string][] {
  if (!ts.isClassDeclaration(node) && !ts.isInterfaceDeclaration(node)) return [];
  const methods = [...node.members].filter((one) => ts.isMethodDeclaration(one) || ts.isMethodSignature(one));
  const headOf = (method: (typeof methods)[number]): string =>
    method.getText().slice(0, (method.questionToken ?? method.name).end - method.getStart());
  return methods.map((method) => {
    const overloads = methods.filter((other) => headOf(other) === headOf(method));
    const types = overloads.map(
      (one) => `(${typeParametersOf(one)}(${parametersOf(one)}) => ${one.type?.getText() ?? 'void'})`,
    );
    const text = overloads[0] === method ? `${headOf(method)}: ${types.join(' & ')};` : '';
    return [method.getStart(), method.end, text];
  });
}

function typeParametersOf(node: { readonly typeParameters?: readonly ts.Node[] }): string {
  return node.typeParameters ? `<${node.typeParameters.map((one) => one.getText()).join(', ')}>` : '';
}

function parametersOf(node: ts.SignatureDeclaration): string {
  return node.parameters.map((parameter) => parameter.getText()).join(', ');
}
