import type { IncomingMessage } from 'node:http';
import type { ServerUnaryCall } from '@grpc/grpc-js';
import type { Identity } from '@ringwatch/access';
import { unrestrictedReporter, type Reporter } from '@ringwatch/ingest';
import type { Clients } from '@ringwatch/service';
import { headersOf } from '@ringwatch/service/nest';
import { memberIn } from '@ringwatch/tls';

type Call = Pick<ServerUnaryCall<unknown, unknown>, 'metadata' | 'getAuthContext' | 'getPeer'>;

/** Who sends reports, and for which hosts it may. */
export class Reporters {
  /** @param isCertified whether calls come over TLS: others are of this machine, and not looked at. */
  constructor(
    private readonly clients: Clients,
    private readonly isCertified: boolean,
  ) {}

  /** Over HTTP. */
  of(request: IncomingMessage): Reporter {
    const identity = this.clients.identify(request.headers);
    return identity === undefined ? unrestrictedReporter(this.clients.keyOf(request)) : reporterOf(identity);
  }

  /** Over gRPC: those with a certificate may report for all hosts. */
  ofCall(call: Call): Reporter {
    const guest = this.#guestIn(call);
    if (guest !== undefined) return reporterOf(guest);
    const member = memberIn(call.getAuthContext().sslPeerCertificate?.subjectaltname);
    const address = call.getPeer().replace(/:\d+$/, '');
    return unrestrictedReporter(member === undefined ? address : `${member.role}/${member.name}`);
  }

  /** Who asks over gRPC for a change; a gateway says for which client it asks. */
  askerOf(call: Call, said: string | undefined): string {
    return this.#guestIn(call)?.name ?? said ?? this.ofCall(call).name;
  }

  /** One without a certificate, where others have one. */
  #guestIn(call: Call): Identity | undefined {
    const isGuest = this.isCertified && call.getAuthContext().sslPeerCertificate === undefined;
    return isGuest ? this.clients.identify(headersOf(call.metadata)) : undefined;
  }
}

function reporterOf({ id, name, reports, limits }: Identity): Reporter {
  return { id, name, scope: reports, limits };
}
