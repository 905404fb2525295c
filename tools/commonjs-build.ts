/**
 * Adds a CommonJS build to an unpacked library, for loaders that cannot `require()` an ES module, such as
 * Jest. Node and bundlers keep loading the ES modules, so a program has one copy of each class.
 */
import { isAbsolute, join } from 'node:path';
import { build } from 'rolldown';

/** An entry of `exports` or `imports`: a file, or entries by subpath or condition. */
type Entry = string | Entries;
interface Entries {
  readonly [key: string]: Entry;
}

interface Manifest {
  readonly exports: Entries;
  readonly imports?: Entries;
}

/** Node itself loads the entry point of a worker thread, which may use top-level `await`. */
const WORKER_SUBPATH = './worker';

/** Dependencies that have only ES modules. The CommonJS build includes the parts that it uses. */
const INLINED = /^(@exodus\/bytes|jsonc-parser)(\/|$)/;

/** Writes a `.cjs` file beside each module in `folder`. @returns the changed fields of its package.json. */
export async function addCommonJsBuild(folder: string, manifest: Manifest): Promise<object> {
  const modules: string[] = [];
  const exports = addRequireConditions(manifest.exports, modules);
  const imports = manifest.imports && addRequireConditions(manifest.imports, modules);
  const dist = join(folder, 'dist');
  await build({
    cwd: folder,
    input: modules,
    platform: 'node',
    external: (id) => !id.startsWith('.') && !isAbsolute(id) && !INLINED.test(id),
    resolve: { modules: [join(import.meta.dirname, '../node_modules')] },
    // The debug comments would name the folder of the checkout.
    experimental: { attachDebugInfo: 'none' },
    output: {
      dir: dist,
      format: 'cjs',
      strict: true,
      entryFileNames: ({ name }) => `${name.replace(/^.*node_modules\//, 'inlined/')}.cjs`,
      // A module finds its worker's file by a relative path.
      preserveModules: true,
      preserveModulesRoot: dist,
    },
  });
  return { exports, imports, ...legacyTypeFields(manifest.exports) };
}

/** Appends the files that need a CommonJS build to `modules`. */
function addRequireConditions(entries: Entries, modules: string[]): Entries {
  const result: Record<string, Entry> = {};
  for (const [key, entry] of Object.entries(entries)) {
    if (key === 'default' && typeof entry === 'string') {
      modules.push(entry);
      // The first match wins. Bundlers match `module`, and Node matches `module-sync`.
      result['module'] = entry;
      result['module-sync'] = entry;
      result['require'] = entry.replace(/\.js$/, '.cjs');
    }
    const isUnchanged = typeof entry === 'string' || key === WORKER_SUBPATH;
    result[key] = isUnchanged ? entry : addRequireConditions(entry, modules);
  }
  return result;
}

/** TypeScript 5 ignores `exports` with `"module": "commonjs"`, and reads these fields instead. */
function legacyTypeFields(exports: Entries): object {
  const subpaths: Record<string, unknown[]> = {};
  let types: Entry | undefined;
  for (const [subpath, entry] of Object.entries(exports)) {
    if (typeof entry === 'string') continue;
    if (subpath === '.') types = entry['types'];
    else subpaths[subpath.slice('./'.length)] = [entry['types']];
  }
  return { types, typesVersions: { '*': subpaths } };
}
