/** The read-only configuration routes. Responses of config-sync are reduced to these fields. */
import { consumerSchema } from '@ringwatch/config-store/internal';
import { z } from 'zod';

export const PAGE_DOCUMENTS = 25;

export const documentsQuery = z.strictObject({
  find: z.string().max(200).default('').describe('Text that the key or the JSON value contains, in any case'),
  page: z.coerce.number().int().min(1).default(1).describe('Pages have 25 documents'),
});

const written = { version: z.string(), atMs: z.number().optional(), by: z.string().optional() };

export const listingResponse = z.object({
  documents: z.array(
    z.object({ key: z.string(), value: z.unknown(), ...written, unreadable: z.string().optional() }),
  ),
  unreadable: z.array(z.string()).describe('One error per unreadable document'),
});

export const documentsResponse = listingResponse.extend({
  total: z.number().describe('Documents in the family'),
  matching: z.number().describe('Documents that match find'),
  page: z.number().describe('The requested page, or the last page if there are fewer'),
  pages: z.number(),
});

export const historyResponse = z.object({
  versions: z.array(
    z.object({
      ...written,
      value: z.unknown().optional(),
      deleted: z.boolean().optional(),
      reason: z.string().optional(),
    }),
  ),
});

export const consumersResponse = z.object({ consumers: z.array(consumerSchema) });

const store = z.object({ store: z.string(), fault: z.string().nullable() });

export const storesResponse = z.object({
  authority: store.describe('The source of truth'),
  copy: store.nullable(),
  mode: z.string().nullish(),
  comparisons: z.number().nullish(),
  mismatches: z.number().nullish(),
  lagMs: z.number().nullish(),
  drift: z.array(z.object({ id: z.string(), what: z.string(), atMs: z.number() })),
});

export const overviewResponse = storesResponse.extend({
  families: z.array(z.string()).describe('The families that the caller may read'),
  ...consumersResponse.shape,
});
