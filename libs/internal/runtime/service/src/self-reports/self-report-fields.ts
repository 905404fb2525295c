import { z } from 'zod';

/** Faster reports would overflow the buffer during a leader election. */
const INTERVAL_MS_MIN = 200;
/** PromQL looks back five minutes for a sample. */
const INTERVAL_MS_MAX = 240_000;

/** Fields to spread into the schema of a process that reports its own metrics. */
export function selfReportFields() {
  return {
    selfReportIntervalMs: z
      .number()
      .int()
      .refine(
        (ms) => ms === 0 || (ms >= INTERVAL_MS_MIN && ms <= INTERVAL_MS_MAX),
        `expected 0, or ${INTERVAL_MS_MIN} to ${INTERVAL_MS_MAX}`,
      )
      .default(15_000)
      .describe('How often the process stores its own metrics in ringwatch, in milliseconds; 0 turns it off'),
    processName: z
      .string()
      .regex(/^[A-Za-z0-9][\w.-]{0,62}$/, 'expected 1 to 63 letters, digits, ".", "_" and "-"')
      .optional()
      .meta({
        description: "Name of this process in its own metrics; a certificate's name takes precedence",
        defaultText: "the machine's name and the HTTP port",
      }),
  };
}
