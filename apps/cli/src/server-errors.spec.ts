import { expect, test } from 'vitest';
import { ringwatch, serve } from './command-line.suite.ts';

test.each([['members'], ['query', 'up']])(
  '%s with http:// on a TLS port names https://',
  async (...words) => {
    const { address } = await serve(() => ({ status: 503, reason: 'tls_required' }));
    const server = words[0] === 'query' ? '--gateway' : '--broker';
    const { error } = await ringwatch(...words, server, `http://${address}`);
    expect(error?.message).toContain(`cannot reach http://${address}: the server uses TLS; use https://`);
  },
);

test('an internal error names the server whose log has its cause', async () => {
  const { address } = await serve(() => ({ status: 500, detail: 'internal error' }));
  const { error } = await ringwatch('members', '--broker', `http://${address}`);
  expect(error?.message).toBe(`internal error; the log of http://${address} has the details`);
});
