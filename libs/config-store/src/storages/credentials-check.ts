/** Finds the documents whose credentials file is unusable, for a readiness check. */
import { toFault, type Clock } from '@ringwatch/kernel';
import { readCredentials } from '@ringwatch/redis-client';
import { abbreviateList } from '../source-status.ts';
import type { DocumentReader } from './followed-documents.ts';
import type { StorageFamily } from './storage-services.ts';

/** A result is reused for this long, so that frequent readiness requests do not each read all files. */
const CACHE_MS = 2_000;

/** Returns a function that describes the unusable files, or returns undefined if there are none. */
export function credentialsCheck(
  reader: Pick<DocumentReader, 'list'>,
  families: readonly StorageFamily[],
  directory: string | undefined,
  clock: Clock,
): () => string | undefined {
  let cached: { readonly atMs: number; readonly problem: string | undefined } | undefined;
  const check = (): string | undefined => {
    const usersByName = new Map<string, string[]>();
    for (const { family, key, value } of families.flatMap((one) => reader.list(one))) {
      if (value?.credentials === undefined) continue;
      const users = usersByName.getOrInsert(value.credentials, []);
      users.push(`${family}/${key}`);
    }
    const problems = [...usersByName].flatMap(([name, users]) => {
      try {
        readCredentials(directory, name);
        return [];
      } catch (error) {
        return [`${abbreviateList(users)}: ${toFault(error).detail}`];
      }
    });
    return problems.length === 0 ? undefined : abbreviateList(problems);
  };
  return () => {
    const atMs = clock.monotonicMs();
    if (cached === undefined || atMs - cached.atMs >= CACHE_MS) cached = { atMs, problem: check() };
    return cached.problem;
  };
}
