/** Reads the documents of rules from config-sync, for one caller. */
import type { RuleDocument } from '@ringwatch/alerting';
import { Fault } from '@ringwatch/kernel';
import type { RuleDocuments } from '@ringwatch/query-frontend';
import { z } from 'zod';
import type { Caller, ConfigSyncApi } from './config-sync-api.ts';

export const FAMILY = 'config/alert-rules';
/** config-sync has validated the value. */
const value = z.custom<RuleDocument>();
export const storedRule = z.object({ key: z.string(), version: z.string(), value });
/** The rules in force, including those that the source of truth has lost. */
export const storedRules = z
  .object({ documents: z.array(storedRule), missing: z.array(storedRule).default([]) })
  .transform(({ documents, missing }) => ({ documents: [...documents, ...missing] }));
const history = z.object({
  versions: z.array(z.object({ atMs: z.number().optional(), value: value.optional() })),
});

export function ruleDocumentsOf(api: ConfigSyncApi, caller: Caller): RuleDocuments {
  return {
    list: async () => (await api.get(FAMILY, storedRules, caller)).documents,
    readVersions: async (key) =>
      (await api.get(`${FAMILY}/${key}/history`, history, caller).catch(ignoreNotFound))?.versions ?? [],
  };
}

export function ignoreNotFound(error: unknown): undefined {
  if (error instanceof Fault && error.code === 'not_found') return undefined;
  throw error;
}
