import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { rolldown } from 'rolldown';

const root = dirname(dirname(fileURLToPath(import.meta.url)));

/**
 * Imports product sources for a generator, without a build and without a dependency on their projects. They
 * are bundled first, because Node cannot strip parameter properties. The bundle is written inside the
 * checkout, so that it finds the installed packages.
 *
 * @param entrySource a module whose relative imports start at the root of the checkout.
 * @param inlined packages to bundle too, because npm does not install them at the root.
 */
export async function importSources(entrySource: string, inlined: readonly string[] = []): Promise<unknown> {
  const entry = 'product-sources';
  const bundle = await rolldown({
    input: entry,
    platform: 'node',
    checks: { ineffectiveDynamicImport: false, ineffectiveChunkOptimization: false },
    external: (id) =>
      !id.startsWith('.') &&
      !id.startsWith('/') &&
      !id.startsWith('#') &&
      !id.startsWith('@ringwatch/') &&
      // Rolldown supplies the helpers that decorators need.
      !id.includes('@oxc-project/runtime') &&
      ![entry, ...inlined].includes(id),
    resolve: { conditionNames: ['@ringwatch/source', 'node'] },
    plugins: [
      {
        name: 'product-sources',
        resolveId: (id) => (id === entry ? join(root, entry) : undefined),
        load: (id) => (id === join(root, entry) ? entrySource : undefined),
      },
    ],
  });
  mkdirSync(join(root, '.tmp'), { recursive: true });
  const folder = mkdtempSync(join(root, '.tmp', 'sources-'));
  try {
    await bundle.write({ dir: folder, format: 'esm', entryFileNames: 'sources.mjs' });
    return await import(pathToFileURL(join(folder, 'sources.mjs')).href);
  } finally {
    await bundle.close();
    rmSync(folder, { recursive: true, force: true });
  }
}
