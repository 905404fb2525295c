import type { ItemFault } from '@ringwatch/contracts';
import type { Fault } from '@ringwatch/kernel';

/** The rejection of one report of a request. */
export interface ItemRefusal {
  readonly index: number;
  readonly fault: Fault;
}

/** Converts a rejection to its gRPC message. */
export function toItemFault({ index, fault }: ItemRefusal): ItemFault {
  const { code, reason, detail, retryAfterMs = 0 } = fault;
  return { index, code, reason, detail, retryAfterMs: Math.ceil(retryAfterMs) };
}
