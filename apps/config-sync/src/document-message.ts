/** Converts documents to and from gRPC messages. */
import { canonicalJson, type StoredDocument, type WriteResult } from '@ringwatch/config-store';
import type { Document } from '@ringwatch/contracts';
import { parseJson } from '@ringwatch/kernel/text';

/** The value in a message. @throws {Fault} `invalid_argument`, reason `malformed_json`. */
export function parseValue(valueJson: string): unknown {
  return parseJson(valueJson, { source: 'value_json', reason: 'malformed_json', allowsProtoKey: true });
}

/** A document that was read. */
export function fromStored({ family, key, value, version, hash }: StoredDocument): Document {
  const valueJson = canonicalJson(value);
  return { family, key, valueJson, version, hash, deleted: false, changed: false, copy: '' };
}

/** A document that was written or deleted. */
export function fromWrite({ document, changed, copy, history }: WriteResult): Document {
  const { family, key, version, hash, text } = document;
  return {
    family,
    key,
    valueJson: text ?? '',
    version,
    hash,
    deleted: text === undefined,
    changed,
    copy,
    ...(history !== undefined && { history }),
  };
}
