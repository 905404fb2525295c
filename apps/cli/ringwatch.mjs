#!/usr/bin/env node
// The `ringwatch` command. In a checkout it first installs and builds whatever is out of date. The installed
// package has no `tools` folder, and runs its bundles as they are.
import { existsSync } from 'node:fs';

// A URL, not an import specifier: the product must not depend on the workspace's tools.
const checkout = new URL('../../tools/launch/checkout.mjs', import.meta.url);
if (existsSync(checkout)) await (await import(checkout.href)).prepareCheckout();

if (existsSync(new URL('bundle/main.js', import.meta.url))) await import('./bundle/main.js');
else {
  console.error(
    'ringwatch: this package was packed before it was built. ' +
      'In the clone, run "npm run package", then install the tarball from dist/packages.',
  );
  process.exit(69);
}
