/** The documents that a store or a process still has, in the form in which processes serve them. */
import { z } from 'zod';
import type { ConfigReader } from '../config-reader.ts';
import type { ConfigDocument } from '../document.ts';
import { FAMILIES, SETTINGS_KEY, type Family } from '../families.ts';
import { formatVersion } from '../version.ts';

const savedDocumentSchema = z.object({
  family: z.string(),
  key: z.string(),
  version: z.string().describe('epoch-index'),
  value: z.unknown().optional().describe('Absent for a deleted document'),
  atMs: z.number().optional().describe('When it was written, Unix milliseconds, if the source knows'),
});

export const savedSourceSchema = z
  .object({
    ageMs: z.number().nullable().describe('Time since a store last responded to this source; null if never'),
    families: z.array(z.string()).describe('The families that the source follows and the client may read'),
    documents: z.array(savedDocumentSchema),
  })
  .meta({ id: 'SavedSource' });

export type SavedDocument = z.output<typeof savedDocumentSchema>;
export type SavedSource = z.output<typeof savedSourceSchema>;

/** Whether the client may read a family. */
export type FamilyFilter = (family: Family) => boolean;

/** Keeps the documents of `families`, including tombstones. */
export function toSavedSource(
  documents: readonly ConfigDocument[],
  families: readonly string[],
  ageMs: number,
): SavedSource {
  const included = documents.filter(({ family }) => families.includes(family));
  return {
    ageMs: Number.isFinite(ageMs) ? Math.round(ageMs) : null,
    families: [...families],
    documents: included.map(({ family, key, version, text, atMs }) => ({
      family,
      key,
      version: formatVersion(version),
      ...(text !== undefined && { value: JSON.parse(text) as unknown }),
      ...(atMs > 0 && { atMs }),
    })),
  };
}

/** The documents in the memory of a process, which its snapshot also has. */
export function describeSaved(
  reader: Pick<ConfigReader, 'documents' | 'get'>,
  isVisible: FamilyFilter,
  followed: readonly Family[] = FAMILIES,
): SavedSource {
  const { ageMs } = reader.get('brokers', SETTINGS_KEY);
  return toSavedSource(reader.documents, followed.filter(isVisible), ageMs);
}
