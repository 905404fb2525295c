import { afterAll, beforeAll, describe } from 'vitest';
import { deleteTestHosts, sharedSystem, stopShared } from './default-system.ts';

interface Suite {
  readonly name: string;
  readonly tags: string[];
  readonly load: () => Promise<unknown>;
}

/**
 * Runs suites in sequence, on one system and in one Chromium. Select a suite with `-t NAME`.
 * @param flags are passed to `npm start`.
 */
export function describeSuites(suites: readonly Suite[], flags: readonly string[] = []): void {
  beforeAll(() => sharedSystem(flags));
  afterAll(stopShared);
  for (const { name, tags, load } of suites) {
    describe(`suite: ${name}`, { tags }, async () => {
      beforeAll(deleteTestHosts);
      await load();
    });
  }
}
