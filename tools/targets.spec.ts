import { execFile } from 'node:child_process';
import { existsSync, globSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { describe, expect, test } from 'vitest';
import { DOMAINS } from './domains.ts';
import { APPS } from './launch/bundles.mjs';
import { findLibrary, listLibraries, listProjects } from './services/projects.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
// Drop the settings of the Nx that runs this spec, and avoid the cache that other tasks write concurrently.
const env = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('NX_'))),
  PATH: `${join(root, 'node_modules', '.bin')}:${process.env['PATH']}`,
  NX_WORKSPACE_DATA_DIRECTORY: mkdtempSync(join(tmpdir(), 'ringwatch-nx-')),
};
const run = promisify(execFile);

interface Manifest {
  readonly name: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
  readonly nx: {
    readonly name: string;
    readonly tags: readonly string[];
    readonly implicitDependencies?: readonly string[];
    readonly targets?: Readonly<Record<string, { readonly configurations?: object }>>;
  };
}

const projects = listProjects(root).map((path) => ({
  path,
  ...(JSON.parse(readFileSync(join(root, path, 'package.json'), 'utf8')) as Manifest),
}));

/** Returns the projects that Nx considers affected by a change of `file`. */
async function affectedBy(file: string): Promise<string[]> {
  const args = ['show', 'projects', '--affected', `--files=${file}`, '--json'];
  const { stdout } = await run('nx', args, { cwd: root, env });
  return (JSON.parse(stdout) as string[]).toSorted();
}

/** Returns a project and its transitive dependents according to package.json. */
function withDependents(name: string): string[] {
  const found = new Set([name]);
  for (const affected of found) {
    const own = projects.find(({ nx }) => nx.name === affected)?.name ?? '';
    for (const { nx, dependencies, devDependencies } of projects) {
      if (own in { ...dependencies, ...devDependencies } || nx.implicitDependencies?.includes(affected))
        found.add(nx.name);
    }
  }
  return [...found].toSorted();
}

/** These projects check the whole workspace. */
const ALWAYS_AFFECTED = ['e2e', 'tools'];

test('a change of a tested page affects the project that tests it', { tags: ['full'] }, async () => {
  expect(await affectedBy('docs/internals/capacity-model.md')).toContain('samples');
});

test('every project has the standard targets that apply to it', { tags: ['full'] }, async () => {
  const tasks = Object.keys(await readTaskGraph('lint', 'typecheck', 'test', 'e2e', 'build', 'contract'));
  for (const path of [...projects.map((project) => project.path), 'tools', 'tools/services']) {
    const name = basename(path);
    const targets = ['lint', 'typecheck', name === 'e2e' ? 'e2e' : 'test'];
    if (path.startsWith('libs/') || APPS.includes(name)) targets.push('build');
    if (globSync(`${path}/src/**/*.contract.spec.ts`, { cwd: root }).length > 0) targets.push('contract');
    for (const target of targets) expect(tasks).toContain(`${name}:${target}`);
  }
});

describe('affected', { tags: ['full'] }, () => {
  test.each(['CHANGELOG.md', 'docs/benchmarks.md'])(
    'by a change of %s are only the projects that check the docs',
    async (file) => {
      expect(await affectedBy(file)).toEqual(['docs', ...ALWAYS_AFFECTED]);
    },
  );

  test.each(['hash-ring', 'live', 'redis-keyspace'])(
    'by a change of %s is that library and its dependents',
    async (library) => {
      const affected = await affectedBy(`${findLibrary(root, library)}/src/index.ts`);
      expect(new Set(affected)).toEqual(new Set([...withDependents(library), ...ALWAYS_AFFECTED]));
    },
  );

  test.each(['hash-ring', 'kernel'])(
    'by the README of %s are the checks of only that library',
    async (name) => {
      const files = `--files=${findLibrary(root, name)}/README.md`;
      const graph = await readGraphOf('affected', files, '-t', 'lint', 'typecheck', 'test');
      const checks = Object.keys(graph).filter((task) => !task.endsWith(':build'));
      const own = ['lint', 'test', 'typecheck'].map((target) => `${name}:${target}`);
      expect(checks.toSorted()).toEqual(['e2e:test', ...own, 'tools:lint', 'tools:test']);
    },
  );

  test('by a change of the lint rules is not a product project', async () => {
    expect(await affectedBy('tools/tidy/main.ts')).toEqual(ALWAYS_AFFECTED);
  });
});

