/**
 * Opens the connection of a check. It shares no connection or TLS session, so each run measures every phase
 * and sees the current certificate.
 */
import { constants } from 'node:crypto';
import { once } from 'node:events';
import { connect, isIP, type Socket } from 'node:net';
import {
  checkServerIdentity,
  connect as connectTls,
  DEFAULT_CIPHERS,
  type ConnectionOptions,
  type TLSSocket,
} from 'node:tls';
import { stripBrackets, type Clock } from '@ringwatch/kernel';
import { tlsOptionsOf } from '../http-client.ts';
import { toCheckFailure } from './check-failure.ts';
import type { Observation } from './observation.ts';
import { explainRejection, observeTls, readCertificates } from './peer-certificate.ts';
import { findFirstExpiry, isRoot, type Chain } from './trust-path.ts';

export interface CheckRun {
  readonly caFile: string | undefined;
  readonly observation: Observation;
  readonly clock: Clock;
  /** Aborts at the timeout and at the end of the run, which closes all its connections. */
  readonly signal: AbortSignal;
}

/** The time for each address of a name, except the last. Node's 250 ms abandon a distant server. */
const ADDRESS_TIMEOUT_MS = 2_000;

/** The rules that browsers and Go share, where Node's defaults differ. */
const AS_IN_BROWSERS: ConnectionOptions = {
  // Old appliances have RSA keys of 1,024 bits, or lack the renegotiation extension of RFC 5746.
  ciphers: `${DEFAULT_CIPHERS}:@SECLEVEL=1`,
  secureOptions: constants.SSL_OP_LEGACY_SERVER_CONNECT,
  // Only the alternative names count.
  checkServerIdentity: (host, certificate) =>
    checkServerIdentity(host, { ...certificate, subject: { ...certificate.subject, CN: '' } }),
};

/** The errors of a chain that has led OpenSSL to an unknown or expired CA. */
const DEAD_ENDS = new Set([
  'CERT_HAS_EXPIRED',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
]);

/** Resolves once the server's certificate is verified, if the scheme has TLS. @throws {CheckFailure} */
export async function openConnection(url: URL, run: CheckRun): Promise<Socket> {
  const host = stripBrackets(url.hostname);
  const hasTls = url.protocol === 'https:' || url.protocol === 'tls:';
  const port = Number(url.port || (hasTls ? 443 : 80));
  const { observation, clock } = run;
  observation.tls = undefined;
  if (!hasTls) return connectTcp(host, port, run);
  const index = observation.handshakes.push(undefined) - 1;
  const options = await readTlsOptions(host, run.caFile);
  const handshake = async (trust: ConnectionOptions) => {
    const socket = await startTls(await connectTcp(host, port, run), { ...options, ...trust }, run);
    const peer = readCertificates(socket, options.ca as string | undefined, clock.nowMs());
    observation.tls = observeTls(socket, peer);
    observation.handshakes[index] = observation.tls;
    return { socket, peer };
  };
  const first = await handshake({});
  const { chain } = first.peer;
  const isValid = chain.length > 1 && findFirstExpiry(chain) * 1_000 > clock.nowMs();
  const hasMissedChain = isValid && DEAD_ENDS.has(String(first.socket.authorizationError));
  const { socket, peer } = hasMissedChain ? await handshake(trustOnly(chain)) : first;
  if (!socket.authorized) throw explainRejection(socket, peer, clock.nowMs());
  return socket;
}

/**
 * OpenSSL tries one chain, whereas browsers and Go try all. These options make it verify the given chain.
 * Only a root is a trust anchor, so the intermediates gain no trust.
 */
function trustOnly(chain: Chain): ConnectionOptions {
  const intermediates = chain.slice(1, -1).filter((issuer) => !isRoot(issuer));
  return { ca: [...intermediates, ...chain.slice(-1)].map(String), allowPartialTrustChain: false };
}

async function readTlsOptions(host: string, caFile: string | undefined): Promise<ConnectionOptions> {
  try {
    const ca = caFile === undefined ? undefined : { file: caFile };
    // RFC 6066 forbids an IP address and a final dot in SNI.
    const serverName = isIP(host) === 0 ? host.replace(/\.$/, '') : undefined;
    return { host, ...(await tlsOptionsOf({ ca, serverName })), ...AS_IN_BROWSERS } as ConnectionOptions;
  } catch (error) {
    throw toCheckFailure(error, 'ca_file unreadable');
  }
}

async function connectTcp(host: string, port: number, run: CheckRun): Promise<Socket> {
  const { observation, clock, signal } = run;
  signal.throwIfAborted();
  const startMs = clock.monotonicMs();
  let ipVersion = isIP(host);
  let resolvedMs = ipVersion === 0 ? undefined : startMs;
  const socket = connect({ host, port, autoSelectFamilyAttemptTimeout: ADDRESS_TIMEOUT_MS });
  closeOnAbort(socket, signal);
  socket.once('lookup', (_error: unknown, address: string | undefined) => {
    resolvedMs = clock.monotonicMs();
    ipVersion = isIP(address ?? '');
  });
  try {
    await once(socket, 'connect', { signal });
    ipVersion = isIP(socket.remoteAddress ?? '');
    observation.phasesMs.connect += clock.monotonicMs() - (resolvedMs ?? startMs);
    return socket;
  } catch (error) {
    throw toCheckFailure(error, 'connection failed');
  } finally {
    const durationMs = (resolvedMs ?? clock.monotonicMs()) - startMs;
    observation.phasesMs.resolve += durationMs;
    observation.firstLookup ??= { durationMs, ipVersion };
  }
}

async function startTls(socket: Socket, options: ConnectionOptions, run: CheckRun): Promise<TLSSocket> {
  const { observation, clock, signal } = run;
  const startMs = clock.monotonicMs();
  // The handshake completes for any certificate, so that an expired one has a date. No data is sent to a
  // server that fails the verification.
  const secured = connectTls({ ...options, socket, rejectUnauthorized: false });
  closeOnAbort(secured, signal);
  try {
    await once(secured, 'secureConnect', { signal });
  } catch (error) {
    throw toCheckFailure(error, 'TLS handshake failed');
  }
  observation.phasesMs.tls += clock.monotonicMs() - startMs;
  return secured;
}

function closeOnAbort(socket: Socket, signal: AbortSignal): void {
  // The step that uses the socket reports its errors. An error between two steps must not end the process.
  socket.on('error', () => socket.destroy());
  // A run can end within OpenSSL's handshake callback, where closing the TCP socket crashes Node.
  signal.addEventListener('abort', () => setImmediate(() => socket.destroy()), { once: true });
}
