// Builds all libraries and bundles, and records that the bundles are current, so that `npm start` in a test
// does not rebuild them.
import { execFileSync } from 'node:child_process';
import { dirname } from 'node:path';
import { APPS, updateBundles } from './launch/bundles.mjs';

const root = dirname(import.meta.dirname);
const args = ['run-many', '-t', 'build', '--output-style=static'];
execFileSync('nx', args, { cwd: root, stdio: 'inherit' });
await updateBundles(root, APPS, () => undefined);
