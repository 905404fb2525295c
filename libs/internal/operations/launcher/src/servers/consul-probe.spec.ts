import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CertificateAuthority } from '@ringwatch/tls/authority';
import { expect, onTestFinished, test } from 'vitest';
import { consulSecretsOf, probeConsul } from './consul-probe.ts';

test('the probe uses the token file and the CA file of the apps', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-consul-probe-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const authority = await CertificateAuthority.create(join(folder, 'authority'), 'test');
  const own = await authority.issue({ role: 'config-sync', name: 'consul', addresses: ['127.0.0.1'] });
  const server = createServer({ cert: own.certificate, key: own.key }, ({ headers }, response) => {
    response.writeHead(headers['x-consul-token'] === 'current' ? 404 : 403, { 'x-consul-index': '1' }).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const url = new URL(`https://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const env = {
    RINGWATCH_CONSUL_TOKEN: 'former',
    RINGWATCH_CONSUL_TOKEN_FILE: join(folder, 'token'),
    RINGWATCH_CONSUL_CA_FILE: join(folder, 'ca.pem'),
  };
  writeFileSync(env.RINGWATCH_CONSUL_TOKEN_FILE, '\uFEFFcurrent\r\n');
  writeFileSync(env.RINGWATCH_CONSUL_CA_FILE, own.ca);
  const refusalWith = async (changes: NodeJS.ProcessEnv) =>
    (await probeConsul(url, consulSecretsOf({ ...env, ...changes }))).refusal;

  expect(await refusalWith({})).toBeUndefined();
  expect(await refusalWith({ RINGWATCH_CONSUL_TOKEN_FILE: '' })).toBe('returned an error: 403');
  expect(await refusalWith({ RINGWATCH_CONSUL_CA_FILE: '' })).toMatch(/does not respond .*certificate/);
  expect(await refusalWith({ RINGWATCH_CONSUL_TOKEN_FILE: join(folder, 'none') })).toMatch(/ENOENT.*none/);
});
