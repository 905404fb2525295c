/** Shared by the ringwatch packages that write access rules. This subpath has no compatibility promise. */
export { checkNewDates } from './access-dates.ts';
export { normalizeAccess } from './normalize-access.ts';
