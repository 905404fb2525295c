import type { Socket } from 'node:net';
import tls, { type Server, type TlsOptions } from 'node:tls';
import { Fault, type Clock, type Logger } from '@ringwatch/kernel';
import type { CertificateSet } from './certificate-set.ts';
import { Certificates } from './certificates.ts';
import { memberAt, strangerAt } from './mutual-tls.ts';
import { ROLES, type Role, type TlsMember } from './tls-member.ts';

/** What a process has to say about its certificate. */
export interface CertifiedProcess {
  readonly logger: Logger;
  readonly readiness: {
    watch(name: string, read: () => { readonly state: 'ok' | 'degraded'; readonly detail?: string }): void;
  };
  readonly metrics: {
    gauge(name: string, help: string, labels: readonly never[], read: () => number): unknown;
    counter(name: string, help: string, labels: readonly never[], read: () => number): unknown;
  };
  readonly lifecycle: { on(stage: 'close', name: string, run: () => void): void };
}

/** For an HTTP listener that speaks TLS. */
export interface HttpsOptions {
  readonly options: TlsOptions;
  /** Lets the server show renewed certificates. */
  readonly follow: (server: Server) => void;
  /** The process of our cluster at the other end; undefined for every other client. */
  readonly memberAt: (socket: Socket) => TlsMember | undefined;
}

/** The default CAs. A named import of this function would fail to link before Node 22.15. */
const PUBLIC = tls.getCACertificates?.('default') ?? [];
const ALARM_MS = 14 * 86_400_000;

/**
 * Opens the certificates of a process, and says when they end: to `/readyz` from 14 days before, and as a
 * metric. @returns undefined without a folder.
 * @throws {Fault} `failed_precondition` when they cannot be used, `invalid_argument` when they are of a
 *   process of another kind.
 */
export function processCertificates(
  folder: string | undefined,
  role: Role,
  { logger, readiness, metrics, lifecycle }: CertifiedProcess,
  clock: Clock,
): Certificates | undefined {
  if (folder === undefined) return undefined;
  const certificates = Certificates.open(folder, { clock, logger });
  const { role: given, name } = certificates.current.member;
  if (given !== role) {
    certificates.close();
    const detail = `the certificate in ${folder} is of ${given} ${name}, and this is a ${role}`;
    throw new Fault('invalid_argument', detail, { reason: 'certificate_of_another_role' });
  }
  lifecycle.on('close', 'certificates', () => certificates.close());
  if (tls.setDefaultCACertificates === undefined) {
    const remedy = `If their certificates are from this CA, set NODE_EXTRA_CA_CERTS=${folder}/ca.pem`;
    logger.info({}, `Node ${process.version} cannot trust the cluster's CA for Redis and Consul. ${remedy}`);
  }
  trust(certificates.current);
  certificates.onRenewed(trust);
  metrics.gauge(
    'certificate_expiry_timestamp_seconds',
    'When the certificate of this process ends, Unix seconds',
    [],
    () => certificates.current.expiresAtMs / 1_000,
  );
  metrics.counter(
    'certificate_refusals_total',
    'Connections and calls refused because of the certificate at the other end',
    [],
    () => certificates.refusals,
  );
  readiness.watch('certificate', () => {
    const { problem, current } = certificates;
    if (problem !== undefined)
      return { state: 'degraded', detail: `the renewed one is not used: ${problem}` };
    if (current.expiresAtMs - clock.nowMs() > ALARM_MS) return { state: 'ok' };
    return { state: 'degraded', detail: `it ends on ${new Date(current.expiresAtMs).toISOString()}` };
  });
  return certificates;
}

/** Clients of this process, as those of Consul and Redis, trust our authority besides all others. */
function trust({ context }: CertificateSet): void {
  tls.setDefaultCACertificates?.([...PUBLIC, context.ca]);
}

/**
 * Has HTTP listeners speak TLS with the certificate of the process, if it is to. Clients need none: they have
 * tokens. With `asksForCertificates` they may show one; a browser would ask its user for it.
 * @throws {Fault} `invalid_argument` without a certificate, or with one that has no address.
 */
export function httpsOf(
  isWanted: boolean,
  certificates: Certificates | undefined,
  { asksForCertificates = false } = {},
): HttpsOptions | undefined {
  if (!isWanted) return undefined;
  if (certificates === undefined)
    throw new Fault('invalid_argument', '--https needs --certificates', {
      reason: 'https_without_certificate',
    });
  if (certificates.current.addresses.length === 0) {
    const detail = 'for --https the certificate needs the names that clients use, by certs issue --address';
    throw new Fault('invalid_argument', detail, { reason: 'certificate_without_address' });
  }
  return {
    options: { ...certificates.current.context, requestCert: asksForCertificates, rejectUnauthorized: false },
    memberAt: (socket) =>
      strangerAt(socket, certificates, { roles: ROLES }) === undefined ? memberAt(socket) : undefined,
    follow: (server) => void certificates.onRenewed(({ context }) => server.setSecureContext(context)),
  };
}
