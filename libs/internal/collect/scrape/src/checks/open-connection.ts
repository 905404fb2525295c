/**
 * Opens the connection of a check. It shares no connection or TLS session, so each run measures every phase
 * and sees the current certificate.
 */
import { once } from 'node:events';
import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';
import { stripBrackets, type Clock } from '@ringwatch/kernel';
import { tlsOptionsOf } from '../http-client.ts';
import { toCheckFailure } from './check-failure.ts';
import type { Observation } from './observation.ts';
import { explainRejection, observeTls } from './peer-certificate.ts';

export interface CheckRun {
  readonly caFile: string | undefined;
  readonly observation: Observation;
  readonly clock: Clock;
  /** Aborts at the timeout and at the end of the run, which closes all its connections. */
  readonly signal: AbortSignal;
}

/** The time for each address of a name, except the last. Node's 250 ms abandon a distant server. */
const ADDRESS_TIMEOUT_MS = 2_000;

/** Resolves once the server's certificate is verified, if the scheme has TLS. @throws {CheckFailure} */
export async function openConnection(url: URL, run: CheckRun): Promise<Socket> {
  const host = stripBrackets(url.hostname);
  const hasTls = url.protocol === 'https:' || url.protocol === 'tls:';
  const port = Number(url.port || (hasTls ? 443 : 80));
  const tlsOptions = hasTls ? await readTlsOptions(host, run.caFile) : undefined;
  const socket = await connectTcp(host, port, run);
  return tlsOptions === undefined ? socket : startTls(socket, tlsOptions, run);
}

async function readTlsOptions(host: string, caFile: string | undefined): Promise<ConnectionOptions> {
  try {
    const ca = caFile === undefined ? undefined : { file: caFile };
    // RFC 6066 forbids an IP address in SNI.
    const serverName = isIP(host) === 0 ? host : undefined;
    return { host, ...(await tlsOptionsOf({ ca, serverName })) } as ConnectionOptions;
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

async function startTls(socket: Socket, options: ConnectionOptions, run: CheckRun): Promise<Socket> {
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
  observation.tls = observeTls(secured);
  if (!secured.authorized) throw explainRejection(secured, observation.tls, clock.nowMs());
  return secured;
}

function closeOnAbort(socket: Socket, signal: AbortSignal): void {
  // The step that uses the socket reports its errors. An error between two steps must not end the process.
  socket.on('error', () => socket.destroy());
  // A run can end within OpenSSL's handshake callback, where closing the TCP socket crashes Node.
  signal.addEventListener('abort', () => setImmediate(() => socket.destroy()), { once: true });
}
