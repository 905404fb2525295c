import { describe } from 'vitest';
import { consulContract, consulUnderTest } from './consul.suite.ts';
import { testServer } from '../../../tools/services/index.mjs';

const server = testServer('consul');

describe.skipIf(!server.available)(`Consul ${server.available ? '' : server.reason}`, () => {
  consulContract(consulUnderTest('an agent', { url: server.available ? server.url : '' }, true));
});