/** Returns the direct dependencies of each task that `nx run-many` would run for `targets`. */
function readTaskGraph(...targets: string[]): Promise<Record<string, string[]>> {
  return readGraphOf('run-many', '-t', ...targets);
}

async function readGraphOf(...args: string[]): Promise<Record<string, string[]>> {
  const file = join(env.NX_WORKSPACE_DATA_DIRECTORY, 'task-graph.json');
  await run('nx', [...args, `--graph=${file}`], { cwd: root, env });
  const graph = JSON.parse(readFileSync(file, 'utf8')) as {
    tasks: { dependencies: Record<string, string[]> };
  };
  return graph.tasks.dependencies;
}

describe('the task graph', { tags: ['full'] }, () => {
  test('of the build of an app has only the bundle of that app', async () => {
    const graph = await readTaskGraph('build');
    for (const app of [...APPS, 'dashboard']) {
      expect(graph[`${app}:build`]).toEqual([`${app}:bundle`]);
      const servesPage = app === 'visualization-gateway' || app === 'single';
      expect(graph[`${app}:bundle`]).toEqual(servesPage ? ['dashboard:bundle'] : []);
    }
  });

  test('of the system tests has the build of every library', async () => {
    const graph = await readTaskGraph('typecheck', 'e2e');
    const builds = listLibraries(root).map((folder) => `${basename(folder)}:build`);
    for (const task of ['e2e:e2e', 'e2e:typecheck'])
      expect(graph[task]).toEqual(expect.arrayContaining(builds));
  });

  test('of type checks, unit tests and system tests without an app has no bundle', async () => {
    const tasks = Object.keys(await readTaskGraph('typecheck', 'test', 'e2e-raft'));
    expect(tasks.filter((task) => task.endsWith(':bundle'))).toEqual([]);
  });
});

test('the README lists the public libraries, and every other library is labelled internal', () => {
  const readme = readFileSync(join(root, 'README.md'), 'utf8');
  const libraries = projects.filter(({ path }) => path.startsWith('libs/'));
  for (const { path, name, nx } of libraries) {
    const isListed = readme.includes(`| [\`${name}\`]`);
    const isLabelled = readFileSync(join(root, path, 'README.md'), 'utf8').includes('**Internal package.**');
    expect(nx.tags, `tags of ${path}`).toContain(isListed ? 'scope:public' : 'scope:internal');
    expect(isLabelled, `"**Internal package.**" in ${path}/README.md`).toBe(!isListed);
  }
});

test('libs/README.md lists the domains in the enforced order', () => {
  const map = readFileSync(join(root, 'libs/README.md'), 'utf8');
  expect(map.match(/(?<=\]\(#)\w+/g)).toEqual(DOMAINS);
});

test('libs/README.md lists every library under its domain, with its layer and scope', () => {
  const sections = readFileSync(join(root, 'libs/README.md'), 'utf8').split(/^#+ /m);
  for (const { path, nx } of projects.filter((project) => project.path.startsWith('libs/'))) {
    const row = new RegExp(`\\(${relative('libs', path)}/README.md\\) \\| (\\w+) \\| (\\w+) `);
    const section = sections.find((text) => row.test(text)) ?? '';
    const [, layer, scope] = row.exec(section) ?? [];
    const domain = section.split('\n')[0]?.toLowerCase();
    expect(nx.tags, `tags of ${path}`).toEqual([`layer:${layer}`, `scope:${scope}`, `domain:${domain}`]);
  }
});

test('the tools list the same libraries and apps as the lockfile', () => {
  const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as {
    packages: object;
  };
  const folders = Object.keys(packages).filter((path) => /^(apps|libs)\/(?!.*node_modules)/.test(path));
  expect(listProjects(root).toSorted()).toEqual(folders.toSorted());
});

test('every project has the name of its directory, by which `npm test -- --affected` selects it', () => {
  for (const { path, nx } of projects) expect(nx.name).toBe(basename(path));
});

test('every program in a bench directory is a configuration of the bench target', () => {
  for (const { path, nx } of projects) {
    const folder = join(root, path, 'bench');
    const files = existsSync(folder) ? readdirSync(folder).filter((file) => file.endsWith('.ts')) : [];
    const imported = files.map((file) => readFileSync(join(folder, file), 'utf8')).join('\n');
    const names = files.filter((file) => !imported.includes(`'./${file}'`));
    const configured = Object.keys(nx.targets?.['bench']?.configurations ?? {});
    expect(configured.toSorted()).toEqual(names.map((file) => file.replace(/\.ts$/, '')).toSorted());
  }
});
