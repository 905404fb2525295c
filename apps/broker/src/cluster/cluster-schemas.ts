/** The parameters of the cluster administration routes. */
import { z } from 'zod';

const force = z.boolean().meta({ description: 'Proceed even if another broker is still copying history' });
const load = z.boolean().meta({ description: 'Also collect the load of each broker and the moves' });
const consistent = z.boolean().meta({
  description: 'Make the read linearizable; it fails without a quorum of brokers',
});

export const clusterQuery = z.object({ consistent: consistent.optional(), load: load.optional() });
export const joinQuery = z.object({ zone: z.string(), weight: z.number().min(0) }).partial();
export const leaveQuery = z.object({ force: force.optional() });
export const weightPath = z.object({ id: z.string(), weight: z.number().min(0) });
