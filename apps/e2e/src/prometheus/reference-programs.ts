/** The real programs that ringwatch is compared with. */
import { ensurePrometheusPrograms } from '../../../../tools/services/index.mjs';

export { required } from '../required-server.ts';

/**
 * In CI a missing program is a failure. Elsewhere the suites are skipped, and their titles give the reason.
 */
export const programs = await ensurePrometheusPrograms();
if (programs.reason !== undefined && process.env['CI'] === 'true') throw new Error(programs.reason);

export const programsNote = programs.reason === undefined ? programs.versions : `skipped: ${programs.reason}`;
console.error(`reference programs: ${programsNote}`);
