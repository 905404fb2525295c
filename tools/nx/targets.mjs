// @ts-check
// The standard targets. nx.json defines the named inputs.
import { basename } from 'node:path';
import { e2eSubjects } from '../e2e-subjects.mjs';
import { APPS } from '../launch/bundles.mjs';

/** @typedef {import('nx/src/devkit-exports.js').TargetConfiguration} Target */
/** @typedef {Record<string, Target>} Targets */

const SPEC = /(?:\.(contract|simulation|servers|e2e))?\.spec\.tsx?$/;
const TEST_INPUTS = ['default', '^production', 'testRunner', 'testedFiles'];
/** `^build` would also bundle the apps that a project depends on. */
const BUILD_LIBRARIES = { projects: ['libs/**'], target: 'build' };

/**
 * @param {string} root The project's folder, relative to the workspace.
 * @param {readonly string[]} files The project's files, relative to `root`.
 * @returns {Targets}
 */
export function inferTargets(root, files) {
  const lint = {
    command: `node tools/lint.mjs ${root}`,
    cache: true,
    inputs: ['default', '^production', 'linting'],
  };
  return { lint, ...inferCompilation(root, files), ...inferBundling(root, files), ...inferTests(files) };
}

/** @type {(root: string, files: readonly string[]) => Targets} */
function inferCompilation(root, files) {
  if (!files.includes('tsconfig.json')) return {};
  const typecheck = inProject('tsc -b', {
    cache: true,
    dependsOn: ['^build'],
    inputs: ['default', '^production'],
    outputs: [],
  });
  if (!root.startsWith('libs/')) return { typecheck };
  const build = inProject('tsc -b tsconfig.build.json', {
    cache: true,
    dependsOn: ['^build'],
    inputs: ['production', '^production'],
    outputs: ['{projectRoot}/dist'],
  });
  // Both commands write `dist` if it is stale, so they must not run concurrently.
  return { build, typecheck: { ...typecheck, dependsOn: ['build'] } };
}

/** @type {(root: string, files: readonly string[]) => Targets} */
function inferBundling(root, files) {
  const build = { executor: 'nx:noop', cache: false, dependsOn: ['bundle'] };
  const bundle = { cache: true, inputs: ['production', '^production'], outputs: ['{projectRoot}/bundle'] };
  const serve = { continuous: true };
  if (files.includes('vite.config.ts'))
    return { build, bundle: inProject('vite build', bundle), serve: inProject('vite', serve) };
  if (!files.includes('rolldown.config.ts')) return {};
  const inputs = [...bundle.inputs, 'bundling'];
  const targets = { build, bundle: inProject('rolldown -c rolldown.config.ts', { ...bundle, inputs }) };
  const isServer = files.includes('src/config.ts');
  if (!isServer) return targets;
  // Images are built in sequence, so that the later ones find the build stage in the engine's cache.
  const image = { command: `node tools/build-image.mjs ${basename(root)}`, cache: false, parallelism: false };
  return { ...targets, serve: inProject('node ../../tools/serve.mjs', serve), image };
}

/**
 * Suites that use real servers are not cached. Their inputs still decide whether a project is affected.
 * @type {(files: readonly string[]) => Targets}
 */
function inferTests(files) {
  const specs = files.filter((file) => SPEC.test(file));
  const suites = new Set(specs.map((file) => SPEC.exec(file)?.[1] ?? 'unit'));
  /** @type {Targets} */
  const targets = {};
  if (suites.has('unit')) targets.test = runSuite('unit', { cache: true });
  if (suites.has('contract')) targets.contract = runSuite('contract');
  if (suites.has('servers')) targets.servers = runSuite('servers');
  if (suites.has('simulation'))
    targets.simulation = runSuite('simulation', { cache: true, parallelism: false });
  if (!suites.has('e2e')) return targets;
  targets.e2e = runSystemTests(APPS);
  for (const [subject, projects] of e2eSubjects())
    targets[`e2e-${subject}`] = runSystemTests(projects, { args: `src/${subject}/` });
  return targets;
}

/** @type {(projects: readonly string[], options?: object) => Target} */
function runSystemTests(projects, options = {}) {
  const apps = projects.filter((project) => APPS.includes(project));
  const bundles = apps.length === 0 ? [] : [{ projects: apps, target: 'bundle' }];
  return runSuite('e2e', { options, parallelism: false, dependsOn: [BUILD_LIBRARIES, ...bundles] });
}

/** @type {(suite: string, fields?: Target) => Target} */
function runSuite(suite, fields = {}) {
  const command = suite === 'unit' ? 'vitest run' : `vitest run --mode ${suite}`;
  const outputs = [`{projectRoot}/test-results/${suite}.json`];
  return inProject(command, { inputs: TEST_INPUTS, outputs, ...fields });
}

/** @type {(command: string, fields: Target) => Target} */
function inProject(command, fields) {
  return { command, cache: false, ...fields, options: { cwd: '{projectRoot}', ...fields.options } };
}
