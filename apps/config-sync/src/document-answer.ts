/** Encodes documents as JSON responses, with versions as text and the source of truth by its actual name. */
import {
  formatVersion,
  type ConfigVersion,
  type StoredDocument,
  type WriteOptions,
  type WriteResult,
} from '@ringwatch/config-store';

/** The kind of store that is this process's source of truth. */
export type AuthorityName = 'consul' | 'embedded';

/** Encodes the responses to reads. */
export class StoredAnswers {
  constructor(readonly authority: AuthorityName) {}

  /** A document that was read. */
  of({ version, source, ...document }: StoredDocument): object {
    const known = source === 'authority' ? this.authority : source;
    return { ...document, version: formatVersion(version), source: known };
  }
}

/** Returns `item` with its version as `epoch-index`. */
export function withVersionText(item: { readonly version: ConfigVersion }): object {
  return { ...item, version: formatVersion(item.version) };
}

/** A document that was written or deleted. */
export function writeAnswer(
  { document, changed, copy, history }: WriteResult,
  { dryRun }: WriteOptions,
): object {
  const { family, key, version, hash, text } = document;
  const content = text === undefined ? { deleted: true } : { value: JSON.parse(text) as unknown, hash };
  return {
    family,
    key,
    version: formatVersion(version),
    ...content,
    changed,
    copy,
    ...(history !== undefined && { history }),
    ...(dryRun === true && { dryRun }),
  };
}
