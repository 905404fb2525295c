// `npm start`: builds the checkout if needed, then runs the launcher of `ringwatch start` in this process.
// The default data folder is in the checkout.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { prepareCheckout } from './launch/checkout.mjs';

const command = 'npm start --';
const cli = new URL('../apps/cli/', import.meta.url);
const args = process.argv.slice(2);

if (args.includes('--help') || args.includes('-h')) {
  // Read from the source, so that help needs no installation.
  const usage = readFileSync(new URL('src/launcher/start-usage.txt', cli), 'utf8');
  process.stdout.write(usage.replace('COMMAND', command));
} else {
  const parent = process.ppid;
  await prepareCheckout();
  // npm was killed during the build, before the launcher could watch for that.
  if (process.env.npm_lifecycle_event !== undefined && process.ppid !== parent) process.exit(1);
  process.chdir(fileURLToPath(new URL('..', import.meta.url)));
  const bundle = new URL('bundle/', cli);
  const { launch } = await import(new URL('launcher.js', bundle).href);
  await launch({ command, args, bundle });
}
