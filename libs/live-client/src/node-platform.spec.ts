import { expect, test } from 'vitest';
import { listTrustAnchors } from '../../../tools/services/trust-anchors.mjs';
import { LiveClient } from './index.ts';

test.each([
  ['ca', (ca: string) => ({ ca })],
  ['tls', (ca: string) => ({ tls: { ca } })],
])('every certificate of the chain can be the CA in the option %s', async (_, toOptions) => {
  const anchors = await listTrustAnchors((url, ca) => {
    const client = new LiveClient({ gateways: [url], ...toOptions(ca) });
    client.subscribe({ hosts: { globs: ['*'] }, metrics: { names: ['load1'] } });
    return () => client.close();
  });
  expect(anchors).toEqual(['root', 'intermediate', 'leaf']);
});
