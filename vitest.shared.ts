import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig, type TestProjectConfiguration, type ViteUserConfig } from 'vitest/config';
import type { Reporter, Vitest } from 'vitest/node';
import { programTags } from './tools/services/program-tags.mjs';
import { LIBRARY_FOLDER } from './tools/services/projects.mjs';
import {
  discardPassed,
  PROGRESS_VARIABLE,
  readPassed,
  recordPassed,
} from './tools/services/test-progress.mjs';

const conditions = ['@ringwatch/source'];
const tempRoot = fileURLToPath(new URL('tools/temp-root.ts', import.meta.url));
const SETUP_FILES = [
  new URL('tools/own-source-maps.ts', import.meta.url),
  new URL('tools/share-compile-cache.ts', import.meta.url),
  new URL('tools/usual-umask.ts', import.meta.url),
  new URL('tools/wait-timeout.ts', import.meta.url),
  new URL('tools/property-seed.ts', import.meta.url),
].map((url) => fileURLToPath(url));

/** `npm run test:full` adds the files `*.full.SUITE.spec.ts` and the tests with the tag `full`. */
const isFull = process.env['FULL_TESTS'] === 'true';
const FULL_TAG = isFull ? { name: 'full' } : { name: 'full', skip: true };

/** Suites that `vitest run --mode SUITE` selects instead of the unit specs: `*.SUITE.spec.ts`. */
const SUITES = ['contract', 'simulation', 'e2e', 'servers'];

/** These timeouts detect hung tests, not slow ones: CI may be ten times slower than a workstation. */
const UNIT_TIMEOUT_MS = 120_000;
const SUITE_TIMEOUT_MS = 180_000;
/** As in tools/wait-timeout.ts. */
const WAIT_TIMEOUT_MS = 15_000;

/** `npm test` runs suites concurrently, so each prints only its failures and a count of its files. */
const isPartOfRun = Boolean(process.env[PROGRESS_VARIABLE]);
const COUNT_INTERVAL_MS = 20_000;

/**
 * Node loads the libraries' sources itself, because Vitest turns each use of an import into a call of a
 * getter, which slows hot loops. Vitest still loads the folders `nest`, whose decorators Node cannot parse.
 */
const LIBRARY_SOURCE = new RegExp(
  String.raw`/${LIBRARY_FOLDER.source}/src/(?!nest/).*(?<!\.spec|\.suite)\.ts$`,
);
/** This module reserves ports for its process, so it must outlast `vi.resetModules`. */
const PORTS_SOURCE = /\/tools\/services\/server-process\.mjs$/;
const LOADER_FLAG = `--import=${new URL('tools/load-sources.ts', import.meta.url).href}`;
/** As in a broker: TurboFan's code for a function that one spec uses rarely repays its compilation. */
const LATE_TURBOFAN_FLAG = '--invocation-count-for-turbofan=30000';
const NATIVE_LIBRARIES = {
  execArgv: [LOADER_FLAG, '--disable-warning=ExperimentalWarning', LATE_TURBOFAN_FLAG],
  server: { deps: { external: [LIBRARY_SOURCE, PORTS_SOURCE] } },
};

/** Writes the errors that the JSON report lacks to `*.errors.txt`: crashed workers, and hooks of suites. */
function outsideTests(): Reporter {
  let file = '';
  return {
    onInit({ config }) {
      const { json } = config.outputFile as { json: string };
      file = resolve(config.root, json.replace(/\.json$/, '.errors.txt'));
    },
    onTestRunEnd(modules, unhandled) {
      const suites = modules.flatMap(({ children }) => [...children.allSuites()]);
      const ofHooks = suites.flatMap((suite) =>
        suite
          .errors()
          .map((error) => ({ ...error, message: `${suite.fullName}: ${error.stack ?? error.message}` })),
      );
      const errors = [...unhandled, ...ofHooks];
      rmSync(file, { force: true });
      if (errors.length === 0) return;
      mkdirSync(dirname(file), { recursive: true });
      const lines = errors.flatMap(({ message, cause }) => [message, cause?.message ?? '']);
      writeFileSync(file, lines.join('\n'));
    },
  };
}

