/** A temporary copy of a simulation's packages, in which a bug is planted before bundling. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { rolldown } from 'rolldown';
import { applyEdit } from '../../../../../tools/services/planted-bug.mjs';
import { findLibrary } from '../../../../../tools/services/projects.mjs';
import type { PlantedBug } from './planted-bug.ts';

const root = fileURLToPath(new URL('../../../../../', import.meta.url));
/** The paths that are copied from each package. */
const PARTS = ['package.json', 'src', 'conformance'];

interface Manifest {
  readonly dependencies?: Readonly<Record<string, string>>;
}

export class ScratchCopy {
  readonly folder: string;
  /** Third-party dependencies of the copies. They are linked, not bundled. */
  readonly #others = new Set<string>();

  /**
   * @param packages the names of libraries.
   * @throws if an edit of `bug` does not apply.
   */
  constructor(packages: readonly string[], bug?: PlantedBug) {
    this.folder = mkdtempSync(join(tmpdir(), 'ringwatch-mutant-'));
    mkdirSync(join(this.folder, 'node_modules/@ringwatch'), { recursive: true });
    for (const name of packages) this.#copy(name);
    for (const edit of bug?.edits ?? []) {
      const path = join(this.folder, edit.file);
      writeFileSync(path, applyEdit(readFileSync(path, 'utf8'), edit));
    }
  }

  /** Bundles a program of the copy; returns the bundle's path. */
  async bundle(entry: string): Promise<string> {
    const file = join(this.folder, 'bundles', `${entry.replaceAll('/', '-')}.mjs`);
    const bundle = await rolldown({
      input: join(this.folder, entry),
      platform: 'node',
      external: [/^node:/, ...Array.from(this.#others, (name) => new RegExp(`^${name}(/|$)`))],
      resolve: { conditionNames: ['@ringwatch/source', 'node', 'import'] },
    });
    await bundle.write({ file, format: 'esm' });
    await bundle.close();
    return file;
  }

  remove(): void {
    rmSync(this.folder, { recursive: true });
  }

  #copy(name: string): void {
    const library = findLibrary(root, name);
    const to = join(this.folder, library);
    mkdirSync(to, { recursive: true });
    for (const part of PARTS) {
      const from = join(root, library, part);
      if (existsSync(from)) cpSync(from, join(to, part), { recursive: true });
    }
    // Imports between the packages resolve to the copies.
    symlinkSync(to, join(this.folder, 'node_modules/@ringwatch', name));
    const manifest = JSON.parse(readFileSync(join(to, 'package.json'), 'utf8')) as Manifest;
    for (const other of Object.keys(manifest.dependencies ?? {})) {
      if (other.startsWith('@ringwatch/') || this.#others.has(other)) continue;
      this.#others.add(other);
      const link = join(this.folder, 'node_modules', other);
      mkdirSync(dirname(link), { recursive: true });
      symlinkSync(join(root, 'node_modules', other), link);
    }
  }
}

/** Reads the unmodified source file, to which every edit must apply. */
export function workspaceText(file: string): string {
  return readFileSync(join(root, file), 'utf8');
}

/** Returns the packages together with every workspace package that they depend on. */
export function withDependencies(packages: readonly string[]): readonly string[] {
  const all = new Set(packages);
  for (const name of all) {
    const manifest = workspaceText(`${findLibrary(root, name)}/package.json`);
    const { dependencies = {} } = JSON.parse(manifest) as Manifest;
    for (const other of Object.keys(dependencies))
      if (other.startsWith('@ringwatch/')) all.add(other.slice('@ringwatch/'.length));
  }
  return [...all];
}
