/**
 * How a client speaks TLS with Redis: with the files that its URL names, as they are when it connects.
 *
 * 1. Authority, certificate and key are taken together. While they cannot be read, or do not belong together,
 *    the last ones that did are used.
 *
 * Tested by libs/redis-client/src/redis-tls.contract.spec.ts.
 */
import { readFileSync } from 'node:fs';
import { createSecureContext, type ConnectionOptions, type SecureContext } from 'node:tls';
import { Fault } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/internal/text';
import type { RedisTls } from './redis-url.ts';

/** For all clients of the process: one that begins while the files are replaced has none of its own. */
const lastGood = new Map<string, SecureContext>();

/**
 * For ioredis, which copies them for each connection.
 * @throws {Fault} `failed_precondition`, reason `redis_tls_files`, when the files were never of use.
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
    const detail = `the files for TLS with Redis cannot be used: ${(cause as Error).message}`;
    if (!lastGood.has(name))
      throw new Fault('failed_precondition', detail, { reason: 'redis_tls_files', cause });
  }
  return lastGood.get(name) as SecureContext;
}

/** Node takes an empty text for none, and would then trust all public authorities. */
function readPem(path: string | undefined): string | undefined {
  if (path === undefined) return undefined;
  const text = decodeText(readFileSync(path), { source: path });
  if (!text.includes('-----END ')) throw new Error(`${path} is not PEM`);
  return text;
}
