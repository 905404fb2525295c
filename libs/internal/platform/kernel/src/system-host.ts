/**
 * A system host holds the metrics that one ringwatch process reports about itself. Its id is
 * `ringwatch-system/ROLE/NAME`. Only PromQL shows system hosts.
 */
export const SYSTEM_HOST_PREFIX = 'ringwatch-system/';

export function isSystemHost(hostId: string): boolean {
  return hostId.startsWith(SYSTEM_HOST_PREFIX);
}
