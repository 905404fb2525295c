// Builds all libraries and bundles, and records that the bundles are current, so that `npm start` in a test
// does not rebuild them.
import { execFileSync } from 'node:child_process';
import { dirname } from 'node:path';
import { GO_TOOL_ENV } from './go-tools.mjs';
import { APPS, updateBundles } from './launch/bundles.mjs';
import { listLibraries } from './services/projects.mjs';

const root = dirname(import.meta.dirname);
// One compiler parses the shared declarations once, whereas Nx would start a compiler per library.
const projects = listLibraries(root).map((folder) => `${folder}/tsconfig.build.json`);
const env = { ...process.env, ...GO_TOOL_ENV };
execFileSync('tsc', ['-b', ...projects], { cwd: root, env, stdio: 'inherit' });
await updateBundles(root, APPS, () => undefined);
