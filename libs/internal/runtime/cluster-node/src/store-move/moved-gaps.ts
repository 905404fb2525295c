/** The gaps that a move carries from the embedded store to Redis. */
import { z } from 'zod';

const PARTITIONS_MAX = 1_024;

export const movedGapSchema = z.object({
  partition: z.int().min(0),
  lostUntil: z.number().optional().meta({ description: 'History is missing up to this time, Unix seconds' }),
  keptSince: z.number().optional().meta({ description: 'Older history was evicted, Unix seconds' }),
});

export const movedGapsSchema = z.array(movedGapSchema).max(PARTITIONS_MAX);
