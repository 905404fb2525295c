/** Encodes documents as JSON responses, with versions as text and the source of truth by its actual name. */
import {
  formatVersion,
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

/** A document that was written or deleted. */
export function writeAnswer({ document, changed, copy }: WriteResult, { dryRun }: WriteOptions): object {
  const { family, key, version, hash, text } = document;
  const content = text === undefined ? { deleted: true } : { value: JSON.parse(text) as unknown, hash };
  return {
    family,
    key,
    version: formatVersion(version),
    ...content,
    changed,
    copy,
    ...(dryRun === true && { dryRun }),
  };
}
