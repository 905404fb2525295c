import { z } from 'zod';
import { documentKey as key, documentValue } from '../configuration/document-bodies.ts';

const version = z.string().min(1).max(64).describe('An opaque version');
const maySave = z.boolean().describe('Whether the caller has the right configure:dashboards');
const uid = z.string().optional().describe('The identifier of an imported dashboard in Grafana');
const stale = z
  .object({
    confirmedAtMs: z.number().describe('When config-sync last confirmed the copy, in Unix milliseconds'),
    cause: z.string().describe('Why the read from config-sync failed'),
  })
  .optional()
  .describe("Present if the response is the gateway's last known copy");

export const readQuery = z.object({
  stale: z.enum(['true', 'false']).optional().describe('Accepts the last known copy during an outage'),
});
export const keyPath = z.object({ key });
export const saveBody = z.strictObject({
  value: documentValue,
  version: version.nullable().describe('The version to replace, or null to create the dashboard'),
});
export const deleteQuery = z.strictObject({ version });

export const listResponse = z.object({
  dashboards: z.array(z.object({ key, title: z.string(), tags: z.array(z.string()), uid })),
  maySave,
  stale,
});
export const dashboardResponse = z.object({ key, version, value: z.unknown(), maySave, stale });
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
