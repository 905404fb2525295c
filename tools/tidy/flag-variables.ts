/**
 * `ringwatch start` has few flags, and passes variables on to its processes. A message of a process that
 * names another flag must therefore name its variable too.
 */
import ts from 'typescript';
import { projectNameOf, projectOf, type Finding, type Workspace } from './workspace.ts';

const VARIABLES_FILE = 'libs/internal/runtime/service/src/config/app-variables.ts';
/** Test projects, and the libraries of the CLI and of the join command, which have their own flags. */
const EXEMPT_PROJECTS = new Set([
  'backup',
  'cli',
  'compatibility',
  'e2e',
  'enrolment',
  'launcher',
  'operator-client',
  'prometheus-import',
  'testing',
]);
/** Tests, and the descriptions of flags and fields. */
const WITHOUT_MESSAGES = [/\.(?:spec|suite)\.tsx?$/, /[/-](?:config|fields|schemas?)\.ts$/];
/** The Add page gives commands for other machines, where no launcher runs. */
const REMOTE_COMMANDS_FOLDER = 'apps/dashboard/src/add/';
const EXEMPT_FLAGS = [
  // The launcher has these flags.
  /^--(?:alertmanager-url|prometheus-config|receivers|scrape|webhook-url)$/,
  // The launcher sets these flags, so their variables have no effect.
  /^--(?:bootstrap-expect|brokers|config-sync-(?:grpc|url)|consul-url|data-dir|peers)$/,
  // This is a flag of Deno.
  /^--no-config$/,
  // These flags belong to a secured or deployed cluster.
  /^--(?:access.*|certificates|config-sync-token-file|https|insecure|listen|oidc-.*|peer-listen|public-url)$/,
  // The launcher's agent has no Consul.
  /^--scrape-consul-/,
];

export function* flagVariables(workspace: Workspace): Generator<Finding> {
  const variables = workspace.files.get(VARIABLES_FILE) ?? '';
  for (const path of workspace.code) {
    if (!path.startsWith(`${projectOf(path)}/src/`) || EXEMPT_PROJECTS.has(projectNameOf(path))) continue;
    if (WITHOUT_MESSAGES.some((pattern) => pattern.test(path))) continue;
    if (path.startsWith(REMOTE_COMMANDS_FOLDER)) continue;
    const tree = workspace.tree(path);
    for (const literal of listLiterals(tree)) {
      const text = literal.getText(tree);
      for (const [flag, name = ''] of text.matchAll(/--(?:no-)?([a-z][a-z-]*[a-z])/g)) {
        const variable = `RINGWATCH_${name.replaceAll('-', '_').toUpperCase()}`;
        const isExempt = EXEMPT_FLAGS.some((pattern) => pattern.test(flag));
        if (isExempt || !variables.includes(`'${variable}'`) || text.includes(variable)) continue;
        const line = tree.getLineAndCharacterOfPosition(literal.getStart(tree)).line + 1;
        yield { rule: 'flag-variable', path, line, message: `write "${flag} (${variable})" in one string` };
      }
    }
  }
}

function listLiterals(tree: ts.SourceFile): ts.Node[] {
  const literals: ts.Node[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isStringLiteral(node) || ts.isTemplateLiteral(node) || ts.isJsxText(node)) literals.push(node);
    ts.forEachChild(node, visit);
  };
  visit(tree);
  return literals;
}
