import { expect, test } from 'vitest';
import { testServer } from '../../../../../tools/services/index.mjs';
import { tryThreeServers } from './three-servers.ts';

// If one server is available, the binary exists and more servers can be started.
test.runIf(testServer('consul').available)(
  'the client invariants hold under faults of three servers',
  async () => {
    const { violation, counters } = await tryThreeServers(1, 8_000);
    expect(violation).toBeUndefined();
    expect(counters.disturbances).toBeGreaterThan(0);
  },
  120_000,
);
