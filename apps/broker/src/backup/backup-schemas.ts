/** Requests and responses of the routes that `ringwatch store backup` and `store restore` use. */
import { z } from 'zod';

/** Two years of whole days, or a month of days that are split into hours. */
const RECORDS_MAX = 744;

const seconds = z.number().int().min(0);

const rollupRecord = z.strictObject({
  day: seconds.meta({ description: 'Start of a UTC day, Unix seconds' }),
  schemas: z.array(z.string()).max(24).meta({ description: 'The keys of each schema, joined by newlines' }),
  data: z.base64().meta({ description: 'Some or all hours of the day, in the stored rollup format' }),
});

export const rollupsQuery = z.strictObject({
  hostId: z.string(),
  start: z.coerce.number().min(0).default(0).meta({ description: 'The first hour, Unix seconds' }),
  source: z
    .enum(['reports', 'imported'])
    .default('reports')
    .meta({ description: 'With `imported`, `start` is 0 or the `next` of the previous page' }),
});

export const rollupsAnswer = z.strictObject({
  records: z.array(rollupRecord),
  corruptDays: z.array(seconds).meta({ description: 'Days whose rollups cannot be read' }),
  next: seconds.optional().meta({ description: '`start` of the next page; absent on the last page' }),
});

export const rollupsBody = z.strictObject({
  hostId: z.string(),
  records: z.array(rollupRecord).max(RECORDS_MAX),
});

const storage = {
  isShared: z.boolean().meta({ description: 'True with Redis; otherwise each broker has its own store' }),
  retention: z
    .array(z.strictObject({ hosts: z.string(), keptMs: z.number() }))
    .meta({ description: 'Report retention by glob of host ids; the first match applies' }),
};

export const backupAnswer = z.strictObject({
  ...storage,
  hasConfiguration: z.boolean().meta({ description: 'True when this broker follows a configuration store' }),
  forwardsRollups: z.boolean().meta({
    description: 'True if rollups posted to this broker reach every store; otherwise post them to each',
  }),
  hasImportedRollups: z.boolean().meta({ description: 'True if imported series have rollups' }),
  refillsReports: z.boolean().meta({ description: 'True if a restore may add values to stored reports' }),
  keepsPasts: z.boolean().meta({ description: 'True if all brokers have the routes for the pasts of hosts' }),
  servesBlocks: z
    .boolean()
    .meta({ description: 'True if this broker has the routes for blocks and silences' }),
  configSync: z.string().optional().meta({ description: 'The likely `host:port` of config-sync' }),
});

/** A century. A timestamp in milliseconds instead of seconds is still refused. */
const FUTURE_MS_MAX = 100 * 365 * 86_400_000;

export const restoreModeQuery = z.object({
  futureMs: z.coerce
    .number()
    .min(0)
    .max(FUTURE_MS_MAX)
    .optional()
    .meta({ description: 'Also accepts timestamps this far ahead' }),
});

export const restoreModeAnswer = z.strictObject({
  ...storage,
  isReady: z
    .boolean()
    .meta({ description: 'True once every partition on this broker has lifted its quotas' }),
  documents: z.array(z.string()).meta({ description: 'The settings and routes in force, as `family/key`' }),
});

export type RollupsAnswer = z.infer<typeof rollupsAnswer>;
export type BackupAnswer = z.infer<typeof backupAnswer>;
export type RestoreModeAnswer = z.infer<typeof restoreModeAnswer>;
