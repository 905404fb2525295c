/**
 * The version of a document: the epoch of the source of truth, and the document's ModifyIndex. Greater is
 * later.
 *
 * The index alone is not enough, because a restored Consul resumes from an earlier index. A new epoch then
 * makes all its documents later than any that the copies have.
 */
import { readConfigVersion } from '@ringwatch/redis-keyspace';

export interface ConfigVersion {
  readonly epoch: number;
  /** ModifyIndex of the document in Consul. */
  readonly index: number;
}

/**
 * The version of a missing document, which precedes every real version. A document with an invalid version in
 * the copy also gets it.
 */
export const NO_VERSION: ConfigVersion = { epoch: 0, index: 0 };

/** Negative when `a` is earlier than `b`, 0 when they are equal. */
export function compareVersions(a: ConfigVersion, b: ConfigVersion): number {
  return a.epoch - b.epoch || a.index - b.index;
}

/** True for {@link NO_VERSION}. */
export function isNoVersion({ epoch, index }: ConfigVersion): boolean {
  return epoch === 0 && index === 0;
}

/** Formats a version as `epoch-index`, the form used in Redis and in ETags. */
export function formatVersion({ epoch, index }: ConfigVersion): string {
  return `${epoch}-${index}`;
}

/** The inverse of {@link formatVersion}. Returns undefined for invalid text. */
export function parseVersion(text: string): ConfigVersion | undefined {
  return readConfigVersion(text);
}
