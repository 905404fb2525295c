/** The flags that select the ringwatch systems of a comparison with Prometheus. */
export type Store = 'embedded' | 'Redis';

export const STORE_OPTIONS = {
  redis: { type: 'boolean' },
  'both-stores': { type: 'boolean' },
  brokers: { type: 'string', default: '1' },
} as const;

export function storesOf(flags: { readonly redis?: boolean; readonly 'both-stores'?: boolean }): Store[] {
  if (flags['both-stores'] === true) return ['embedded', 'Redis'];
  return flags.redis === true ? ['Redis'] : ['embedded'];
}
