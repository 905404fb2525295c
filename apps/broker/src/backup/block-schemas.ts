/** Requests and responses of the routes that copy history blocks. */
import { z } from 'zod';

/** A range is read on the thread that acknowledges writes. */
export const PIECE_BYTES_MAX = 1024 * 1024;
const PLACED_HOSTS_MAX = 500;

const count = z.coerce.number().int().min(0);

export const partitionParams = z.strictObject({ partition: count });
export const uploadParams = z.strictObject({ id: z.uuid() });
export const uploadQuery = z.strictObject({ offset: count });

export const rangeQuery = z.strictObject({
  name: z.string(),
  offset: count,
  size: count.min(1).max(PIECE_BYTES_MAX),
});

export const replicasResponse = z.strictObject({
  clusterId: z.string(),
  buckets: z.array(z.string()).meta({ description: 'The shared buckets that the routes name' }),
  replicas: z.array(z.array(z.string())).meta({ description: 'By partition: member ids, oldest first' }),
});

export const listingResponse = z.strictObject({
  blocks: z.array(z.unknown()).meta({ description: 'Catalogue entries, with all acknowledged deletions' }),
  settledUntil: z.number().meta({ description: 'The blocks may lack any later history. Unix seconds' }),
  unsealed: z
    .array(
      z.strictObject({
        hostId: z.string(),
        origin: z.enum(['reported', 'imported']),
        ranges: z.array(z.strictObject({ start: z.number(), end: z.number() })),
        rollupsFrom: z.number().optional(),
      }),
    )
    .meta({ description: 'The earlier history and the hourly rollups that the blocks may lack' }),
  losses: z.array(z.string()).meta({ description: 'The history that this replica has lost' }),
});

export const placementsBody = z.strictObject({ hostIds: z.array(z.string()).max(PLACED_HOSTS_MAX) });

export const placementsResponse = z.strictObject({
  placements: z.array(
    z.strictObject({
      partition: z.int(),
      keptMs: z.number(),
      acceptsBlocks: z.boolean(),
      bucket: z.string().optional(),
    }),
  ),
});

export const digestQuery = z.strictObject({ digest: z.string(), lifetimeSeconds: count });
export const digestResponse = z.strictObject({ isListed: z.boolean() });
export const importBody = z.strictObject({ upload: z.uuid(), isRolledUp: z.boolean() });
export const adoptionResponse = z.strictObject({ isLeader: z.boolean() });
