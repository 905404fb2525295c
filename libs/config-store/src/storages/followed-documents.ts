/** The view of the configuration from which discovery and the bk-monitor output are derived. */
import type { KvStore } from '@ringwatch/consul-client';
import type { ConfigReader } from '../config-reader.ts';
import type { Family } from '../families.ts';
import { SourceOfTruth } from '../source-of-truth.ts';
import { isNoVersion } from '../version.ts';

export type DocumentReader = Pick<ConfigReader, 'get' | 'list' | 'onChange'>;

export interface FollowedDocuments extends DocumentReader {
  /**
   * True if the document is deleted or never existed. A reader may lack a document that it has not loaded
   * yet or cannot decode, so an unknown document is looked up in the source of truth.
   * @throws {Fault} if that lookup fails.
   */
  isAbsent(family: Family, key: string): Promise<boolean>;
}

export function followDocuments(reader: DocumentReader, kv: KvStore): FollowedDocuments {
  const source = new SourceOfTruth(kv);
  return {
    get: (family, key) => reader.get(family, key),
    list: (family) => reader.list(family),
    onChange: (listener) => reader.onChange(listener),
    isAbsent: async (family, key) => {
      const { value, version } = reader.get(family, key);
      if (!isNoVersion(version)) return value === undefined;
      const { document, unreadable } = await source.read(family, key);
      return document?.text === undefined && unreadable === undefined;
    },
  };
}
