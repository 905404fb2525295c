/** The request bodies of rollback, plan and apply: their schemas and limits. */
import { ALL_FAMILIES, parseVersion, type ConfigVersion } from '@ringwatch/config-store';
import { Fault } from '@ringwatch/kernel';
import type { FastifyInstance } from 'fastify';
import { z } from 'zod';
import { reason } from './document-parameters.ts';
import { version } from './rest-schemas.ts';

/** More than all families can hold together. */
const DOCUMENTS_MAX = 25_000;
const BULK_PATHS = ['/api/v1/plan', '/api/v1/apply'];
const BULK_BYTES_MAX = 32 * 1024 * 1024;
const BULK_LIMITS = { depthMax: 64, itemsMax: 1_000_000, containersMax: 200_000, lengthMax: 100_000 };

const name = z.string().max(1_024);

const allowBroken = z
  .boolean()
  .optional()
  .meta({ description: 'Skip the check of rule expressions and templates' });
const value = z.unknown().optional();

export const rollbackRequest = z.strictObject({ version, reason });
export const planRequest = z.strictObject({
  documents: z.array(z.object({ family: name, key: name, value })).max(DOCUMENTS_MAX),
  prune: z.array(name).max(ALL_FAMILIES.length).optional().meta({
    description: 'Delete the other documents of these families',
  }),
  force: z.boolean().optional().meta({ description: 'Allow pruning more than 30% of a family' }),
  allowBroken,
});
/** Strict, because a change with a misspelled `value` would be a deletion. It accepts a plan's own fields. */
const change = z
  .strictObject({
    family: name,
    key: name,
    version,
    value: value.meta({ description: 'If absent, the document is deleted' }),
    action: z.enum(['create', 'update', 'delete']).optional(),
    before: value.meta({ description: 'Ignored' }),
  })
  .refine((one) => one.action === undefined || (one.action === 'delete') === (one.value === undefined), {
    error: 'a create or update requires a value, and a delete has none',
    path: ['value'],
  });
export const applyRequest = z.strictObject({
  changes: z.array(change).max(DOCUMENTS_MAX),
  reason,
  allowBroken,
});

/** @throws {Fault} `invalid_argument`, reason `request_invalid`. */
export function readVersion(text: string): ConfigVersion {
  const parsed = parseVersion(text);
  if (parsed !== undefined) return parsed;
  const detail = `version ${text.slice(0, 64)} is invalid: expected epoch-index`;
  throw new Fault('invalid_argument', detail, { reason: 'request_invalid' });
}

/** Raises the body limits of plan and apply. All other routes keep the defaults. */
export function allowBulkBodies(fastify: FastifyInstance): void {
  fastify.addHook('onRoute', (route) => {
    if (!BULK_PATHS.includes(route.url)) return;
    route.bodyLimit = BULK_BYTES_MAX;
    route.config = Object.assign({}, route.config, { jsonLimits: BULK_LIMITS });
  });
}
