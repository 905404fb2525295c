/** A delta series has the increase since its previous sample as each value, where a counter has a total. */
export const TEMPORALITY_LABEL = '__temporality__';
export const DELTA = 'delta';

const DELTA_ITEM = `${TEMPORALITY_LABEL}="${DELTA}"`;

/** Quotes within the values of a canonical key are escaped, so only the label itself matches. */
export function isDeltaKey(key: string): boolean {
  return key.includes(`{${DELTA_ITEM}`) || key.includes(`,${DELTA_ITEM}`);
}
