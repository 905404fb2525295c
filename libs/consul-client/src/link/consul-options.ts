import type { SecureContextOptions } from 'node:tls';
import type { Clock, Random } from '@ringwatch/kernel';

export interface ConsulOptions {
  /** An agent or a server, `http://127.0.0.1:8500`; several of one data center with commas between them. */
  readonly url: string;
  /** ACL token. Default none. */
  readonly token?: string | undefined;
  /** A file with the token, which is read again when it changes; it goes before `token`. */
  readonly tokenFile?: string | undefined;
  /** For `https:` addresses. A function is asked for each request: certificates are renewed. */
  readonly tls?: ConsulTls | (() => ConsulTls) | undefined;
  /** Longest time of a request, beyond the wait of a blocking one, milliseconds. Default 2,000. */
  readonly timeoutMs?: number | undefined;
  /** Default the machine's. */
  readonly clock?: Clock | undefined;
  readonly random?: Random | undefined;
}

/** Who is trusted, the client's own certificate, and the oldest version of TLS: by default 1.3. */
export type ConsulTls = Pick<SecureContextOptions, 'ca' | 'cert' | 'key' | 'passphrase' | 'minVersion'>;
