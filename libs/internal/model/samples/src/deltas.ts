/** A delta series has the increase since its previous sample as each value, where a counter has a total. */
export const TEMPORALITY_LABEL = '__temporality__';
export const DELTA = 'delta';
