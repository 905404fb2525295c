import type { IncomingMessage } from 'node:http';
import type { ServerUnaryCall } from '@grpc/grpc-js';
import { HostScope, type Identity } from '@ringwatch/access';
import { unrestrictedReporter, type Reporter } from '@ringwatch/ingest';
import { Fault } from '@ringwatch/kernel';
import { MEMBER_METADATA } from '@ringwatch/kernel/system';
import type { Clients } from '@ringwatch/service';
import { headersOf } from '@ringwatch/service/nest';
import { hostLimitIn, memberIn } from '@ringwatch/tls';

type Call = Pick<ServerUnaryCall<unknown, unknown>, 'metadata' | 'getAuthContext' | 'getPeer'>;

/** Identifies the client that sends reports, and the hosts that it may report for. */
export class Reporters {
  /** @param isCertified whether gRPC uses TLS. */
  constructor(
    private readonly clients: Clients,
    private readonly isCertified: boolean,
  ) {}

  /** Identifies the client of an HTTP request. */
  of(request: IncomingMessage): Reporter {
    const identity = this.clients.authenticate(request.headers);
    return identity === undefined ? unrestrictedReporter(this.clients.keyOf(request)) : reporterOf(identity);
  }

  /** As {@link of}, but identifies a client without a valid token by its address. */
  ofRejected(request: IncomingMessage): Reporter {
    try {
      return this.of(request);
    } catch {
      return unrestrictedReporter(this.clients.addressOf(request));
    }
  }

  /** Identifies the client of a gRPC call. A certificate without a host limit covers all hosts. */
  ofCall(call: Call): Reporter {
    const identity = this.#tokenIdentityOf(call);
    if (identity !== undefined) return reporterOf(identity);
    const member = memberIn(call.getAuthContext().sslPeerCertificate?.subjectaltname);
    const address = call.getPeer().replace(/:\d+$/, '');
    const reporter = unrestrictedReporter(member === undefined ? address : `${member.role}/${member.name}`);
    return { ...reporter, scope: certificateScopeOf(call) };
  }

  /**
   * Applies the host limit of the caller's certificate to a query. An empty list means all hosts.
   * @throws {Fault} `permission_denied`, reason `host_not_permitted`.
   */
  checkQuery(call: Call, hostIds: readonly string[]): void {
    const scope = certificateScopeOf(call);
    if (scope.isAll) return;
    if (hostIds.length === 0) {
      const detail = 'a query with a host-limited certificate must name its hosts: set host_ids';
      throw new Fault('permission_denied', detail, { reason: 'host_not_permitted' });
    }
    for (const hostId of hostIds) scope.check(hostId);
  }

  /** Returns the name to record for a change. A gateway passes its own client's name as `clientName`. */
  askerOf(call: Call, clientName: string | undefined): string {
    return this.#tokenIdentityOf(call)?.name ?? clientName ?? this.ofCall(call).name;
  }

  /** The client of a query or subscription. Only gateways and brokers may name a client of their own. */
  clientOf(call: Call, forwarded?: string): Pick<Reporter, 'id' | 'name'> {
    if (forwarded === undefined || !this.#mayForward(call)) return this.ofCall(call);
    return { id: forwarded, name: forwarded };
  }

  /** Sets the client that the slow-query log names. */
  attribute<T extends { readonly client?: string | undefined }>(request: T, call: Call): T {
    return { ...request, client: this.clientOf(call, request.client).name };
  }

  #mayForward(call: Call): boolean {
    if (!this.isCertified) return this.#tokenIdentityOf(call) === undefined;
    const role = memberIn(call.getAuthContext().sslPeerCertificate?.subjectaltname)?.role;
    return role === 'gateway' || role === 'broker';
  }

  /** Returns the token identity of a client that is not one of ringwatch's own processes. */
  #tokenIdentityOf(call: Call): Identity | undefined {
    const headers = headersOf(call.metadata);
    if (headers.authorization === undefined) return undefined;
    if (this.isCertified && call.getAuthContext().sslPeerCertificate !== undefined) return undefined;
    const identity = this.clients.authenticate(headers);
    const claimsMembership = !this.isCertified && call.metadata.get(MEMBER_METADATA).length > 0;
    return claimsMembership && identity?.rights.has('operate') ? undefined : identity;
  }
}

function certificateScopeOf(call: Call): HostScope {
  const hosts = hostLimitIn(call.getAuthContext().sslPeerCertificate?.subjectaltname);
  return hosts === undefined ? HostScope.ALL : new HostScope(hosts, 'certificate');
}

function reporterOf({ id, name, reports, limits }: Identity): Reporter {
  return { id, name, scope: reports, limits };
}
