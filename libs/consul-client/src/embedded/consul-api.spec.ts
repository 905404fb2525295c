import { EmbeddedConsul, serveConsul } from '../index.ts';
import { afterAll } from 'vitest';
import { consulContract, consulUnderTest } from '../consul.suite.ts';

const consul = await EmbeddedConsul.open();
const served = await serveConsul(consul);

afterAll(async () => {
  await served.close();
  await consul.close();
});

consulContract(consulUnderTest('the embedded Consul', { url: served.url }, false));
