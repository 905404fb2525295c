// Writes each project's tsconfig files from its package.json, so that TypeScript's project references always
// equal the declared dependencies. `--check` writes nothing and fails when a file differs (run by lint).
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { listProjects } from './services/projects.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const SCOPE = '@ringwatch/';

const DOM_LIB = ['es2025', 'esnext.disposable', 'dom', 'dom.iterable'];
/** Compiler options of the projects whose code runs in a browser, in whole or in part. */
const BROWSER_OPTIONS = {
  [`${SCOPE}dashboard`]: {
    lib: DOM_LIB,
    jsx: 'react-jsx',
    jsxImportSource: 'preact',
    types: ['vite/client'],
  },
  [`${SCOPE}e2e`]: { lib: ['esnext', 'dom', 'dom.iterable'] },
};

/** Directories of programs that a project may have in addition to its sources. */
const PROGRAM_FOLDERS = ['cluster', 'conformance', 'mutants', 'testdata'];
/** The files of another project that a project's specs import. */
const BORROWED_FILES = { [`${SCOPE}samples`]: ['../../../promql/conformance/*.ts'] };

/** Every project folder by its package name. */
function projects() {
  const found = new Map();
  for (const folder of listProjects(root)) {
    const pkg = JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8'));
    found.set(pkg.name, { folder, pkg });
  }
  return found;
}

/** The three tsconfig files of one project, by path. */
function filesOf({ folder, pkg }, all) {
  const references = Object.keys({ ...pkg.dependencies, ...pkg.devDependencies })
    .filter((name) => name.startsWith(SCOPE) && all.has(name))
    .map((name) => ({ path: `${relative(folder, all.get(name).folder)}/tsconfig.build.json` }));
  const extendsBase = relative(folder, 'tsconfig.base.json');
  const dom = pkg.name === `${SCOPE}dashboard`;
  const extra = BROWSER_OPTIONS[pkg.name] ?? {};
  const specs = ['src/**/*.spec.ts', dom ? 'src/**/*.spec.tsx' : 'src/**/*.suite.ts'];
  const sources = dom ? ['src/**/*.ts', 'src/**/*.tsx'] : ['src/**/*.ts'];
  const programs = PROGRAM_FOLDERS.filter((name) => existsSync(join(root, folder, name))).map(
    (name) => `${name}/**/*.ts`,
  );
  return {
    'tsconfig.json': {
      files: [],
      references: [{ path: './tsconfig.build.json' }, { path: './tsconfig.spec.json' }],
    },
    'tsconfig.build.json': {
      extends: extendsBase,
      compilerOptions: { ...extra, rootDir: 'src', outDir: 'dist', tsBuildInfoFile: 'dist/.tsbuildinfo' },
      include: sources,
      exclude: specs,
      references,
    },
    'tsconfig.spec.json': {
      extends: extendsBase,
      compilerOptions: {
        ...extra,
        noEmit: true,
        rewriteRelativeImportExtensions: false,
        allowImportingTsExtensions: true,
        tsBuildInfoFile: 'out-tsc/spec.tsbuildinfo',
      },
      include: [
        ...specs,
        ...(dom ? [] : ['bench/**/*.ts']),
        ...programs,
        ...(BORROWED_FILES[pkg.name] ?? []),
      ],
      references: [{ path: './tsconfig.build.json' }, ...references],
    },
  };
}

const check = process.argv.includes('--check');
const all = projects();
const stale = [];
for (const project of all.values()) {
  for (const [name, content] of Object.entries(filesOf(project, all))) {
    const path = join(root, project.folder, name);
    const text = `${JSON.stringify(content, null, 2)}\n`;
    if (existsSync(path) && readFileSync(path, 'utf8') === text) continue;
    stale.push(relative(root, path));
    if (!check) writeFileSync(path, text);
  }
}
if (check && stale.length > 0) {
  console.error(`stale (run node tools/sync-references.mjs):\n  ${stale.join('\n  ')}`);
  process.exit(1);
}
