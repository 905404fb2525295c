/** The real programs that ringwatch is compared with. */
import { ensurePrometheusPrograms, type Missing, type Server } from '../../../../tools/services/index.mjs';

/**
 * In CI a missing program is a failure. Elsewhere the suites are skipped, and their titles give the reason.
 */
export const programs = await ensurePrometheusPrograms();
if (programs.reason !== undefined && process.env['CI'] === 'true') throw new Error(programs.reason);

export const programsNote = programs.reason === undefined ? programs.versions : `skipped: ${programs.reason}`;
console.error(`reference programs: ${programsNote}`);

/** @throws with the reason if the server's program is missing. */
export async function required<S extends Server>(starting: Promise<S | Missing>): Promise<S> {
  const server = await starting;
  if (server.reason !== undefined) throw new Error(server.reason);
  return server;
}
