import { expect, test } from 'vitest';
import { testServer } from '../../../../tools/services/index.mjs';
import { tryThreeServers } from './three-servers.ts';

// Where one server can be had, several can.
test.runIf(testServer('consul').available)(
  'the client keeps its promises while three servers are disturbed',
  async () => {
    const { violation, counters } = await tryThreeServers(1, 8_000);
    expect(violation).toBeUndefined();
    expect(counters.disturbances).toBeGreaterThan(0);
  },
  120_000,
);
