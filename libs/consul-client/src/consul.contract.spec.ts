import { describe } from 'vitest';
import { consulContract, consulUnderTest } from './consul.suite.ts';
import { testServer } from '../../../tools/services/index.mjs';

const server = testServer('consul');

describe.skipIf(!server.available)(`Consul ${server.available ? '' : server.reason}`, () => {
  // Vitest also runs the body of a skipped suite, and the client rejects an empty URL.
  if (server.available) consulContract(consulUnderTest('an agent', { url: server.url }, true));
});
