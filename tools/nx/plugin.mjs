// @ts-check
// The Nx plugin that infers a project's targets from its files. `nx.targets` in a package.json adds targets
// and overrides fields.
import { dirname, relative } from 'node:path';
import { globWithWorkspaceContext } from 'nx/src/utils/workspace-context.js';
import { inferTargets } from './targets.mjs';

/** @type {import('nx/src/devkit-exports.js').CreateNodesV2} */
export const createNodes = [
  '{apps/*,libs/*,libs/internal/testing,libs/internal/*/*,tools,tools/services,docs}/package.json',
  async (manifests, _options, { workspaceRoot }) => {
    const paths = await globWithWorkspaceContext(workspaceRoot, ['**/*']);
    return manifests.map((manifest) => {
      const root = dirname(manifest);
      const files = paths.filter((path) => path.startsWith(`${root}/`)).map((path) => relative(root, path));
      const projectType = root.startsWith('apps/') ? 'application' : 'library';
      return [manifest, { projects: { [root]: { projectType, targets: inferTargets(root, files) } } }];
    });
  },
];
