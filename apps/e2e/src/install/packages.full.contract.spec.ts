import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { checkPackage, createPackageFromTarballData } from '@arethetypeswrong/core';
import { publint } from 'publint';
import { beforeAll, describe, expect, test } from 'vitest';
import { listLibraries } from '../../../../tools/services/projects.mjs';
import { ROOT } from '../system.ts';

const run = promisify(execFile);

/** Resolution modes for CommonJS, which only the library folders of `npm run package` support. */
const NOT_FOR_MODULES: readonly string[] = ['node10', 'node16-cjs'];

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly private?: boolean;
  readonly dependencies?: Record<string, string>;
  readonly exports: Record<string, unknown>;
}

const manifestOf = (folder: string): Manifest =>
  JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest;

/** The public libraries, and the internal ones that they need. */
function listPackedLibraries(): (Manifest & { readonly folder: string })[] {
  const all = listLibraries(ROOT).map((path) => ({
    folder: join(ROOT, path),
    ...manifestOf(join(ROOT, path)),
  }));
  const packed = new Set(all.filter((library) => library.private !== true));
  for (const { dependencies = {} } of packed)
    for (const library of all) if (library.name in dependencies) packed.add(library);
  return [...packed];
}

const LIBRARIES = listPackedLibraries();

/**
 * A consumer project with only the packed libraries and their declared dependencies, and in particular
 * without Nest.
 */
const scratch = mkdtempSync(join(tmpdir(), 'ringwatch-scratch-'));
const tarballs = new Map<string, string>();

async function packAll(): Promise<void> {
  const folders = LIBRARIES.map(({ folder }) => folder);
  const { stdout } = await run('npm', ['pack', '--json', '--pack-destination', scratch, ...folders]);
  for (const { name, filename } of JSON.parse(stdout) as { name: string; filename: string }[])
    tarballs.set(name, join(scratch, filename));
}

/** Unpacks the library into the scratch project and links the dependencies it declares. */
async function install({ folder, name, dependencies = {} }: (typeof LIBRARIES)[number]): Promise<void> {
  const target = join(scratch, 'node_modules', name);
  mkdirSync(target, { recursive: true });
  await run('tar', ['-xzf', tarballs.get(name) as string, '-C', target, '--strip-components=1']);
  for (const dependency of Object.keys(dependencies)) {
    if (dependency.startsWith('@ringwatch/')) continue;
    const link = join(scratch, 'node_modules', dependency);
    const source = [join(folder, 'node_modules'), join(ROOT, 'node_modules')]
      .map((modules) => join(modules, dependency))
      .find(existsSync);
    mkdirSync(dirname(link), { recursive: true });
    if (!existsSync(link)) symlinkSync(source as string, link);
  }
}

beforeAll(async () => {
  writeFileSync(join(scratch, 'package.json'), '{ "name": "scratch", "private": true }');
  await packAll();
  for (const library of LIBRARIES) await install(library);
}, 60_000);

describe.each(LIBRARIES)('$name', ({ name, exports }) => {
  const entries = Object.keys(exports).filter(
    (entry) => entry !== './package.json' && !entry.endsWith('/nest'),
  );
  const specifiers = entries.map((entry) => join(name, entry));

  const tarball = (): Uint8Array<ArrayBuffer> => new Uint8Array(readFileSync(tarballs.get(name) as string));

  test('passes publint, with warnings as errors', async () => {
    const { messages } = await publint({ strict: true, pack: { tarball: tarball().buffer } });
    expect(messages).toEqual([]);
  });

  test('has types that resolve in every supported resolution mode', async () => {
    const analysis = await checkPackage(createPackageFromTarballData(tarball()));
    const problems = analysis.types === false ? ['no types'] : analysis.problems;
    const isOurs = (problem: (typeof problems)[number]): boolean =>
      typeof problem === 'string' ||
      !('resolutionKind' in problem && NOT_FOR_MODULES.includes(problem.resolutionKind));
    expect(problems.filter(isOurs)).toEqual([]);
  });

  test('can be imported and required from a project without Nest', async () => {
    const program = [
      ...specifiers.map((specifier) => `await import(${JSON.stringify(specifier)});`),
      "const require = (await import('node:module')).createRequire(process.cwd() + '/x.cjs');",
      ...specifiers.map((specifier) => `require(${JSON.stringify(specifier)});`),
      "let nest = false; try { require('@nestjs/common'); nest = true } catch {}",
      'console.log(String(nest));',
      'process.exit(0);',
    ].join('\n');
    const { stdout } = await run(process.execPath, ['--input-type=module', '-e', program], {
      cwd: scratch,
      env: { ...process.env, NODE_PATH: '' },
    });
    expect(stdout.trim()).toBe('false');
  });
});
