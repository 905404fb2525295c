/** The response schemas of the HTTP handlers, from which the OpenAPI document is generated. */
import { ALL_FAMILIES, READ_MODES } from '@ringwatch/config-store';
import { FAULT_CODES } from '@ringwatch/kernel';
import { z } from 'zod';

export const family = z.enum(ALL_FAMILIES as [string, ...string[]]).meta({ id: 'Family' });
export const key = z
  .string()
  .regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/)
  .meta({ id: 'Key', description: 'The key of a document. The brokers family has only the key settings' });
export const version = z
  .string()
  .regex(/^\d+-\d+$/)
  .meta({ id: 'Version', description: 'epoch-index; greater means later', example: '1-7' });
const milliseconds = z.number().min(0).meta({ description: 'Milliseconds' });
const sentences = z.array(z.string());

const named = { family, key, version };

/** A document in a read response. `value` is the schema of its family. */
export const storedDocument = <T extends z.ZodType>(value: T) =>
  z.object({
    ...named,
    value,
    hash: z.string().meta({ description: 'SHA-256 of the canonical JSON, hex' }),
    source: z
      .enum(['consul', 'embedded', 'redis', 'snapshot'])
      .meta({ description: 'The source that last confirmed the document' }),
    ageMs: milliseconds.meta({ description: 'Time since that source last responded, milliseconds' }),
    atMs: milliseconds.optional().meta({ description: 'When it was written, Unix milliseconds' }),
    by: z.string().optional().meta({ description: 'The name of the client that wrote it, if known' }),
    unreadable: z.string().optional().meta({
      description: 'Why the document is unreadable in the source of truth; value is then the last good one',
    }),
    missing: z.literal(true).optional().meta({
      description: 'The source of truth has lost the document, which is still in force',
    }),
  });

const history = z
  .string()
  .optional()
  .meta({ description: 'Why the history lacks the new version, if it does' });
const writeResult = {
  ...named,
  changed: z.boolean().meta({ description: 'False when the content was equal: nothing was written' }),
  copy: z.string().meta({ description: 'applied, or why the copy in Redis does not have it yet' }),
  history,
  dryRun: z.literal(true).optional().meta({
    description: 'Nothing was written. version is the current one; changed is what a write would report',
  }),
};
export const writtenDocument = <T extends z.ZodType>(value: T) =>
  z.object({ ...writeResult, value, hash: z.string() });
export const deletedDocument = z
  .object({ ...writeResult, deleted: z.literal(true) })
  .meta({ id: 'DeletedDocument' });
export const releaseAnswer = z
  .object({ family, deleted: z.array(key).meta({ description: 'The missing documents that were deleted' }) })
  .meta({ id: 'Release' });

export const historyAnswer = z
  .object({
    versions: z
      .array(
        z.object({
          version,
          value: z.unknown().optional(),
          deleted: z.literal(true).optional(),
          atMs: milliseconds.meta({ description: 'When it was written, Unix milliseconds' }),
          by: z.string().optional(),
          reason: z.string().optional(),
        }),
      )
      .meta({ description: 'The last 50 versions, newest first' }),
  })
  .meta({ id: 'History' });
export const planAnswer = z
  .object({
    changes: z.array(
      z.object({
        ...named,
        action: z.enum(['create', 'update', 'delete']),
        before: z.unknown().optional(),
        value: z.unknown().optional(),
      }),
    ),
    unchanged: z.number().int().min(0),
    warnings: sentences,
    errors: z.array(
      z.object({
        family: z.string(),
        key: z.string().meta({ description: '* for an error of the whole family' }),
        field: z.string().optional(),
        detail: z.string(),
        reason: z.string(),
      }),
    ),
  })
  .meta({ id: 'Plan' });
export const applyAnswer = z.object({ applied: z.array(z.object(named)), history }).meta({ id: 'Applied' });
const mode = z.enum(READ_MODES).meta({ id: 'ReadMode' });
export const modeRequest = z.strictObject({
  mode,
  force: z.boolean().optional().meta({ description: 'Switch even after a recent mismatch' }),
});
export const modeAnswer = z.object({
  mode,
  atMs: milliseconds.optional().meta({ description: 'The time of the last switch, Unix milliseconds' }),
  by: z.string().optional().meta({ description: 'The name of the client that switched, if known' }),
});

const source = {
  fault: z.string().nullable().meta({ description: 'null while the store responds' }),
  held: z.array(family).meta({ description: 'Families that lack too many documents' }),
  unreadable: sentences,
};
export const statusAnswer = z
  .object({
    authority: z.object({
      store: z.enum(['consul', 'embedded']),
      ...source,
      denied: sentences.optional().meta({ description: 'Query families that Consul ACLs deny' }),
      carryOver: z
        .string()
        .optional()
        .meta({ description: 'Why Consul lacks documents of the embedded store' }),
    }),
    copy: z
      .object({
        store: z.literal('redis'),
        ...source,
        orphans: sentences.meta({ description: 'family/key of documents that only the copy has' }),
        repaired: z.number().int().min(0).meta({ description: 'Documents repaired since the start' }),
      })
      .nullable(),
    drift: z
      .array(
        z.object({
          id: z.string().meta({ description: 'family/key, or .meta for the epoch' }),
          what: z.string(),
          atMs: z.number().meta({ description: 'Unix milliseconds' }),
        }),
      )
      .meta({ description: 'The last 100 changes made outside config-sync, oldest first' }),
    driftTotal: z.number().int().min(0),
    mode,
    comparisons: z
      .number()
      .int()
      .min(0)
      .meta({ description: 'Full comparisons of the stores since startup' }),
    mismatches: z.number().int().min(0).meta({ description: 'Documents that differed between the stores' }),
    lagMs: milliseconds.meta({ description: 'The age of the oldest change that is not in the copy, or 0' }),
  })
  .meta({ id: 'Status' });
export type StatusAnswer = z.output<typeof statusAnswer>;

export const problem = z
  .object({
    type: z.string(),
    title: z.string(),
    status: z.number().int(),
    detail: z.string(),
    code: z.enum(FAULT_CODES),
    reason: z
      .string()
      .meta({ description: 'More specific than the code: version_mismatch, document_invalid, …' }),
  })
  .meta({ id: 'Problem', description: 'RFC 9457' });