function fileCounter(suite: string): Reporter {
  const files = { total: 0, ended: 0, failed: 0 };
  const print = (): void =>
    console.log(`${suite}: ${files.ended} of ${files.total} files, ${files.failed} failed`);
  return {
    onTestRunStart(specifications) {
      files.total = specifications.length;
      print();
      setInterval(print, COUNT_INTERVAL_MS).unref();
    },
    onTestModuleEnd(module) {
      files.ended++;
      if (module.state() === 'failed') files.failed++;
    },
    // Vitest prints the errors only after the last file, which may end an hour later.
    onTestCaseResult(test) {
      const [error] = test.result().errors ?? [];
      if (error !== undefined) console.log(`${suite}: ${test.fullName}: ${error.message}`);
    },
  };
}

/**
 * Records each spec file that passes. An error outside a test may come from any file, so it discards the
 * progress of the whole suite.
 */
function progressReporter(): Reporter {
  let vitest: Vitest;
  let isCancelled = false;
  return {
    onInit(instance) {
      vitest = instance;
    },
    onTestRunStart() {
      // A cancelled run reports the remaining tests of a file as skipped.
      vitest.onCancel(() => {
        isCancelled = true;
      });
    },
    onTestModuleEnd(module) {
      if (vitest.state.getUnhandledErrors().length > 0) return discardPassed();
      if (isCancelled || module.state() !== 'passed') return;
      const passed = [...module.children.allTests('passed')];
      const skipped = [...module.children.allTests('skipped')].filter(
        ({ tags }) => isFull || !tags.includes('full'),
      );
      recordPassed({ name: module.relativeModuleId, passed: passed.length, skipped: skipped.length });
    },
    onTestRunEnd(_modules, errors) {
      if (errors.length > 0) discardPassed();
    },
  };
}

/**
 * Unit specs share their worker's modules, because loading them per spec costs a third of the run time. A
 * spec that mocks modules, or changes or measures the whole process, gets its own process. The two projects
 * load libraries differently, so they must not share the module graph of one Vite server.
 */
function unitProjects(): TestProjectConfiguration[] {
  const isolated = ['**/*.isolated.spec.ts'];
  return [
    { extends: true, test: { name: 'isolated', include: isolated } },
    {
      extends: true,
      test: {
        name: 'shared',
        include: ['**/*.spec.{ts,tsx}'],
        exclude: isolated,
        isolate: false,
        ...NATIVE_LIBRARIES,
      },
    },
  ];
}

/**
 * The Vitest configuration of every project. Results are also written to `test-results/SUITE.json`, where
 * `npm test` adds them up.
 */
export function vitestConfig(overrides: ViteUserConfig['test'] = {}): ViteUserConfig {
  return defineConfig(async ({ mode }) => {
    const suite = SUITES.find((name) => name === mode) ?? 'unit';
    const timeoutMs = suite === 'unit' ? UNIT_TIMEOUT_MS : SUITE_TIMEOUT_MS;
    const special = SUITES.map((name) => `**/*.${name}.spec.ts`);
    return {
      resolve: { conditions },
      ssr: { resolve: { conditions, externalConditions: conditions } },
      test: {
        ...(suite === 'unit'
          ? { projects: unitProjects(), sharedViteServer: false }
          : { include: [`**/*.${suite}.spec.ts`] }),
        ...(suite === 'unit' ? {} : NATIVE_LIBRARIES),
        ...(suite === 'contract' ? { isolate: false } : {}),
        exclude: [
          '**/node_modules/**',
          '**/dist/**',
          '**/bundle/**',
          '.*/**',
          ...(suite === 'unit' ? special : []),
          ...(isFull ? [] : ['**/*.full.*.spec.ts']),
          ...readPassed().map(({ name }) => name),
        ],
        // A Vitest or chaos run that a spec starts is no part of this run's progress.
        env: { [PROGRESS_VARIABLE]: '' },
        tags: [FULL_TAG, ...(await programTags(process.cwd(), suite))],
        reporters: [
          isPartOfRun ? 'minimal' : 'default',
          'json',
          outsideTests(),
          progressReporter(),
          ...(isPartOfRun ? [fileCounter(suite)] : []),
        ],
        outputFile: { json: `test-results/${suite}.json` },
        passWithNoTests: true,
        testTimeout: timeoutMs,
        hookTimeout: timeoutMs,
        globalSetup: [tempRoot],
        expect: { poll: { timeout: WAIT_TIMEOUT_MS } },
        ...overrides,
        setupFiles: [SETUP_FILES, overrides.setupFiles ?? []].flat(),
      },
    };
  }) as ViteUserConfig;
}
