import { deadFiles } from './dead-files.ts';
import { docAnchors } from './doc-anchors.ts';
import { docPaths } from './doc-paths.ts';
import { flagVariables } from './flag-variables.ts';
import { importCycles } from './import-cycles.ts';
import { leftovers } from './leftovers.ts';
import { length } from './length.ts';
import { names } from './names.ts';
import { ownFolder } from './own-folder.ts';
import { packedLinks } from './packed-links.ts';
import { purity } from './purity.ts';
import type { Finding, Workspace } from './workspace.ts';

/** All custom lint rules. Each has a violating fixture in tidy.spec.ts. */
export const RULES: readonly ((workspace: Workspace) => Iterable<Finding>)[] = [
  length,
  names,
  purity,
  ownFolder,
  deadFiles,
  importCycles,
  docPaths,
  docAnchors,
  packedLinks,
  leftovers,
  flagVariables,
];
