/**
 * Core packages are pure: no clock, randomness, I/O or framework. In all packages, only
 * libs/internal/runtime/service reads the environment, and `export *`, default exports and disabled tests are
 * forbidden.
 */
import ts from 'typescript';
import { isSpec, lineOf, projectNameOf, walk, type Finding, type Workspace } from './workspace.ts';

const CORES =
  'kernel metrics hash-ring redis-keyspace raft partition cluster live access promql top-k alerting'.split(
    ' ',
  );
const PROJECTS_WITH_ENVIRONMENT = ['service', 'testing', 'e2e'];

/** Modules without side effects. */
const PURE_MODULES = new Set([
  'node:crypto',
  'node:zlib',
  'node:buffer',
  'node:util',
  '@exodus/bytes/encoding-lite.js',
  'jsonc-parser',
  're2js',
]);
const IMPURE_GLOBALS = new Set([
  'setTimeout',
  'setInterval',
  'setImmediate',
  'performance',
  'process',
  'console',
  'fetch',
  'localStorage',
]);
const IMPURE_MEMBERS = new Set(['Date.now', 'Math.random']);
/** The implementations of the kernel's ports may use clock, randomness and disk. */
const KERNEL_SYSTEM = new Set(
  [
    'system.ts',
    'blank-file.ts',
    'file-lock.ts',
    'folders.ts',
    'process-identity.ts',
    'reachable-address.ts',
    'polled-files.ts',
    'handshakes.ts',
    'send-request.ts',
    'socket-owner.ts',
    'fake.ts',
    'dropping-proxy.ts',
  ].map((file) => `libs/internal/platform/kernel/src/${file}`),
);

export function* purity(workspace: Workspace): Generator<Finding> {
  for (const path of workspace.code) {
    if (isSpec(path)) yield* switchedOff(workspace, path);
    else if (isCore(path)) yield* impure(workspace, path);
    if (readsEnvironment(path)) yield* environment(workspace, path);
    yield* exportsOf(workspace, path);
  }
}

function isCore(path: string): boolean {
  return CORES.includes(projectNameOf(path)) && path.includes('/src/') && !KERNEL_SYSTEM.has(path);
}

function impure(workspace: Workspace, path: string): Finding[] {
  const tree = workspace.tree(path);
  const findings: Finding[] = [];
  const report = (node: ts.Node, what: string): void => {
    findings.push({
      rule: 'pure-core',
      path,
      line: lineOf(tree, node),
      message: `${what} in a core package`,
    });
  };
  walk(tree, (node) => {
    if (ts.isImportDeclaration(node) && ts.isStringLiteral(node.moduleSpecifier)) {
      const from = node.moduleSpecifier.text;
      if (from === '@ringwatch/kernel/system') report(node, 'the real clock');
      else if (!PURE_MODULES.has(from) && !from.startsWith('.') && !from.startsWith('@ringwatch/'))
        report(node, from);
    }
    if (ts.isPropertyAccessExpression(node) && IMPURE_MEMBERS.has(node.getText(tree)))
      report(node, node.getText(tree));
    if (ts.isIdentifier(node) && IMPURE_GLOBALS.has(node.text) && isFree(node)) report(node, node.text);
    if (ts.isNewExpression(node) && node.expression.getText(tree) === 'Date' && !node.arguments?.length) {
      report(node, 'new Date()');
    }
  });
  return findings;
}

/** Is this identifier a reference to a global, not a property or parameter of that name? */
function isFree(node: ts.Identifier): boolean {
  const { parent } = node;
  if (ts.isPropertyAccessExpression(parent)) return parent.expression === node;
  return ts.isCallExpression(parent) || ts.isTypeQueryNode(parent);
}

function readsEnvironment(path: string): boolean {
  return (
    /^(libs|apps)\//.test(path) &&
    !PROJECTS_WITH_ENVIRONMENT.includes(projectNameOf(path)) &&
    !/\/(bench|conformance)\/|\.config\.ts$/.test(path) &&
    !isSpec(path)
  );
}

function environment(workspace: Workspace, path: string): Finding[] {
  const tree = workspace.tree(path);
  const findings: Finding[] = [];
  // The launcher passes its environment on to the apps, and the CLI reports unknown variables.
  if (/^apps\/cli\/src\/(launcher\/launcher|program)\.ts$/.test(path)) return findings;
  // The join command is no service, and takes its token from a variable.
  if (path === 'apps/agent/src/join.ts') return findings;
  walk(tree, (node) => {
    if (!ts.isPropertyAccessExpression(node) || node.getText(tree) !== 'process.env') return;
    const message = 'only libs/internal/runtime/service reads the environment';
    findings.push({ rule: 'environment', path, line: lineOf(tree, node), message });
  });
  return findings;
}

function exportsOf(workspace: Workspace, path: string): Finding[] {
  const tree = workspace.tree(path);
  const findings: Finding[] = [];
  for (const statement of tree.statements) {
    const line = lineOf(tree, statement);
    if (ts.isExportDeclaration(statement) && statement.exportClause === undefined) {
      findings.push({
        rule: 'export-star',
        path,
        line,
        message: 'list the exported names instead of export *',
      });
    }
    const isDefault =
      ts.isExportAssignment(statement) ||
      (ts.canHaveModifiers(statement) &&
        ts.getModifiers(statement)?.some(({ kind }) => kind === ts.SyntaxKind.DefaultKeyword) === true);
    if (isDefault && !/\.config\.(ts|mjs)$/.test(path)) {
      findings.push({ rule: 'default-export', path, line, message: 'use a named export' });
    }
  }
  return findings;
}

function switchedOff(workspace: Workspace, path: string): Finding[] {
  const tree = workspace.tree(path);
  const findings: Finding[] = [];
  walk(tree, (node) => {
    if (!ts.isPropertyAccessExpression(node) || !['only', 'skip', 'todo'].includes(node.name.text)) return;
    if (!/^(test|it|describe)\b/.test(node.expression.getText(tree))) return;
    findings.push({ rule: 'switched-off-test', path, line: lineOf(tree, node), message: node.getText(tree) });
  });
  return findings;
}
