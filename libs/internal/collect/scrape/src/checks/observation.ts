/** The measurements of one run of a check. Each step adds its own, so a failed run keeps the earlier ones. */
import type { Labels } from '@ringwatch/metrics';

export type Phase = 'resolve' | 'connect' | 'tls' | 'processing' | 'transfer';

export interface TlsObservation {
  /** Unix time of the first expiry in the chain. A verified root counts only if the server sent it. */
  readonly earliestExpirySeconds: number;
  /** The same, always including the root. Undefined if the verification failed. */
  readonly chainExpirySeconds: number | undefined;
  readonly leafLabels: Labels;
  readonly version: string;
  readonly cipher: string;
}

export interface HttpObservation {
  readonly status: number;
  readonly version: number;
  /** -1 if the response states no length. */
  readonly contentLength: number;
  readonly lastModifiedSeconds: number | undefined;
}

export class Observation {
  /** Summed over all redirects. */
  readonly phasesMs: Record<Phase, number> = { resolve: 0, connect: 0, tls: 0, processing: 0, transfer: 0 };
  /** Of the first connection. */
  firstLookup: { readonly durationMs: number; readonly ipVersion: number } | undefined;
  /** Of the last connection. */
  tls: TlsObservation | undefined;
  /** Of each connection with TLS. An entry is undefined until its handshake has completed. */
  readonly handshakes: (TlsObservation | undefined)[] = [];
  /** Of the last request. */
  response: HttpObservation | undefined;
  redirects = 0;
  bodyBytes = 0;
  lacksText = false;
}
