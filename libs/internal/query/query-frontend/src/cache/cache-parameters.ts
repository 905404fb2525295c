/** The schemas of the parameters and the response field that concern caches and `explain`. */
import { z } from 'zod';

const flag = z.enum(['true', 'false', '1', '0'], { error: 'expected true or false' }).optional();

export const cacheParameters = {
  explain: flag.meta({ description: 'Adds the field explain to the response' }),
  nocache: flag.meta({ description: 'Bypasses the result caches, as Cache-Control: no-store does' }),
};

export const explain = z.looseObject({}).optional().meta({
  description: 'Where the time went, and which tiers and caches answered. Its fields may change',
});

/** The field `explain` of the broker request. */
export function explainOf(query: { readonly explain?: z.output<typeof flag> }): { readonly explain?: true } {
  return query.explain === 'true' || query.explain === '1' ? { explain: true } : {};
}
