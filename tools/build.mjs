// Builds all libraries and bundles, and records that the bundles are current, so that `npm start` in a test
// does not rebuild them.
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { GO_TOOL_ENV } from './go-tools.mjs';
import { APPS, updateBundles } from './launch/bundles.mjs';

const root = dirname(import.meta.dirname);
// One compiler parses the shared declarations once, whereas Nx would start a compiler per library.
const projects = readdirSync(join(root, 'libs')).map((name) => `libs/${name}/tsconfig.build.json`);
const env = { ...process.env, ...GO_TOOL_ENV };
execFileSync('tsc', ['-b', ...projects], { cwd: root, env, stdio: 'inherit' });
await updateBundles(root, APPS, () => undefined);
