import { z } from 'zod';
import { documentKey as key, documentValue } from '../configuration/document-bodies.ts';

const version = z.string().min(1).max(64).describe('An opaque version');
const maySave = z.boolean().describe('Whether the caller has the right configure:dashboards');

export const keyPath = z.object({ key });
export const saveBody = z.strictObject({
  value: documentValue,
  version: version.nullable().describe('The version to replace, or null to create the dashboard'),
});
export const deleteQuery = z.strictObject({ version });

export const listResponse = z.object({
  dashboards: z.array(z.object({ key, title: z.string(), tags: z.array(z.string()) })),
  maySave,
});
export const dashboardResponse = z.object({ key, version, value: z.unknown(), maySave });
export const writeResponse = z.object({ key, version });
export const historyResponse = z.object({
  versions: z.array(
    z.object({
      version,
      atMs: z.number().describe('Unix milliseconds'),
      author: z.string().nullable().describe('null if authentication was off'),
      value: z.unknown().describe('null for a deletion'),
    }),
  ),
});
