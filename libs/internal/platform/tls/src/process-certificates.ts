import type { Socket } from 'node:net';
import type { Server, TlsOptions, TLSSocket } from 'node:tls';
import { Fault, type Clock, type Logger } from '@ringwatch/kernel';
import type { CertificateSet } from './certificate-set.ts';
import { Certificates } from './certificates.ts';
import { trustClusterCa } from './default-cas.ts';
import { toHttpsContext } from './https-context.ts';
import { memberAt, peerRefusal } from './mutual-tls.ts';
import { ROLES, type Role, type TlsMember } from './tls-member.ts';

/** The parts of a process through which its certificate state is reported. */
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

/** The TLS settings of an HTTPS listener. */
export interface HttpsOptions {
  readonly options: TlsOptions;
  /** Makes the server present renewed certificates. */
  readonly follow: (server: Server) => void;
  /** Returns the cluster member at the other end, or undefined for any other client. */
  readonly memberAt: (socket: Socket) => TlsMember | undefined;
}

/**
 * Opens a process's certificates and reports their expiry as metrics and, once renewal is due, in `/readyz`.
 * The cluster's CA joins the default CAs of the process's TLS clients, such as Consul's and Redis's.
 * @returns undefined without a folder.
 * @throws {Fault} `failed_precondition` if they are unusable, `invalid_argument` if they are for another
 *   role.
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
    const remedy = `set --certificates or RINGWATCH_CERTIFICATES to a certificate with the role ${role}`;
    const detail = `the certificate in ${folder} is for ${given} ${name}; ${remedy}`;
    throw new Fault('invalid_argument', detail, { reason: 'certificate_of_another_role' });
  }
  lifecycle.on('close', 'certificates', () => certificates.close());
  trustClusterCa(certificates.current.context.ca);
  certificates.onRenewed(({ context }) => trustClusterCa(context.ca));
  metrics.gauge(
    'certificate_expiry_timestamp_seconds',
    'Expiry time of the certificate chain of this process, in Unix seconds',
    [],
    () => certificates.current.expiresAtMs / 1_000,
  );
  metrics.gauge(
    'certificate_renewal_due_timestamp_seconds',
    'Time at which the certificate chain of this process is due for renewal, in Unix seconds',
    [],
    () => certificates.current.renewalDueMs / 1_000,
  );
  metrics.counter(
    'certificate_refusals_total',
    'Connections and calls refused because of the peer certificate',
    [],
    () => certificates.refusals,
  );
  readiness.watch('certificate', () => {
    const { problem, current } = certificates;
    if (problem !== undefined)
      return { state: 'degraded', detail: `the renewed certificate was refused: ${problem}` };
    if (clock.nowMs() < current.renewalDueMs) return { state: 'ok' };
    return {
      state: 'degraded',
      detail: `the certificate expires on ${new Date(current.expiresAtMs).toISOString()}`,
    };
  });
  return certificates;
}

/**
 * Returns the HTTPS settings for the process's certificate, or undefined unless `isWanted`. Clients use
 * tokens and need no certificate. `asksForCertificates` requests an optional one, which makes browsers
 * prompt. A certificate identifies a member only over TLS 1.3.
 * @throws {Fault} `invalid_argument` without a certificate, or if it has no host name or IP address.
 */
export function httpsOf(
  isWanted: boolean,
  certificates: Certificates | undefined,
  {
    asksForCertificates = false,
    minVersion = 'TLS13',
  }: { asksForCertificates?: boolean | undefined; minVersion?: 'TLS12' | 'TLS13' | undefined } = {},
): HttpsOptions | undefined {
  if (!isWanted) return undefined;
  if (certificates === undefined)
    throw new Fault('invalid_argument', '--https needs --certificates', {
      reason: 'https_without_certificate',
    });
  if (certificates.current.addresses.length === 0) {
    const detail = '--https needs a certificate with a host name or IP address: use certs issue --address';
    throw new Fault('invalid_argument', detail, { reason: 'certificate_without_address' });
  }
  const toContext = (set: CertificateSet): TlsOptions => toHttpsContext(set, minVersion === 'TLS12');
  const isMember = (socket: Socket): boolean =>
    peerRefusal(socket, certificates, { roles: ROLES }) === undefined &&
    (socket as TLSSocket).getProtocol() === 'TLSv1.3';
  return {
    options: {
      ...toContext(certificates.current),
      requestCert: asksForCertificates,
      rejectUnauthorized: false,
    },
    memberAt: (socket) => (isMember(socket) ? memberAt(socket) : undefined),
    follow: (server) => void certificates.onRenewed((set) => server.setSecureContext(toContext(set))),
  };
}
