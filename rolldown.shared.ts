/**
 * Builds an app's standalone bundle: a directory that runs with `node main.js`, without `npm install`.
 * Compared with an installation, it takes 3 MB instead of 52 MB and starts in half the time.
 *
 * 1. Nest loads `@grpc/grpc-js`, the proto loader and `ws` through `createRequire(import.meta.url)('x')`,
 *    which bundlers ignore. {@link inlineCreateRequire} rewrites that to `require('x')`. (As an ESM import,
 *    `ws` loses its `Server`.)
 * 2. Optional packages that are not installed stay external. They are never loaded at run time.
 * 3. lmdb is native and cannot be inlined, so it is copied into bundles that depend on the metrics store.
 * 4. Names are kept, because Nest logs class names. Stack traces in logs show source locations without
 *    `--enable-source-maps`; see libs/internal/runtime/service/src/source-stack.ts.
 * 5. `main.js` checks the version of Node, and only then imports the program, `app.js`. An old Node would
 *    otherwise fail with a syntax or link error before any check could run.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { basename, dirname, extname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { defineConfig, type Plugin, type RolldownOptions } from 'rolldown';

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly description?: string;
  readonly license?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

export interface NestBundleOptions {
  /** The app's folder: `import.meta.dirname` of its rolldown.config.ts. */
  readonly folder: string;
  /**
   * Folders to copy into the bundle, by their name there; paths are relative to `folder`. A missing one is an
   * error.
   */
  readonly assets?: Readonly<Record<string, string>>;
  /** Entry points of threads and child processes, by name in the bundle. Paths are relative to `folder`. */
  readonly workers?: Readonly<Record<string, string>>;
}

/** Optional packages for features that no app uses. One is bundled if an app declares it as a dependency. */
const OPTIONAL_PACKAGES = [
  '@fastify/multipart',
  '@fastify/static',
  '@fastify/view',
  '@nats-io/transport-node',
  '@nestjs/platform-express',
  '@nestjs/platform-socket.io',
  'amqp-connection-manager',
  'amqplib',
  'bufferutil',
  'cache-manager',
  'class-transformer',
  'class-validator',
  'kafkajs',
  'mqtt',
  'utf-8-validate',
];

const NATIVE_PACKAGE = 'lmdb';
const NATIVE_USER = '@ringwatch/metrics-store';
/** A bundle with this library lists Deno's platform packages as optional dependencies. */
const DENO_USER = '@ringwatch/webtransport';
/** Build-time dependencies and optional accelerators, which are not needed at run time. */
const SKIPPED_DEPENDENCIES = new Set(['node-addon-api', 'msgpackr-extract']);
const SKIPPED_FOLDERS = new Set(['src', 'dependencies', 'test', 'tests', 'benchmark', 'node_modules']);
const RUNTIME_FILES = new Set(['.js', '.cjs', '.mjs', '.json', '.node', '.txt']);

/** The rolldown configuration of the app in `folder`. */
export function nestBundle({ folder, assets = {}, workers = {} }: NestBundleOptions): RolldownOptions {
  const manifest = readManifest(folder);
  const dependencies = new Set(Object.keys(manifest.dependencies ?? {}));
  const external = OPTIONAL_PACKAGES.filter((name) => !dependencies.has(name));
  const native = dependencies.has(NATIVE_USER);
  return defineConfig({
    input: {
      app: join(folder, 'src/main.ts'),
      ...Object.fromEntries(Object.entries(workers).map(([name, path]) => [name, join(folder, path)])),
    },
    platform: 'node',
    transform: {
      define: { RINGWATCH_BUILD: JSON.stringify({ version: manifest.version, commit: commit() }) },
    },
    external: (id) => [...external, NATIVE_PACKAGE].some((name) => id === name || id.startsWith(`${name}/`)),
    resolve: { conditionNames: ['@ringwatch/source', 'node'] },
    plugins: [
      inlineCreateRequire(),
      ascii(),
      compressMaps(),
      completeFolder(folder, manifest, assets, native),
    ],
    output: {
      dir: join(folder, 'bundle'),
      cleanDir: true,
      format: 'esm',
      sourcemap: 'hidden',
      sourcemapExcludeSources: true, // Stack traces need only the locations.
      keepNames: true,
      comments: { legal: true, annotation: false, jsdoc: false }, // V8 keeps the source in memory.
      entryFileNames: '[name].js',
      chunkFileNames: 'chunks/[name]-[hash].js',
    },
  });
}

/** `git archive`, which makes the source archives of code hosts, replaces this text (`.gitattributes`). */
const ARCHIVED_COMMIT = '$Format:%h$';

function commit(): string {
  if (!ARCHIVED_COMMIT.startsWith('$')) return ARCHIVED_COMMIT;
  if (!existsSync(join(import.meta.dirname, '.git'))) return 'unknown';
  const args = ['describe', '--always', '--dirty', '--exclude=*'];
  return execFileSync('git', args, { cwd: import.meta.dirname, encoding: 'utf8' }).trim();
}

/**
 * Escapes non-ASCII characters. V8 keeps the source in memory, at two bytes per character unless it is all
 * ASCII, so this saves 3 MB per app.
 */
