/** Runs before each spec, and undoes the effects of the previous spec in the same process. */
import { vi } from 'vitest';

const FIRST_ENV = Symbol.for('ringwatch.firstEnv');

const worker = globalThis as { [FIRST_ENV]?: NodeJS.ProcessEnv };
worker[FIRST_ENV] ??= { ...process.env };
const firstEnv = worker[FIRST_ENV];

vi.unstubAllEnvs();
for (const name of Object.keys(process.env)) {
  if (!(name in firstEnv)) delete process.env[name];
}
Object.assign(process.env, firstEnv);
// The helpers keep their systems and certificates in module variables.
vi.resetModules();
