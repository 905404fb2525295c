import { z } from 'zod';

/** Consul confirms unchanged rules about every 10 s, so a shorter limit could expire current rules. */
const STALE_MS_MIN = 30_000;

/** Fields to spread into the schema of a process that serves clients with tokens. */
export function staleAccessFields() {
  return {
    accessStaleMaxMs: z
      .number()
      .int()
      .refine((ms) => ms === 0 || ms >= STALE_MS_MIN, `expected 0, or at least ${STALE_MS_MIN}`)
      .default(0)
      .describe(
        'How long the access rules stay in force while they cannot be read, in milliseconds. ' +
          'Every token is refused afterwards; 0 sets no limit',
      ),
  };
}