function ascii(): Plugin {
  const escaped = (text: string): string => `\\u${text.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return {
    name: 'ascii',
    generateBundle: (_options, bundle) => {
      for (const output of Object.values(bundle))
        if (output.type === 'chunk') output.code = output.code.replaceAll(/[\u0080-\uffff]/g, escaped);
    },
  };
}

/** Replaces each source map with `NAME.js.map.gz`, which takes a quarter of the space. */
function compressMaps(): Plugin {
  return {
    name: 'compress-maps',
    generateBundle(_options, bundle) {
      for (const [name, output] of Object.entries(bundle)) {
        if (output.type !== 'asset' || !name.endsWith('.js.map')) continue;
        this.emitFile({ type: 'asset', fileName: `${name}.gz`, source: gzipSync(output.source) });
        delete bundle[name];
      }
    },
  };
}

/** See point 1 in the header. The loader's name is a variable with only one possible value. */
function inlineCreateRequire(): Plugin {
  return {
    name: 'inline-create-require',
    transform: {
      filter: { id: /node_modules\/@nestjs\/.*\.js$/, code: 'createRequire(import.meta.url)(' },
      handler: (source) => {
        const code = source
          .replaceAll('createRequire(import.meta.url)(protoLoader)', "require('@grpc/proto-loader')")
          .replace(/createRequire\(import\.meta\.url\)\((['"][^'"]+['"])\)/g, 'require($1)');
        return { code, map: null }; // Line numbers are unchanged; only later columns shift.
      },
    },
  };
}

/** Writes the bundle's files other than code. */
function completeFolder(
  folder: string,
  { name, version, description, license, dependencies = {} }: Manifest,
  assets: Readonly<Record<string, string>>,
  native: boolean,
): Plugin {
  return {
    name: 'complete-folder',
    writeBundle: ({ dir }) => {
      const bundle = dir as string;
      // With this manifest the folder can also be packed and installed. npm then installs lmdb for the
      // target's platform, because it leaves the copy in `node_modules` out of the tarball.
      const manifest = {
        name,
        version,
        description,
        license,
        private: true,
        type: 'module',
        bin: { [name.replace('@ringwatch/', 'ringwatch-')]: 'main.js' },
        engines: { node: '>=26' },
        ...(native && {
          dependencies: {
            [NATIVE_PACKAGE]: readManifest(import.meta.dirname).dependencies?.[NATIVE_PACKAGE],
          },
        }),
        ...(DENO_USER in dependencies && {
          optionalDependencies: readManifest(import.meta.dirname).optionalDependencies,
        }),
      };
      cpSync(join(import.meta.dirname, 'LICENSE'), join(bundle, 'LICENSE'));
      writeFileSync(join(bundle, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
      writeMain(bundle);
      copyUnit(name.replace('@ringwatch/', ''), bundle);
      for (const [target, source] of Object.entries(assets)) {
        cpSync(join(folder, source), join(bundle, target), { recursive: true });
      }
      if (native) copyNative(folder, join(bundle, 'node_modules'));
    },
  };
}

/** See point 5 in the header. */
function writeMain(bundle: string): void {
  const versionCheck = readFileSync(join(import.meta.dirname, 'tools/launch/require-node.mjs'), 'utf8');
  writeFileSync(join(bundle, 'main.js'), `#!/usr/bin/env node\n${versionCheck}await import('./app.js');\n`);
}

/** Copies a server's systemd unit, with the command of the app's own package instead of `ringwatch NAME`. */
function copyUnit(app: string, bundle: string): void {
  if (app === 'cli' || app === 'single') return;
  const command = app.replace('visualization-', '');
  const file = `ringwatch-${command}.service`;
  const unit = readFileSync(join(import.meta.dirname, 'docker', 'systemd', file), 'utf8');
  mkdirSync(join(bundle, 'systemd'), { recursive: true });
  writeFileSync(
    join(bundle, 'systemd', file),
    unit.replace(`env ringwatch ${command}`, `env ringwatch-${app}`),
  );
}

/** Copies lmdb with its runtime dependencies and the binaries installed for this platform. */
function copyNative(folder: string, target: string): void {
  const copied = new Set<string>();
  const copy = (name: string, from: string, optional: boolean): void => {
    if (copied.has(name) || SKIPPED_DEPENDENCIES.has(name)) return;
    const source = locate(name, from);
    if (source === undefined) {
      if (optional) return; // Another platform's binary.
      throw new Error(`bundle: cannot find ${name} from ${from}`);
    }
    copied.add(name);
    mkdirSync(join(target, name), { recursive: true });
    cpSync(source, join(target, name), { recursive: true, filter: (path) => isRuntimeFile(path, source) });
    const { dependencies = {}, optionalDependencies = {} } = readManifest(source);
    for (const each of Object.keys(dependencies))
      if (!(each in optionalDependencies)) copy(each, source, false);
    for (const each of Object.keys(optionalDependencies)) copy(each, source, true);
  };
  copy(NATIVE_PACKAGE, folder, false);
}

function isRuntimeFile(path: string, root: string): boolean {
  const name = basename(path);
  if (path === root) return true;
  if (extname(name) === '')
    return name === 'LICENSE' || (!SKIPPED_FOLDERS.has(name) && !name.startsWith('.'));
  return RUNTIME_FILES.has(extname(name));
}

/** The folder of an installed package, searched as Node does. */
function locate(name: string, from: string): string | undefined {
  for (let at = from; ; at = dirname(at)) {
    const candidate = join(at, 'node_modules', name);
    if (existsSync(join(candidate, 'package.json'))) return realpathSync(candidate);
    if (at === dirname(at)) return undefined;
  }
}

function readManifest(folder: string): Manifest {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest;
}
