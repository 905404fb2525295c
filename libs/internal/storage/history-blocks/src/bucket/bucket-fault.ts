/** The faults of remote buckets. None of them proves a loss of data. */
import { Fault } from '@ringwatch/kernel';

/** The server or the configuration refuses an operation. */
export function bucketUnavailable(detail: string, cause?: unknown): Fault {
  return new Fault('unavailable', detail, { reason: 'bucket_unavailable', cause });
}

/** The server does not respond, so other operations will probably fail too. */
export function bucketUnreachable(detail: string, cause?: unknown): Fault {
  return new Fault('unavailable', detail, { reason: 'bucket_unreachable', cause });
}

export function bucketFull(detail: string): Fault {
  return new Fault('resource_exhausted', detail, { reason: 'bucket_full' });
}

export function isUnreachable(error: unknown): error is Fault {
  return error instanceof Fault && error.reason === 'bucket_unreachable';
}

/** Prefixes a fault of this file with its operation. Any other error passes through. */
export function withOperation(error: unknown, operation: string): unknown {
  if (!(error instanceof Fault) || !error.reason.startsWith('bucket_')) return error;
  return new Fault(error.code, `${operation}: ${error.detail}`, { reason: error.reason, cause: error.cause });
}
