/** Encodes transactions for `/v1/txn` and enforces Consul's limits on them. */
import { Fault } from '@ringwatch/kernel';
import { checkKvOptions, type KvOperation } from './kv-store.ts';

export const OPERATIONS_MAX = 64;
/** Limit on the JSON body, in which values are base64. */
export const TRANSACTION_BYTES_MAX = 512 * 1024;

/**
 * Builds the request body.
 * @throws {Fault} `invalid_argument` for an invalid number, or a transaction beyond Consul's limits.
 */
export function encodeOperations(operations: readonly KvOperation[]): readonly object[] {
  if (operations.length > OPERATIONS_MAX) {
    const detail = `transaction has ${operations.length} operations (limit ${OPERATIONS_MAX}); split it`;
    throw new Fault('invalid_argument', detail, { reason: 'kv_operations_many' });
  }
  const steps = operations.map((operation) => ({ KV: stepOf(operation) }));
  const bytes = Buffer.byteLength(JSON.stringify(steps));
  if (bytes > TRANSACTION_BYTES_MAX) {
    const detail = `transaction has ${bytes} bytes as JSON (limit ${TRANSACTION_BYTES_MAX}); split it`;
    throw new Fault('invalid_argument', detail, { reason: 'value_too_large' });
  }
  return steps;
}

function stepOf(operation: KvOperation): object {
  if (operation.kind === 'check') checkKvOptions({ index: operation.index });
  else if (operation.kind !== 'delete-tree') checkKvOptions(operation);
  switch (operation.kind) {
    case 'put': {
      const { key: Key, value, flags: Flags = 0, cas } = operation;
      const Value = Buffer.from(value).toString('base64');
      return { Key, Value, Flags, ...(cas === undefined ? { Verb: 'set' } : { Verb: 'cas', Index: cas }) };
    }
    case 'delete': {
      const { key: Key, cas } = operation;
      return { Key, ...(cas === undefined ? { Verb: 'delete' } : { Verb: 'delete-cas', Index: cas }) };
    }
    case 'delete-tree':
      return { Verb: 'delete-tree', Key: operation.prefix };
    case 'check': {
      const { key: Key, index: Index } = operation;
      return Index === 0 ? { Verb: 'check-not-exists', Key } : { Verb: 'check-index', Key, Index };
    }
  }
}
