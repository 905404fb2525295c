/**
 * TLS options for Redis. The files that the URL names are reloaded for each connection.
 *
 * The CA, certificate and key are loaded as a set. While they are unreadable or do not match, the last valid
 * set is used.
 *
 * Tested by libs/internal/storage/redis-client/src/redis-tls.contract.spec.ts.
 */
import { readFileSync } from 'node:fs';
import { createSecureContext, type ConnectionOptions, type SecureContext } from 'node:tls';
import { Fault } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';
import type { RedisTls } from './redis-url.ts';

/** Shared by all clients, so that a client created during a certificate rotation has a valid context too. */
const lastGood = new Map<string, SecureContext>();

/**
 * Returns TLS options with a getter, which ioredis evaluates when it copies them for each connection.
 * @throws {Fault} `failed_precondition`, reason `redis_tls_files`, if the files have never been valid.
 */
export function tlsOptionsOf(tls: RedisTls = {}): ConnectionOptions {
  contextOf(tls);
  return {
    get secureContext() {
      return contextOf(tls);
    },
  };
}

function contextOf(tls: RedisTls): SecureContext {
  const { caFile, certFile, keyFile, minVersion = '1.3' } = tls;
  const name = JSON.stringify(tls);
  try {
    const [ca, cert, key] = [caFile, certFile, keyFile].map(readPem);
    // An intermediate CA in `ca-file` is a trust anchor, too.
    const trust = { ca, allowPartialTrustChain: ca !== undefined };
    lastGood.set(name, createSecureContext({ ...trust, cert, key, minVersion: `TLSv${minVersion}` }));
  } catch (cause) {
    const detail = `cannot load the Redis TLS files: ${(cause as Error).message}`;
    if (!lastGood.has(name))
      throw new Fault('failed_precondition', detail, { reason: 'redis_tls_files', cause });
  }
  return lastGood.get(name) as SecureContext;
}

/** Rejects an empty file: Node would treat it as absent and trust all public CAs. */
function readPem(path: string | undefined): string | undefined {
  if (path === undefined) return undefined;
  const text = decodeText(readFileSync(path), { source: path });
  if (!text.includes('-----END ')) throw new Error(`${path} is not a PEM file`);
  return text;
}
