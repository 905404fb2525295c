import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig, type ViteUserConfig } from 'vitest/config';
import type { Reporter } from 'vitest/node';

const conditions = ['@ringwatch/source'];
const tempRoot = fileURLToPath(new URL('tools/temp-root.ts', import.meta.url));
const waitTimeout = fileURLToPath(new URL('tools/wait-timeout.ts', import.meta.url));
const propertySeed = fileURLToPath(new URL('tools/property-seed.ts', import.meta.url));

/** `npm run test:full` adds the files `*.full.SUITE.spec.ts` and the tests with the tag `full`. */
const isFull = process.env['FULL_TESTS'] === 'true';

/** Tags that name the programs that a spec needs. */
const PROGRAM_TAGS = [
  'chromium',
  'redis',
  'consul',
  'prometheus',
  'victoria-metrics',
  'alertmanager',
  'strace',
  'node-exporter',
  'oldest-node',
  'systemd',
  'kubectl',
  'compose',
];

/** Suites that `vitest run --mode SUITE` selects instead of the unit specs: `*.SUITE.spec.ts`. */
const SUITES = ['contract', 'simulation', 'e2e', 'servers'];

/** These timeouts detect hung tests, not slow ones: CI may be ten times slower than a workstation. */
const UNIT_TIMEOUT_MS = 120_000;
const SUITE_TIMEOUT_MS = 180_000;
/** As in tools/wait-timeout.ts. */
const WAIT_TIMEOUT_MS = 15_000;

/** Writes errors outside any test, such as a crashed worker, to `test-results/SUITE.errors.txt`. */
function outsideTests(suite: string): Reporter {
  let folder = '';
  return {
    onInit({ config }) {
      folder = join(config.root, 'test-results');
    },
    onTestRunEnd(_modules, errors) {
      const file = join(folder, `${suite}.errors.txt`);
      rmSync(file, { force: true });
      if (errors.length === 0) return;
      mkdirSync(folder, { recursive: true });
      const lines = errors.flatMap(({ message, cause }) => [message, cause?.message ?? '']);
      writeFileSync(file, lines.join('\n'));
    },
  };
}

/**
 * The Vitest configuration of every project. Results are also written to `test-results/SUITE.json`, where
 * `npm test` adds them up.
 */
export function vitestConfig(overrides: ViteUserConfig['test'] = {}): ViteUserConfig {
  return defineConfig(({ mode }) => {
    const suite = SUITES.find((name) => name === mode) ?? 'unit';
    const timeoutMs = suite === 'unit' ? UNIT_TIMEOUT_MS : SUITE_TIMEOUT_MS;
    const special = SUITES.map((name) => `**/*.${name}.spec.ts`);
    return {
      resolve: { conditions },
      ssr: { resolve: { conditions, externalConditions: conditions } },
      test: {
        include: suite === 'unit' ? ['**/*.spec.{ts,tsx}'] : [`**/*.${suite}.spec.ts`],
        exclude: [
          '**/node_modules/**',
          '**/dist/**',
          '**/bundle/**',
          ...(suite === 'unit' ? special : []),
          ...(isFull ? [] : ['**/*.full.*.spec.ts']),
        ],
        tags: [{ name: 'full', skip: !isFull }, ...PROGRAM_TAGS.map((name) => ({ name }))],
        reporters: ['default', 'json', outsideTests(suite)],
        outputFile: { json: `test-results/${suite}.json` },
        passWithNoTests: true,
        testTimeout: timeoutMs,
        hookTimeout: timeoutMs,
        globalSetup: [tempRoot],
        expect: { poll: { timeout: WAIT_TIMEOUT_MS } },
        // Unit specs share their worker's modules, because loading them per spec costs a third of the run
        // time.
        isolate: suite !== 'unit',
        ...overrides,
        setupFiles: [waitTimeout, propertySeed, overrides.setupFiles ?? []].flat(),
      },
    };
  }) as ViteUserConfig;
}
