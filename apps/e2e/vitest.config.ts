import { fileURLToPath } from 'node:url';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { vitestConfig } from '../../vitest.shared.ts';

/** What takes more than a minute, longest first: begun last, it would run on alone. */
const LONG = ['chaos/short.', 'members.', 'failing-disk.', 'durability.', 'page.', 'start.', 'tarball.'];

/** A broker prepares two segments of its log when it starts: 128 MiB, unless the log is to be small. */
const LOG_BYTES_MAX = 64 * 1024 * 1024;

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
 * Specs wait more than they compute, and run three at a time. Those that hold brokers to times come
 * last, and so does what writes the bundles anew.
 */
export default vitestConfig({
  maxConcurrency: 2,
  env: { RINGWATCH_LOG_BYTES_MAX: String(LOG_BYTES_MAX) },
  sequence: { sequencer: LongestFirst },
  projects: [
    {
      extends: true,
      test: {
        name: 'system',
        exclude: ['src/timed/*', 'src/raft/raft.e2e.spec.ts', 'src/install/serve.e2e.spec.ts'],
        maxWorkers: 3,
        globalSetup: [fileURLToPath(new URL('../../tools/bundles-first.ts', import.meta.url))],
        sequence: { groupOrder: 0 },
      },
    },
    {
      extends: true,
      test: {
        name: 'alone',
        exclude: [
          'src/*',
          'src/!(raft|timed|install)/**',
          'src/raft/raft-thread.*',
          'src/install/!(serve.*)',
        ],
        fileParallelism: false,
        sequence: { groupOrder: 1 },
      },
    },
  ],
});
