/** A file or variable that a spec reads must be an input of its target, or Nx hides the spec's failure. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join, matchesGlob, relative } from 'node:path';
import { expect, test } from 'vitest';
import { listLibraries, projectOf } from '../services/projects.mjs';
import { isSpec, Workspace } from '../tidy/workspace.ts';
import { inferTargets } from './targets.mjs';

type Input = string | { readonly env?: string; readonly runtime?: string };
type NamedInputs = Readonly<Record<string, readonly Input[]>>;

interface Manifest {
  readonly dependencies?: object;
  readonly devDependencies?: object;
  readonly nx: { readonly namedInputs?: NamedInputs };
}

/** A string that starts with `../`, up to its end or its first variable part. */
const PARENT_PATH = /['`](\.\.\/[\w./-]*)/g;
const VARIABLE = /process\.env\['(\w+)'\]/g;
const UNCACHED_SPEC = /\.(contract|servers|e2e)\.spec\.ts$/;
const PREFIX = '{workspaceRoot}/';

const root = join(import.meta.dirname, '../..');
const workspace = Workspace.ofCheckout(root);
const libraries = new Map(listLibraries(root).map((folder) => [`@ringwatch/${basename(folder)}`, folder]));
const readText = (path: string): string => readFileSync(join(root, path), 'utf8');
const readManifest = (project: string): Manifest => JSON.parse(readText(`${project}/package.json`));
const { namedInputs } = JSON.parse(readText('nx.json')) as { namedInputs: NamedInputs };
const testCode = workspace.code.filter(
  (path) => projectOf(path) !== undefined && (isSpec(path) || path.includes('/conformance/')),
);

/** Returns the inputs of a project's `test` target, with named inputs expanded. */
function listInputs(project: string): Input[] {
  const named = { ...namedInputs, ...readManifest(project).nx.namedInputs };
  const expand = (input: Input): Input[] =>
    (typeof input === 'string' ? named[input]?.flatMap(expand) : undefined) ?? [input];
  const inputs = inferTargets(project, ['a.spec.ts'])['test']?.inputs as Input[];
  return inputs.flatMap(expand);
}

/** A folder counts as an input if an input lies in it, because a spec computes the rest of such a path. */
function isInput(project: string, path: string): boolean {
  const globs = listInputs(project)
    .filter((input) => typeof input === 'string')
    .filter((input) => input.startsWith(PREFIX))
    .map((input) => input.slice(PREFIX.length));
  const isFolder = statSync(join(root, path)).isDirectory();
  return globs.some((glob) => matchesGlob(path || '*', glob) || (isFolder && glob.startsWith(`${path}/`)));
}

function isDependencySource(project: string, path: string): boolean {
  const projects = new Set([project]);
  for (const dependent of projects) {
    const { dependencies, devDependencies } = readManifest(dependent);
    for (const name of Object.keys({ ...dependencies, ...devDependencies })) {
      const library = libraries.get(name);
      if (library !== undefined) projects.add(library);
    }
  }
  return !isSpec(path) && projects.has(projectOf(path) ?? '');
}

/** Returns the existing paths that `text`, the code of `file`, names and that are not inputs. */
function findUndeclaredPaths(file: string, text: string): string[] {
  const project = projectOf(file) ?? '';
  return Array.from(text.matchAll(PARENT_PATH), ([, path = '']) => join(root, dirname(file), path))
    .filter((path) => path.startsWith(root) && existsSync(path))
    .map((path) => relative(root, path))
    .filter((path) => projectOf(path) !== project && path !== dirname(project))
    .filter((path) => !isInput(project, path) && !isDependencySource(project, path));
}

test('every file that a spec reads outside its project is an input', () => {
  const undeclared = testCode.flatMap((file) =>
    findUndeclaredPaths(file, readText(file)).map((path) => `${file} reads ${path}`),
  );
  expect(undeclared, "add the path to nx.namedInputs.testedFiles in the project's package.json").toEqual([]);
});

test.each([
  'docs/concepts.md',
  'docker',
  'libs/raft/src/index.ts',
  'libs/internal/platform/kernel/src/readme.spec.ts',
])('a spec that reads %s without declaring it is found', (path) => {
  const spec = 'libs/internal/model/samples/src/a.spec.ts';
  expect(findUndeclaredPaths(spec, `read('${relative(dirname(spec), path)}')`)).toEqual([path]);
});

test('every file that the shared Vitest configuration loads is an input', () => {
  const files = new Set(['vitest.shared.ts']);
  for (const file of files)
    for (const [, path = ''] of readText(file).matchAll(/(?:from |URL\()'((?:\.|tools)[^']+\.(?:ts|mjs))'/g))
      files.add(join(dirname(file), path));
  expect(files).toContain('tools/temp-root.ts');
  const undeclared = [...files].filter((file) => !isInput('libs/internal/platform/kernel', file));
  expect(undeclared, 'add the file to testRunner in nx.json').toEqual([]);
});

test('every variable that a cached spec reads is an input', () => {
  const declared = listInputs('libs/internal/platform/kernel')
    .filter((input) => typeof input !== 'string')
    .flatMap(({ env, runtime }) => env ?? runtime?.match(/(?<=\$)\w+/g) ?? []);
  const undeclared = testCode
    .filter((file) => !UNCACHED_SPEC.test(file) && projectOf(file) !== 'apps/e2e')
    .flatMap((file) => Array.from(readText(file).matchAll(VARIABLE), ([, name = '']) => name))
    .filter((name) => name !== 'PATH' && !declared.includes(name));
  expect(undeclared, 'add the variable to testRunner in nx.json').toEqual([]);
});
