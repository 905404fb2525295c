import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { ConfigEnv, ViteUserConfigFn } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { IS_FULL } from '../../tools/services/seeds.mjs';
import { vitestConfig } from '../../vitest.shared.ts';

/** Specs that take over a minute, longest first. Started last, they would run on alone. */
const LONG = [
  'any-size.',
  'defaults.',
  'join.',
  'chaos/short.',
  'stored-data.',
  'members.',
  'failing-disk.',
  'notifications.',
  'package.',
  'consul-change.',
  'undo-deletion.',
  'investigation.',
  'durability.',
  'page.',
  'start.',
  'access.',
  'tarball.',
];

/** Specs that have timing assertions, rebuild the bundles or saturate the CPU. */
const ALONE = [
  'src/timed/',
  'src/reference/',
  'src/alerts/built-in-rules.',
  'src/chaos/agent.',
  'src/cluster/certificates.',
  'src/cluster/graceful-stop.',
  'src/raft/raft.',
  'src/install/kubernetes/hundred-nodes.',
  'src/install/kubernetes/rollout.',
  'src/install/serve.',
  'src/install/two-machines.',
  'src/prometheus/differential.',
];

/** The two projects divide this list, so that every spec belongs to exactly one of them. */
const SPECS = readdirSync(new URL('src', import.meta.url), { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.spec.ts'))
  .map((file) => `src/${file}`);
const runsAlone = (spec: string): boolean => ALONE.some((prefix) => spec.startsWith(prefix));

/** Detects a hung test. On a saturated machine, a cluster test takes over three minutes. */
const TIMEOUT_MS = 600_000;

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification) => {
      const found = LONG.findIndex((part) => moduleId.includes(`/${part}`));
      return found === -1 ? LONG.length : found;
    };
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b));
  }
}

/**
 * Specs mostly wait, so three run at a time. The specs of `ALONE` follow, one at a time. In `npm test`, specs
 * share their worker's process, which loads the libraries and Playwright once.
 */
const systemTests = vitestConfig({
  maxConcurrency: 2,
  testTimeout: TIMEOUT_MS,
  hookTimeout: TIMEOUT_MS,
  isolate: IS_FULL,
  setupFiles: [
    fileURLToPath(new URL('./src/worker-setup.ts', import.meta.url)),
    fileURLToPath(new URL('./src/self-reports-setup.ts', import.meta.url)),
  ],
  sequence: { sequencer: LongestFirst },
  projects: [
    {
      extends: true,
      test: {
        name: 'system',
        exclude: SPECS.filter(runsAlone),
        maxWorkers: 3,
        globalSetup: [fileURLToPath(new URL('../../tools/bundles-first.ts', import.meta.url))],
        sequence: { groupOrder: 0 },
      },
    },
    {
      extends: true,
      test: {
        name: 'alone',
        exclude: SPECS.filter((spec) => !runsAlone(spec)),
        fileParallelism: false,
        sequence: { groupOrder: 1 },
      },
    },
  ],
});

/** Unit specs run in Vitest's default mode, and need no bundles. */
export default function selectConfig(env: ConfigEnv): ReturnType<ViteUserConfigFn> {
  const config = env.mode === 'test' ? vitestConfig() : systemTests;
  return (config as ViteUserConfigFn)(env);
}
