/**
 * Applies `tls_config.server_name`. RFC 6066 forbids an IP address in SNI, and Node throws for one. As in
 * Go, an address is therefore only compared with the certificate.
 */
import { Agent, type RequestOptions } from 'node:https';
import { isIP } from 'node:net';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import { stripBrackets } from '@ringwatch/kernel';

export interface ServerNameOptions extends Pick<RequestOptions, 'servername' | 'checkServerIdentity'> {
  /** The IP address that the certificate must have. Only {@link ServerNameAgent} reads it. */
  readonly expectedAddress?: string;
}

export function expectServerName(name: string): ServerNameOptions {
  const address = stripBrackets(name);
  if (isIP(address) === 0) return { servername: name };
  return {
    servername: '',
    expectedAddress: address,
    checkServerIdentity: (_host: string, certificate: PeerCertificate) =>
      checkServerIdentity(address, certificate),
  };
}

/** Node verifies neither a pooled connection nor a resumed session again, so each address needs its own. */
export class ServerNameAgent extends Agent {
  override getName(options: RequestOptions & ServerNameOptions = {}): string {
    return `${super.getName(options)}:${options.expectedAddress ?? ''}`;
  }
}
