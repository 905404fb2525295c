import type { ItemFault } from '@ringwatch/contracts';
import type { Fault } from '@ringwatch/kernel';

/** The refusal of one item of a request. */
export interface ItemRefusal {
  readonly index: number;
  readonly fault: Fault;
}

/** As the protocol has it. */
export function toItemFault({ index, fault }: ItemRefusal): ItemFault {
  const { code, reason, detail, retryAfterMs = 0 } = fault;
  return { index, code, reason, detail, retryAfterMs: Math.ceil(retryAfterMs) };
}
