/**
 * Redis and Consul for a trial. In guarded mode, `url` uses TLS 1.3 and requires a certificate, and Consul
 * also requires a token. `port` stays unencrypted for the trial's own checks.
 */
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CERTIFICATE_FILES } from '@ringwatch/tls';
import * as services from '../../../../tools/services/index.mjs';
import { guardedFolder } from '../certified.ts';

const CONSUL_TOKEN = randomUUID();
/** The arguments of a Redis in which the brokers seal history. */
export const PERSISTENT = ['--appendonly', 'yes'];

export interface ConsulServer extends services.Server {
  /** The flags that a process needs in addition to `--consul-url`. */
  readonly flags: readonly string[];
}

/**
 * @param before a stopped server whose port is reused.
 * @throws if Redis is unavailable.
 */
export async function startTrialRedis(before?: services.Server): Promise<services.Server> {
  const at = before && { port: before.port };
  const folder = await guardedFolder('redis');
  if (folder === undefined) return required(await services.startRedis({ ...at, args: PERSISTENT }));
  const port = await tlsPortAfter(before);
  const args = services.redisTlsSettings(port, folder).flatMap(([name, value]) => [`--${name}`, value]);
  const server = required(await services.startRedis({ ...at, args: [...PERSISTENT, ...args] }));
  const { ca, certificate, key } = filesIn((await guardedFolder('redis-client')) as string);
  return {
    ...server,
    url: `rediss://127.0.0.1:${port}?ca-file=${ca}&cert-file=${certificate}&key-file=${key}`,
  };
}

/** As {@link startTrialRedis}, with its data in `dataFolder`. */
export async function startTrialConsul(dataFolder: string, before?: services.Server): Promise<ConsulServer> {
  const at = { folder: dataFolder, ...(before && { port: before.port }) };
  const folder = await guardedFolder('consul');
  if (folder === undefined) return { ...required(await services.startConsul(at)), flags: [] };
  const port = await tlsPortAfter(before);
  const { ca, certificate, key } = filesIn(folder);
  const tokens = `master = "${CONSUL_TOKEN}", agent = "${CONSUL_TOKEN}"`;
  const args = [
    `ports { https = ${port} }`,
    `ca_file = "${ca}"`,
    `cert_file = "${certificate}"`,
    `key_file = "${key}"`,
    'verify_incoming_https = true',
    'tls_min_version = "tls13"',
    `acl { enabled = true, default_policy = "deny", tokens { ${tokens} } }`,
  ].map((setting) => `-hcl=${setting}`);
  const server = required(await services.startConsul({ ...at, args, token: CONSUL_TOKEN }));
  const tokenFile = join(folder, 'token');
  writeFileSync(tokenFile, CONSUL_TOKEN);
  return { ...server, url: `https://127.0.0.1:${port}`, flags: ['--consul-token-file', tokenFile] };
}

async function tlsPortAfter(before: services.Server | undefined): Promise<number> {
  return before === undefined ? services.freePort() : Number(new URL(before.url).port);
}

function filesIn(folder: string): Readonly<Record<keyof typeof CERTIFICATE_FILES, string>> {
  const { ca, certificate, key } = CERTIFICATE_FILES;
  return { ca: join(folder, ca), certificate: join(folder, certificate), key: join(folder, key) };
}

function required(server: services.Server | services.Missing): services.Server {
  if (server.reason !== undefined) throw new Error(server.reason);
  return server;
}
